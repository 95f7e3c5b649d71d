using Testbed.Evaluation;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Series.Gate;

/// <summary>
/// Compiles the built-in stores with their client, and caches the builds by commit. The baseline and the candidate are
/// compiled the same way, with Native AOT if the machine supports it.
/// </summary>
internal sealed class NodeBuilds(string directory, string cache, Action<string> note) : Builds
{
    private const string ProgramName = "testbed-node";
    private const int KeptBuilds = 8;

    /// <summary>
    /// The longest that a gate is expected to run. A cached build used within this period may still be in use, so it is
    /// not evicted.
    /// </summary>
    private static readonly TimeSpan LongestGate = TimeSpan.FromDays(1);

    /// <summary>
    /// Returns the first error of a build, without the source directory and the trailing project name.
    /// </summary>
    internal static string CauseOf(ProgramResult result, string source)
    {
        var error = result.Output.Split('\n')
            .FirstOrDefault(line => line.Contains(": error", StringComparison.Ordinal))?.Trim();
        var project = error?.LastIndexOf(" [", StringComparison.Ordinal) ?? -1;
        return (project > 0 ? error![..project] : error ?? result.LastLine)
            .Replace(source + Path.DirectorySeparatorChar, "", StringComparison.Ordinal);
    }

    protected override Task<SourceTree> TreeAsync(CancellationToken cancel) =>
        SourceTree.AroundAsync(directory, cancel);

    protected override async Task<IReadOnlyList<GateBuild>> BuildAsync(
        SourceTree tree, IReadOnlyList<Source> sources, GateBuild? given, CancellationToken cancel)
    {
        // If the node source code is identical, the baseline and the candidate share one build.
        var isSame = await tree.HasSameNodesAsync(sources[0].Commit, sources[^1].Commit, cancel);
        var kind = given?.Kind ?? ProgramBuild.Aot;

        // If a given program needs the harness's client, the other side gets that too, so that both are treated alike.
        var hasClient = given is null || BuildClient.IsBeside(given.Program);
        List<GateBuild> built = [];
        while (built.Count < sources.Count)
        {
            var build = await BuildAsync(
                tree, sources[built.Count] with { Commit = sources[isSame ? 0 : built.Count].Commit }, kind, hasClient,
                mustWork: kind != ProgramBuild.Aot || given is not null, cancel);
            (built, kind) = build is null ? ([], ProgramBuild.Jit) : ((List<GateBuild>)[.. built, build], kind);
        }

        return built;
    }

    protected override GateBuild Existing(string text)
    {
        var path = Path.GetFullPath(text, directory);
        path = Directory.Exists(path) ? Path.Combine(path, OwnPlatform.ProgramFile(ProgramName)) : path;
        return File.Exists(path)
            ? new GateBuild(text, path, NodeBuild.Kind(path)) { Digest = ProgramFiles.DigestOf(path) }
            : throw new UsageException(
                $"cannot find the node program {path}; specify an existing path, or git:REF to build a commit");
    }

    private static Task<ProgramResult> PublishAsync(
        string source, string project, string output, string[] options, CancellationToken cancel) =>
        ProgramRun.RunAsync(
        [
            "dotnet", "publish", Path.Combine("nodes", project), "-c", "Release", "-o", output,
            "-p:CompileInAdvance=false", "-p:RunAnalyzers=false", "--nologo", "--disable-build-servers",

            // An old commit must still build and run with the current .NET, despite newer security advisories.
            "-p:RestoreLockedMode=false", "-p:NuGetAudit=false", "-p:RollForward=Major", .. options,
        ],
        source, null, cancel);

    /// <summary>
    /// Builds a commit or takes it from the cache. Returns null if Native AOT failed and a fallback is allowed.
    /// </summary>
    private async Task<GateBuild?> BuildAsync(
        SourceTree tree, Source side, string kind, bool hasClient, bool mustWork, CancellationToken cancel)
    {
        var (name, commit) = side;
        var kept = Path.Combine(cache, $"{commit}-{OwnPlatform.Name}-{kind}{(hasClient ? "-with-client" : "")}");
        var program = Path.Combine(kept, OwnPlatform.ProgramFile(ProgramName));
        CachedDirectories.Use(kept);
        if (File.Exists(program))
        {
            return side.AsBuild(program, kind);
        }

        note($"building the nodes of {name}"
            + (kind == ProgramBuild.Aot ? " with Native AOT, which takes a minute or two" : ""));
        Directory.CreateDirectory(cache);
        var source = Path.Combine(cache, $"source-{Guid.NewGuid():N}");
        await tree.CheckOutAsync(commit, source, cancel);
        try
        {
            // An old commit may pin an SDK that is no longer installed.
            File.Delete(Path.Combine(source, "global.json"));
            var output = Path.Combine(source, "artifacts", "gate");
            string[] options = kind switch
            {
                ProgramBuild.Aot => ["-r", OwnPlatform.Name, "-p:PublishAot=true"],
                ProgramBuild.ReadyToRun => ["-r", OwnPlatform.Name, "-p:PublishReadyToRun=true", "--no-self-contained"],
                _ => [],
            };
            var result = await PublishAsync(source, "Node", output, options, cancel);
            if (result.ExitCode != 0)
            {
                var why = CauseOf(result, source);
                if (mustWork || why.Contains("error CS", StringComparison.Ordinal))
                {
                    throw new UsageException($"{name} cannot be built: {why}");
                }

                note($"{name} cannot be built with Native AOT, so the baseline and the candidate both use the JIT: {why}");
                return null;
            }

            var client = BuildClient.DirectoryOf(Path.Combine(output, ProgramName));
            result = hasClient ? await PublishAsync(source, "Client", client, [], cancel) : result;
            if (result.ExitCode != 0)
            {
                throw new UsageException($"the client of {name} cannot be built: {CauseOf(result, source)}");
            }

            // A concurrent gate may already have cached this build.
            if (!Directory.Exists(kept))
            {
                Directory.Move(output, kept);
            }

            CachedDirectories.Trim(cache, _ => true, KeptBuilds, LongestGate);

            return side.AsBuild(program, kind);
        }
        finally
        {
            await tree.RemoveAsync(source);
        }
    }
}
