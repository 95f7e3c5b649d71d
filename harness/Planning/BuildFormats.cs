using System.Text.Json;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores;
using Testbed.Operations;

namespace Testbed.Harness.Planning;

/// <summary>The wire and storage formats that a build of the node program supports for one protocol core.</summary>
/// <param name="Wire">The wire protocol version, which covers the handshake and messages.</param>
/// <param name="Stored">The readable versions of each storage format, by name. The build writes the last version
/// listed.</param>
internal sealed record BuildFormats(int Wire, IReadOnlyDictionary<string, IReadOnlyList<int>> Stored)
{
    private const string Schema = "testbed.formats/1";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Throws <see cref="UsageException"/> unless the old and new builds are compatible for a rolling upgrade.
    /// </summary>
    public static async Task RequireAsync(
        StoreSetup store, string? program, string next, TimeProvider time, CancellationToken cancel)
    {
        if (store.System.BuiltIn is null)
        {
            // External stores do not report their formats, so check only that the new program exists.
            var missing = store.System.WithProgram(next).Launcher.Missing;
            UsageException.ThrowIf(missing is not null, $"--upgrade-to: {missing}");
            return;
        }

        var before = await AskAsync(program, store.System.Name, time, cancel);
        var after = await AskAsync(next, store.System.Name, time, cancel);
        if (after.WhyNotAfter(before, isStored: store.Level != Durability.Memory) is { } why)
        {
            throw new UsageException($"--upgrade-to {next}: {why}");
        }
    }

    /// <summary>
    /// Returns why a rolling upgrade from the given build to this one is impossible, or null if it is possible.
    /// </summary>
    /// <param name="isStored">False if the durability level writes nothing to disk.</param>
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

    /// <summary>Parses the output of <c>--formats</c>. Returns null if it is not recognized.</summary>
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

    private static async Task<BuildFormats> AskAsync(
        string? program, string core, TimeProvider time, CancellationToken cancel)
    {
        var name = program ?? "the node program next to the harness";
        var result = await time.WithinAsync(
            WaitTimeout,
            token => ProgramRun.RunAsync([.. NodeProgram.Command(program), "--formats"], Path.GetTempPath(), null, token),
            cancel)
            ?? throw new UsageException($"{name} did not respond to --formats in time; is it a Testbed node program?");
        return result.ExitCode == 0 && Read(result.Output, core) is { } said ? said
            : throw new UsageException(
                $"{name} did not report its formats and may not be a node program of Testbed {NodeStatus.OldestRelease} or later: {result.LastLine}");
    }
}
