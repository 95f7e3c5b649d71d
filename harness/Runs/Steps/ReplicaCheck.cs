using Testbed.Checker;
using Testbed.Clients;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Replicas;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Results;

namespace Testbed.Harness.Runs.Steps;

/// <summary>Selects the replicas to compare at the end of a run, and the method of reading them.</summary>
internal static class ReplicaCheck
{
    private const long SettleNanos = 5_000_000_000;

    /// <summary>
    /// The time allowed for convergence after faults. Redis Sentinel, for example, takes up to 18 s to demote an old
    /// primary to a replica.
    /// </summary>
    private const long SettleAfterFaultsNanos = 20_000_000_000;

    /// <summary>
    /// Returns true if comparing replicas could change the data and must therefore follow the final read. The
    /// comparison starts extra instances of a client program, which may clear the store on startup. A program used with
    /// pinned clients or staleness guarantees is assumed to support multiple instances.
    /// </summary>
    public static bool MayChangeData(StoreSetup store, bool pinsClients) =>
        store.System.Client.Kind is { NeedsProgram: true } && !pinsClients
        && store.Promises.All.All(promise =>
            promise is Promise.Linearizable or Promise.LinearizableScans or Promise.Cache or >= Promise.ReadCommitted);

    /// <summary>Returns true if a run compared no replicas because at most one node answered reads.</summary>
    public static bool FoundOnlySilentFollowers(Summary run) =>
        run.Replicas is { State: ReplicaState.NotCompared, AgreeWithoutLocalReads: false } replicas
        && replicas.Gaps.Count(gap => gap.Kind == ReplicaGapKind.Silent) >= Math.Max(1, run.Nodes.Count - 1);

    /// <summary>Counts each server once, since several addresses may lead to one, which always equals itself.</summary>
    /// <param name="processes">The process that each of the compared nodes names.</param>
    public static ReplicaComparison OfDistinctServers(ReplicaComparison equal, IReadOnlyList<Fact<string>> processes)
    {
        // Where this user can never learn it, the addresses are trusted.
        if (processes.All(process => process.Why is { Gap: Gap.NotReported or Gap.Denied }))
        {
            return equal;
        }

        var servers = equal.Nodes.Zip(processes, (node, process) => (Node: node, Process: process.Value))
            .DistinctBy(server => server.Process ?? server.Node).ToList();
        if (servers.Count(server => server.Process is not null) >= 2)
        {
            return equal with { Nodes = [.. servers.Select(server => server.Node)] };
        }

        var why = servers.Count == 1 ? "the addresses lead to the same server"
            : "a server did not identify itself, so the addresses may lead to the same one";
        return equal with { State = ReplicaState.NotCompared, WhyNot = why, Nodes = [], Keys = 0 };
    }

    /// <param name="hasSilentReplicas">True if an earlier run showed that followers refuse reads.</param>
    public static async Task<ReplicaComparison> RunAsync(
        StoreFacts store, FaultSettings faults, bool hasSilentReplicas, ICluster cluster, LoadSource load,
        RoleTimeline roles, RunClock clock, CancellationToken cancel)
    {
        var system = store.System;
        var holders = store.Containers?.Nodes.Count(node => !node.IsArbiter) ?? cluster.Count;
        if (holders < 2 || !system.Client.ReadsSingleNodes)
        {
            return ReplicaComparison.NotCompared(
                holders == 1 ? "the run knows only one node" : "the client cannot query individual nodes");
        }

        if (holders - store.Delayed.Count < 2)
        {
            return ReplicaComparison.NotCompared("all replicas are delayed on purpose");
        }

        if (holders - store.Delayed.Count - roles.Nodes.Count(roles.IsDetached) < 2)
        {
            return ReplicaComparison.NotCompared("no node follows the new primary");
        }

        var addresses = store.Containers is null ? cluster.NodeAddresses : [.. cluster.NodeAddresses.Take(holders)];

        // Another login could see other tables than the load did.
        var isBehindProxy = !addresses.SequenceEqual(cluster.Addresses);
        var compared = store.Containers?.Nodes.Take(holders).Where(node => node.Delay == TimeSpan.Zero);
        if (isBehindProxy && compared!.Any(node => node.Login is not null))
        {
            return ReplicaComparison.NotCompared("the nodes themselves do not accept the client's login");
        }

        if (load.Own.Spec.DataSetWriter is not null && load.Own.WrittenKeyCount == 0)
        {
            return ReplicaComparison.NotCompared("the run wrote no record");
        }

        if (hasSilentReplicas)
        {
            return ReplicaComparison.NotCompared("only one node answered reads in the trial round");
        }

        var all = Enumerable.Range(0, holders).ToList();
        var samples = await Task.WhenAll(all.Select(node => cluster.SampleAsync(node, cancel)));
        var statuses = system.BuiltIn is { ChangesMembers: true }
            ? await Task.WhenAll(all.Select(node => SettledStatusAsync(cluster, node, clock, cancel))) : [];
        var leader = NodeStatus.Leader(statuses) is { } leading ? statuses[leading] : null;

        var gaps = all.ConvertAll(node => store.Delayed.ContainsKey(node) ? ReplicaGapKind.Delayed
            : roles.IsDetached(LinkPlan.NodeName(node)) ? ReplicaGapKind.Detached
            : GapOf(samples[node], statuses.ElementAtOrDefault(node), leader?.IsMember(node)));
        var settle = !faults.AreAsked && faults.UpgradeTo is null ? SettleNanos : SettleAfterFaultsNanos;
        settle = Math.Max(settle, store.Promises.MaxStalenessNanos ?? 0);
        var probes = system.BuiltIn?.Connect(cluster.Addresses, load.Certificates);

        // The clients of the comparison have their own pools, and all pools together must fit the server.
        var takesTurns = store.Distance?.FreeConnections is not null;
        if (takesTurns)
        {
            load.Client.CloseIdle();
        }

        await using var own = !isBehindProxy ? null : new Connections(
            0, load.Client.Options with { Nodes = addresses }, clock.Time,
            options => system.Client.Connect(options, store.Settings));
        ReplicaComparison comparison;
        try
        {
            var read = probes is null
                ? ReplicaReaders.Through((own ?? load.Client).To) : ReplicaReaders.Peeking(probes);
            if (store.Promises.AllowsMisses)
            {
                read = WithoutMisses(read);
            }

            var shards = store.Containers is { Writers: WriterLayout.Sharded } found ? found.Nodes.Take(holders) : null;
            var comparer = new ReplicaComparer(
                read, load.Own.Spec, clock) { Shards = shards?.Select(node => node.Group).ToList() };
            comparison = await comparer.CompareAsync(gaps, load.Own.WrittenKeys, settle, cancel);
        }
        finally
        {
            probes?.ForEach(probe => probe.Dispose());
            if (takesTurns)
            {
                load.Client.CloseIdle();
            }
        }

        if (comparison.State != ReplicaState.Equal || store is not { IsAttached: true, Containers: null })
        {
            return comparison;
        }

        // These use new connections, because a proxy may have left those of the probes on a former primary.
        var asked = all.Where(node => comparison.Nodes.Contains(LinkPlan.NodeName(node)));
        var servers = await Task.WhenAll(
            asked.Select(node => system.DescribeServerAsync(addresses[node], Detail.Role, cancel)));
        return OfDistinctServers(comparison, [.. servers.Select(server => server.Process)]);
    }

    /// <summary>
    /// Wraps a reader so that a key missing from a node is not reported as a difference, because cache replicas evict
    /// keys independently.
    /// </summary>
    private static ReplicaReader WithoutMisses(ReplicaReader read) => async (node, keys, isAgain, cancel) =>
    {
        var answers = await read(node, keys, isAgain, cancel);
        var holdings = Array.ConvertAll(
            answers.Holdings, held => held.Kind == HoldingKind.Absent ? new Holding(HoldingKind.Elsewhere) : held);
        return answers with { Holdings = holdings };
    };

    /// <summary>Every follower is behind for a moment while the leader readmits a node that has caught up.</summary>
    private static async Task<NodeStatus?> SettledStatusAsync(
        ICluster cluster, int node, RunClock clock, CancellationToken cancel) =>
        await clock.Time.PollAsync(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(500), cancel)
            .UntilAsync(() => cluster.StatusAsync(node, cancel), status => status is not { IsCaughtUp: false });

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

        // A snapshot is installed atomically, so a node that is still receiving one appears to make no progress.
        return status is { IsCaughtUp: false } ? ReplicaGapKind.CatchingUp : null;
    }
}
