using System.Text;
using System.Text.Json;
using Testbed.Evaluation;
using Testbed.Harness.Machine;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Series.Gate;

/// <summary>Generates the files of <c>harness gate init</c>.</summary>
internal static class GateFiles
{
    public const string Options = "testbed.gate.json";
    public const string Workflow = ".github/workflows/gate.yml";

    public static readonly Flag<bool> Force = new("--force", Forms.Switch, "Overwrites existing files.");

    public static readonly Flag<Uri?> Harness = new(
        "--harness",
        Forms.Of<Uri?>("URL", text => Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "https" or "http"
            ? url : throw Forms.Wrong(text, "must be an HTTP or HTTPS URL, such as https://example.org/testbed-linux-x64.tar.gz")),
        "The URL from which the generated workflow downloads the harness archive. Applies only to external stores.")
    { DefaultText = $"a copy of this harness in {Archive}" };

    public static readonly Flag<bool> Comment = new(
        "--comment", Forms.Switch,
        "Makes the workflow post the result as a pull request comment and update it on each run. Pull requests from forks get only the job summary.");

    private const string Archive = ".github/testbed.tar.gz";

    private static readonly JsonSerializerOptions s_form = new() { WriteIndented = true, NewLine = "\n" };

    /// <summary>
    /// Writes the gate's files and returns a message that lists them. Throws <see cref="UsageException"/> if a file
    /// exists and <c>--force</c> is not set.
    /// </summary>
    public static async Task<string> WriteAsync(RunSpec spec, string directory, CancellationToken cancel)
    {
        // For a pull request, GitHub checks out a merge commit whose first parent is the base.
        var options = new Dictionary<string, string> { ["baseline"] = "git:HEAD^1", ["budget"] = "10m", ["allow"] = "runs=10%" };
        var (url, store) = (spec.Get(Harness), spec.Get(Flags.Strategy).File);
        if (store is null)
        {
            UsageException.ThrowIf(url is not null, "--harness is for external stores; add --system FILE");
            var workflow = WithComment(WorkflowText, spec, "gate", "${{ matrix.strategy }}");
            return Write(directory, spec, new() { [Options] = Text(Json(options)), [Workflow] = Text(workflow) })
                + await IgnoredAsync(directory, [Options, Workflow], cancel)
                + (File.Exists(Path.Combine(directory, "harness.sh")) ? ""
                    : "\nthe workflow runs ./harness.sh, which exists only at the root of a clone "
                        + "of Testbed; for your own store add --system FILE");
        }

        UsageException.ThrowIf(store.Build is null, GateOptions.NoBuild(store));
        var tree = await SourceTree.OfStoreAsync([store.Here], cancel);
        options["system"] = await SourceTree.PathOfAsync(store.Path!, cancel);
        var files = new Dictionary<string, Action<Stream>>
        {
            [Options] = Text(Json(options)),
            [Workflow] = Text(WithComment(WorkflowOf(store, url), spec, "\"$RUNNER_TEMP\"/gate", "store")),
        };
        if (url is null)
        {
            files[Archive] = HarnessArchive.Write;
        }

        return Write(tree.Root, spec, files) + $"\ncommit them with {options["system"]}" + (url is not null ? ""
            : $"\n{Archive} is a copy of this harness; to keep it out of the repository, publish it and pass its "
                + "URL with --harness") + SecretsWarning(store)
            + await IgnoredAsync(tree.Root, [.. files.Keys, options["system"]], cancel);
    }

    /// <summary>Returns a line on the files that <c>git add --all</c> would omit, or an empty string.</summary>
    private static async Task<string> IgnoredAsync(string directory, string[] files, CancellationToken cancel)
    {
        List<string> ignored = [];
        foreach (var file in files)
        {
            if (await ProgramRun.TryRunAsync(["git", "-C", directory, "check-ignore", "--", file], cancel) is not null)
            {
                ignored.Add(file);
            }
        }

        string[] command = ["git", "-C", directory, "add", "--force", .. ignored];
        return ignored.Count == 0 ? ""
            : $"\nWARNING: git ignores {string.Join(" and ", ignored)}, which the workflow needs; run: "
                + string.Join(' ', command.Select(ShellWord.Quote));
    }

    private static string Write(string directory, RunSpec spec, Dictionary<string, Action<Stream>> files)
    {
        var there = files.Keys.Where(file => File.Exists(Path.Combine(directory, file))).ToList();
        UsageException.ThrowIf(!spec.Get(Force) && there.Count > 0,
            $"refusing to replace existing {string.Join(" and ", there)}; add --force to overwrite");
        foreach (var (file, write) in files)
        {
            var path = Path.Combine(directory, file);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            using var stream = File.Create(path);
            write(stream);
        }

        return string.Join('\n', files.Keys.Select(file => $"written: {file}"));
    }

    private static Action<Stream> Text(string text) => stream => stream.Write(Encoding.UTF8.GetBytes(text));

    private static string Json(Dictionary<string, string> options) => JsonSerializer.Serialize(options, s_form) + "\n";

    /// <summary>
    /// Adds the step that comments on the pull request, if requested. The step skips forks, whose token is read-only.
    /// </summary>
    /// <param name="results">The results directory, quoted for the shell.</param>
    /// <param name="name">Distinguishes this job's comment from those of other jobs.</param>
    private static string WithComment(string workflow, RunSpec spec, string results, string name)
    {
        if (!spec.Get(Comment))
        {
            return workflow;
        }

        const string read = "  contents: read\n";
        const string write = """
              pull-requests: write
            concurrency:
              group: gate-${{ github.ref }}
              cancel-in-progress: true

            """;
        return workflow.Replace(read, read + write, StringComparison.Ordinal) + $$$"""
                  - name: Comment on the pull request
                    if: ${{ !cancelled() && github.event.pull_request.head.repo.full_name == github.repository }}
                    continue-on-error: true
                    env:
                      GH_TOKEN: ${{ github.token }}
                      ISSUES: repos/${{ github.repository }}/issues
                      NUMBER: ${{ github.event.pull_request.number }}
                      MARK: <!-- testbed gate {{{name}}} -->
                    run: |
                      body="$RUNNER_TEMP/comment.md"
                      printf '%s\n\n' "$MARK" > "$body"
                      cat {{{results}}}/gate-*/gate.md >> "$body" || echo "The gate produced no result; see its log." >> "$body"
                      ids=$(gh api --paginate "$ISSUES/$NUMBER/comments" \
                        --jq '.[] | select(.user.login == "github-actions[bot]" and (.body | startswith(env.MARK))) | .id')
                      if [ -n "$ids" ]; then
                        gh api --silent -X PATCH "$ISSUES/comments/${ids%%[!0-9]*}" -F body=@"$body"
                      else
                        gh api --silent "$ISSUES/$NUMBER/comments" -F body=@"$body"
                      fi

            """;
    }

    private static List<string> SecretsOf(SystemFile store) =>
    [
        .. store.EnvironmentValues.Select(variable => variable.Key[Placeholders.Variable.Length..])
            .Where(name => name is not ("HOME" or "PATH" or "USER")),
    ];

    private static string SecretsWarning(SystemFile store) => SecretsOf(store) is not [_, ..] names ? ""
        : $"\nadd {Units.List(names)} to the repository's secrets; GitHub withholds those from forks and Dependabot, "
            + "so the gate cannot run for their pull requests";

    /// <summary>
    /// Returns the step that runs the gate. GitHub expands a missing secret to an empty string, so a secret is exported
    /// only if it has a value. Otherwise the runner's own variable applies, or the harness reports it as unset.
    /// </summary>
    private static string GateStep(SystemFile store)
    {
        var names = SecretsOf(store);
        string[] lines =
        [
            .. names.Count == 0 ? [] : (string[])["env:"],
            .. names.Select(name => $"  SECRET_{name}: ${{{{ secrets.{name} }}}}"),
            "run: |",
            "  set -o pipefail",
            .. names.SelectMany(name => (string[])
            [
                $"  if [ -n \"$SECRET_{name}\" ]; then export {name}=\"$SECRET_{name}\"; fi",
                $"  if [ -z \"${{{name}+set}}\" ]; then echo {name} >> \"$RUNNER_TEMP/missing-secrets\"; fi",
            ]),
            $"  harness gate --options {Options} --results \"$RUNNER_TEMP/gate\" 2>&1 | tee \"$RUNNER_TEMP/gate.log\"",
        ];
        return string.Join("\n        ", lines);
    }

    /// <summary>Returns the step that puts the cause into the job summary, which would otherwise stay empty.</summary>
    private static string ExplainStep(SystemFile store)
    {
        string[] ofSecrets =
        [
            "    if [ -s \"$RUNNER_TEMP/missing-secrets\" ]; then",
            "      printf '\\nThese secrets are empty: %s.\\n' \"$(paste -s -d ' ' \"$RUNNER_TEMP/missing-secrets\")\"",
            "      echo 'GitHub gives no secrets to pull requests from forks or Dependabot. A maintainer can review the change,'",
            "      echo \"and push it to a branch of this repository. Otherwise, add the secrets in the repository's settings.\"",
            "    fi",
        ];
        string[] lines =
        [
            "if: failure()",
            "run: |",
            "  if ls \"$RUNNER_TEMP\"/gate/gate-*/gate.md > /dev/null 2>&1; then exit 0; fi",
            "  {",
            "    printf 'The gate could not run, so this says nothing about the change.\\n\\n'",
            "    { tail -n 3 \"$RUNNER_TEMP/gate.log\" 2> /dev/null || echo 'An earlier step failed; see its log.'; } | sed 's/^/    /'",
            .. SecretsOf(store).Count == 0 ? [] : ofSecrets,
            "  } | tee -a \"$GITHUB_STEP_SUMMARY\"",
        ];
        return string.Join("\n        ", lines);
    }

    private static string WorkflowOf(SystemFile store, Uri? url)
    {
        var source = url is null ? $"tar -xzf {Archive}"
            : $"curl -fsSL {ShellWord.ForPosix(url.AbsoluteUri)} | tar -xz";
        return $$$"""
            # Compares the store in each pull request with its base commit. Generated by `harness gate init`.
            name: gate
            on: pull_request
            permissions:
              contents: read
            jobs:
              gate:
                runs-on: {{{(HarnessArchive.IsForArm ? "ubuntu-24.04-arm" : "ubuntu-latest")}}}
                timeout-minutes: 40
                steps:
                  - uses: actions/checkout@v7
                    with:
                      fetch-depth: 2
                  - uses: actions/setup-dotnet@v6
                    with:
                      dotnet-version: {{{Environment.Version.Major}}}.0.x
                  - name: Install the harness
                    run: |
                      mkdir "$RUNNER_TEMP/testbed"
                      {{{source}}} -C "$RUNNER_TEMP/testbed"
                      echo "$RUNNER_TEMP/testbed" >> "$GITHUB_PATH"
                  # If the build or the client needs more than the runner has, install it here.
                  - name: Run the gate
                    {{{GateStep(store)}}}
                  - name: Explain why the gate could not run
                    {{{ExplainStep(store)}}}
                  - uses: actions/upload-artifact@v7
                    if: always()
                    with:
                      name: gate
                      path: ${{ runner.temp }}/gate

            """;
    }

    private static string WorkflowText => $$$"""
        # Compares the nodes in each pull request with its base commit. Generated by `harness gate init`.
        name: gate
        on: pull_request
        permissions:
          contents: read
        jobs:
          gate:
            runs-on: ubuntu-latest
            timeout-minutes: 40
            strategy:
              fail-fast: false
              matrix:
                strategy: [{{{string.Join(", ", KnownSystems.Names)}}}]
            steps:
              - uses: actions/checkout@v7
                with:
                  fetch-depth: 2
              - uses: actions/setup-dotnet@v6
                with:
                  global-json-file: global.json
              - run: sudo apt-get update -qq && sudo apt-get install -y -qq zlib1g-dev
              - run: ./harness.sh gate --options {{{Options}}} --system ${{ matrix.strategy }} --results gate
              - uses: actions/upload-artifact@v7
                if: always()
                with:
                  name: gate-${{ matrix.strategy }}
                  path: gate

        """;
}
