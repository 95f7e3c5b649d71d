using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Testbed.Harness.Cli;
using Testbed.Tests.Unit.Architecture;
using Testbed.Tests.Unit.Cli;

namespace Testbed.Tests.Unit.Docs;

/// <summary>What can be checked of the manual: generated pages, links and commands.</summary>
public sealed partial class ManualTests
{
    private static readonly string Root = ProjectReferenceTests.Root;

    private static IEnumerable<string> Manual =>
        Directory.EnumerateFiles(Path.Combine(Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Append(Path.Combine(Root, "README.md"));

    [Theory]
    [InlineData("cli", "cli.md")]
    [InlineData("faults", "faults.md")]
    [InlineData("limits", "thresholds.md")]
    public async Task A_generated_page_is_what_the_code_prints(string part, string page)
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("docs", part));
        Assert.True(File.ReadAllText(Path.Combine(Root, "docs", "reference", page)) == cli.Out,
            $"make it anew: harness docs {part} > docs/reference/{page}");
    }

    [Fact]
    public void Every_link_leads_to_a_file_and_to_a_heading_in_it()
    {
        string[] others =
            ["CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md", "compose/README.md", "tests/Benchmarks/README.md"];
        var broken =
            from page in Manual.Concat(others.Select(name => Path.Combine(Root, name)))
            from link in Link().Matches(File.ReadAllText(page))
            let file = link.Groups["file"].Value is { Length: > 0 } name
                ? Path.Combine(Path.GetDirectoryName(page)!, name) : page
            let anchor = link.Groups["anchor"].Value
            where !Path.Exists(file) || (anchor.Length > 0 && !Anchors(file).Contains(anchor))
            select $"{Path.GetRelativePath(Root, page)}: {link.Value}";

        Assert.True(!broken.Any(), string.Join('\n', broken));
    }

    [Fact]
    public void Every_command_in_the_manual_is_one_that_the_command_line_takes()
    {
        using var cli = new CliRun();
        var commands = Commands().ToList();
        var refused =
            from words in commands
            from error in CommandTree.Create(cli.Context()).Parse(words).Errors
            select $"{string.Join(' ', words)}: {error.Message}";

        Assert.InRange(commands.Count, 50, 500);
        Assert.True(!refused.Any(), string.Join('\n', refused));
    }

    /// <summary>Dry runs of other clusters ask the cluster, and comparisons of finished runs need those.</summary>
    [Fact, Slow]
    public async Task Every_run_of_processes_in_the_manual_passes_a_dry_run()
    {
        Array.ForEach(["etcd", "redis-server", "nats-server", "mongod", "python3"], program => Installed.Program(program));
        string[] ofOtherClusters = ["--cluster", "--compose", "--service", "--image-tag", "--image-tags"];
        var runs = Commands().Where(words => !words.Intersect(ofOtherClusters).Any()
            && !words.Any(word => word.Contains("://", StringComparison.Ordinal) || word.StartsWith('$'))
            && !words.Any(word => word.Contains("Server=", StringComparison.Ordinal))
            && words is ["run" or "compare" or "find-rate", ['-', ..], ..]).ToList();
        List<string> refused = [];
        foreach (var words in runs)
        {
            using var cli = new CliRun();
            WriteWhatTheGuidesName(cli.DirectoryPath);
            var arguments = words.Select(word =>
                Build().Replace(word, found => Path.Combine(cli.DirectoryPath, found.Value)));
            if (await cli.Run([.. arguments, "--dry-run"]) != 0)
            {
                refused.Add($"{string.Join(' ', words)}: {cli.Error}");
            }
        }

        Assert.InRange(runs.Count, 25, 500);
        Assert.True(!refused.Any(), string.Join('\n', refused));
    }

    private static void WriteWhatTheGuidesName(string directory)
    {
        string[] examples = [Path.Combine(Root, "docs", "examples"), Path.Combine(Root, "examples", "notebook")];
        foreach (var example in examples.SelectMany(Directory.EnumerateFiles))
        {
            File.Copy(example, Path.Combine(directory, Path.GetFileName(example)));
        }

        Directory.CreateSymbolicLink(Path.Combine(directory, "examples"), Path.Combine(Root, "examples"));
        File.WriteAllText(Path.Combine(directory, "mystore.json"), """{ "like": "etcd" }""");
        foreach (var build in (string[])["old", "new"])
        {
            Directory.CreateDirectory(Path.Combine(directory, build));
            foreach (var program in (string[])["mystore", "testbed-node"])
            {
                File.CreateSymbolicLink(
                    Path.Combine(directory, build, program), Path.Combine(AppContext.BaseDirectory, "testbed-node"));
            }
        }
    }

    /// <summary>
    /// The arguments of each indented line that calls the harness, up to a comment, pipe or redirection.
    /// </summary>
    private static IEnumerable<string[]> Commands() =>
        from page in Manual
        from call in Call().Matches(File.ReadAllText(page).Replace("\\\n", "", StringComparison.Ordinal))
        select CommandLineParser.SplitCommandLine(call.Groups["words"].Value.Split(" #")[0])
            .TakeWhile(word => word is not (">" or ">>" or "|" or "&&")).ToArray();

    private static IEnumerable<string> Anchors(string page) =>
        File.ReadLines(page).Where(line => line.StartsWith('#'))
            .Select(line => Punctuation().Replace(line.TrimStart('#').Trim().ToLowerInvariant(), "").Replace(' ', '-'));

    [GeneratedRegex(@"\b(old|new)/")]
    private static partial Regex Build();

    [GeneratedRegex(@"\]\((?!https?:)(?<file>[^)#\s]*)(?:#(?<anchor>[^)\s]+))?\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"^ {4,}(?:harness|\./harness\.sh) (?<words>.+)$", RegexOptions.Multiline)]
    private static partial Regex Call();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}
