using Testbed.Checker;
using Testbed.Client;
using Testbed.Harness.Clusters;
using Testbed.Harness.Replicas;
using Testbed.Harness.Systems.External;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>Which nodes of a run are compared at its end, and how they are asked.</summary>
internal static class ReplicaCheck
{
    private const long SettleNanos = 5_000_000_000;

    /// <summary>Sentinels, for one, take up to 18 s to make a replica of a deposed primary.</summary>
    private const long SettleAfterFaultsNanos = 20_000_000_000;

    /// <summary>
    /// A client program may clear the store when it starts, so its further instances wait for the final read. One that
    /// is pinned, or is held to promises about lag, was written with them in mind.
    /// </summary>
    public static bool MayChangeData(RunOptions options) =>
        options is { System: ExternalSystem { File.Client.Kind.NeedsProgram: true }, PinsClients: false }
        && options.Promises.All.All(
            promise => promise is Promise.Linearizable or Promise.Cache or >= Promise.ReadCommitted);

    public static async Task<ReplicaComparison> RunAsync(
        RunOptions options, ICluster cluster, LoadSource load, RunClock clock, CancellationToken cancel)
    {
        var system = options.System;
        if (cluster.Count < 2 || !system.ReadsSingleNodes)
        {
            return ReplicaComparison.NotCompared(
                cluster.Count == 1 ? "there is only one node" : "the client cannot query individual nodes");
        }

        var all = Enumerable.Range(0, cluster.Count).ToList();
        var samples = await Task.WhenAll(all.Select(node => cluster.SampleAsync(node, cancel))).ConfigureAwait(false);
        var statuses = system.ChangesMembers
            ? await Task.WhenAll(all.Select(node => cluster.StatusAsync(node, cancel))).ConfigureAwait(false) : [];
        var leader = NodeStatus.Leader(statuses) is { } leading ? statuses[leading] : null;

        var gaps = all.ConvertAll(
            node => GapOf(samples[node], statuses.ElementAtOrDefault(node), leader?.IsMember(node)));
        var settle = options.Faults.IsEmpty && options.UpgradeTo is null ? SettleNanos : SettleAfterFaultsNanos;
        settle = Math.Max(settle, options.Promises.MaxStalenessNanos ?? 0);
        List<NodeProbe> probes =
            system.HasStatusApi ? [.. cluster.Addresses.Select(node => new NodeProbe(node, load.Certificates))] : [];
        try
        {
            var read = system.HasStatusApi ? ReplicaReaders.Peeking(probes) : ReplicaReaders.Through(load.Client.To);
            if (options.Promises.AllowsMisses)
            {
                read = WithoutMisses(read);
            }

            return await new ReplicaComparer(read, load.Own.Spec, clock).CompareAsync(
                gaps, load.Own.WrittenKeys, settle, cancel).ConfigureAwait(false);
        }
        finally
        {
            probes.ForEach(probe => probe.Dispose());
        }
    }

    /// <summary>Each replica of a cache may evict other keys, so a node has no part in a key that it lacks.</summary>
    private static ReplicaReader WithoutMisses(ReplicaReader read) => async (node, keys, isAgain, cancel) =>
    {
        var answers = await read(node, keys, isAgain, cancel).ConfigureAwait(false);
        var holdings = Array.ConvertAll(
            answers.Holdings, held => held.Kind == HoldingKind.Absent ? new Holding(HoldingKind.Elsewhere) : held);
        return answers with { Holdings = holdings };
    };

    private static ReplicaGapKind? GapOf(NodeRow sample, NodeStatus? status, bool? isMember)
    {
        if (isMember == false)
        {
            return ReplicaGapKind.NoMember;
        }

        if (sample.State == NodeRow.Down)
        {
            return ReplicaGapKind.Down;
        }

        // A snapshot is installed at once: until then, a node that receives one seems to make no progress.
        return status is { IsCaughtUp: false } ? ReplicaGapKind.CatchingUp : null;
    }
}
