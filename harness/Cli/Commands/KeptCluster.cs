using System.Globalization;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Specs;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Cli.Commands;

/// <summary>Options typed for a cluster that is there already, and goes on with its data.</summary>
internal static class KeptCluster
{
    /// <summary>
    /// Throws <see cref="UsageException"/> with one line when an option that was typed contradicts what the
    /// data are.
    /// </summary>
    public static void Match(ClusterState state, RunSpec spec)
    {
        var (strategy, code) = (spec.Get(Flags.Strategy).Name, spec.Find(Flags.Code));
        var nodes = spec.Nodes ?? code?.Nodes;
        int[] counts = [state.Members.Count, state.Members.Count(m => !m.Removed), state.Founders];
        var isCoded = state.System.Facts.Redundancy == Redundancy.ErasureCoding;
        var isOtherCount = nodes is { } count && !counts.Contains(count);
        var wrong = strategy != state.Strategy ? $"--strategy {strategy}"
            : code?.DataElements is { } k && (isOtherCount || !isCoded || k != state.DataElements)
                ? Invariant($"--code {nodes},{k}")
            : isOtherCount ? Invariant($"--nodes {nodes}")
            : spec.Find(Flags.Level) == Durability.Memory ? "--durability memory"
            : null;
        if (wrong is not null)
        {
            throw new UsageException(
                $"{wrong} contradicts {state.Shape} at level {state.Durability}, whose data lie in {state.DirectoryPath}: "
                + "leave it out to go on with them, name another --data, or remove them with: harness cluster down");
        }
    }

    /// <summary>The state with what may change from one start to the next as it was typed.</summary>
    public static ClusterState With(ClusterState state, RunOptions options) => state with
    {
        Durability = options.Spec.Find(Flags.Level)?.Word() ?? state.Durability,
        Settings = state.Settings.With(options.Settings),
        Seed = options.SeedGiven ? options.Seed : state.Seed,
        NodeProgram = options.NodeProgram ?? state.NodeProgram,
        Tls = options.Tls || state.Tls,
    };

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
