using System.Text.Json;
using Testbed.Harness.Clusters.Processes;
using Testbed.Operations;

namespace Testbed.Harness.Runs.Upgrades;

/// <summary>What a build of the node program understands, as far as one core needs it.</summary>
/// <param name="Wire">Version of handshake and messages.</param>
/// <param name="Stored">
/// By the name of a stored format: the versions that it reads. The last one is what it writes.
/// </param>
internal sealed record BuildFormats(int Wire, IReadOnlyDictionary<string, IReadOnlyList<int>> Stored)
{
    private const string Schema = "testbed.formats/1";
    private const string NotAsked = "testbed-node: unknown option";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Builds that do not know the question have the formats of the first release.</summary>
    private static readonly BuildFormats FirstRelease = new(6, new Dictionary<string, IReadOnlyList<int>>
    {
        ["log"] = [3], ["records"] = [1], ["snapshots"] = [1],
    });

    /// <summary>
    /// Throws <see cref="UsageException"/> with one line unless nodes of the build that a run begins with can
    /// be restarted with the other one while the rest goes on.
    /// </summary>
    public static async Task RequireAsync(RunOptions options, CancellationToken cancel)
    {
        if (options.UpgradeTo is not { } next)
        {
            return;
        }

        if (!options.System.UsesBundledNode)
        {
            // What others understand shows only in the run.
            var missing = options.System.WithProgram(next).Missing;
            UsageException.ThrowIf(missing is not null, $"--upgrade-to: {missing}");
            return;
        }

        var before = await AskAsync(options.NodeProgram, options.Strategy, cancel).ConfigureAwait(false);
        var after = await AskAsync(next, options.Strategy, cancel).ConfigureAwait(false);
        if (after.WhyNotAfter(before, isStored: options.Level != Durability.Memory) is { } why)
        {
            throw new UsageException($"--upgrade-to {next}: {why}");
        }
    }

    /// <summary>Why this build cannot take the place of another, node by node; null: it can.</summary>
    /// <param name="isStored">False at a level that stores nothing.</param>
    public string? WhyNotAfter(BuildFormats before, bool isStored)
    {
        if (Wire != before.Wire)
        {
            return FormattableString.Invariant(
                $"this build uses wire version {Wire} and the previous one version {before.Wire}, ")
                + "so their nodes cannot communicate; stop the whole cluster, then start the new build";
        }

        foreach (var (name, read) in Stored)
        {
            if (isStored && before.Stored.GetValueOrDefault(name) is [.., var written]
                && !read.Contains(written))
            {
                return FormattableString.Invariant(
                    $"the previous build stores its {name} in format {written}, but this one reads only ")
                    + string.Join(" and ", read);
            }
        }

        return null;
    }

    /// <summary>What a node program printed for <c>--formats</c>; null: something else.</summary>
    public static BuildFormats? Read(string text, string core)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            var root = json.RootElement;
            return root.GetProperty("schema").GetString() != Schema ? null : new BuildFormats(
                root.GetProperty("wire").GetInt32(),
                root.GetProperty("stored").GetProperty(core).EnumerateObject().ToDictionary(
                    format => format.Name,
                    format => (IReadOnlyList<int>)
                        [.. format.Value.EnumerateArray().Select(version => version.GetInt32())]));
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException
            or FormatException)
        {
            return null;
        }
    }

    private static async Task<BuildFormats> AskAsync(string? program, string core, CancellationToken cancel)
    {
        var name = program ?? "the node program next to the harness";
        var result = await TimeProvider.System.WithinAsync(
            WaitTimeout,
            token => ProgramRun.RunAsync([.. NodeProgram.Command(program), "--formats"], Path.GetTempPath(), null, token),
            cancel).ConfigureAwait(false)
            ?? throw new UsageException($"{name} did not respond to --formats in time; is it a Testbed node program?");
        return result.ExitCode == 0 && Read(result.Output, core) is { } said ? said
            : result.Errors.Contains(NotAsked, StringComparison.Ordinal) ? FirstRelease
            : throw new UsageException(
                $"{name} does not report its formats, as a Testbed node program must: {result.LastLine}");
    }
}
