using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Options.Parts;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Runs.Chaos;

/// <summary>
/// Classifies node crashes and failed starts, given the faults that took effect in chronological order. Has no side
/// effects.
/// </summary>
internal static class NodeStops
{
    /// <summary>
    /// Collapses the failed starts after each fault into one failure: a crash if there was one, otherwise the last
    /// exit. A slow start that eventually succeeded is not a failure.
    /// </summary>
    public static IEnumerable<NodeFailure> Distinct(IReadOnlyList<NodeFailure> failures, List<FaultRecord> faults)
    {
        var starts = failures
            .Where(each => each.AtStart && (each.Exit is not null || StaysDown(each.Node, faults)))
            .GroupBy(each => (each.Node, each.IsStoresOwn, OwnFaults(each, faults).Count))
            .Select(tries => tries.OrderBy(each => each.IsCrash).ThenBy(each => each.Exit is not null).Last());
        return failures.Where(each => !each.AtStart).Concat(starts.OrderBy(each => each.Node));
    }

    /// <summary>
    /// Returns the fault that caused the failure, or null if the failure is not a reaction to a fault.
    /// </summary>
    public static FaultRecord? FaultBehind(NodeFailure failure, List<FaultRecord> faults, StoreSetup store)
    {
        if (!failure.IsStoresOwn)
        {
            return null;
        }

        var own = OwnFaults(failure, faults);
        if (own.FindLast(fault => HarmOf(fault, store) == DataHarm.Damages) is { } damage)
        {
            return damage;
        }

        return failure.During == NodeActivity.Serving
            ? faults.FindLast(fault => CameBefore(fault, failure))
            : own.LastOrDefault();
    }

    public static Reaction ReactionOf(
        NodeFailure failure, FaultRecord fault, List<FaultRecord> faults, StoreSetup store)
    {
        var harm = fault.Node == failure.Node ? HarmOf(fault, store) : DataHarm.None;
        var detail = failure.Exit?.ToString() ?? "the process is running but not ready";
        var stop = new Reaction(ReactionKind.Crashed, [LinkPlan.NodeName(failure.Node)], fault.Fault.Kind.Name, detail)
        {
            LastLines = failure.LastLines,
        };
        if (!failure.AtStart)
        {
            return stop with { IsUnfair = harm != DataHarm.Damages && failure.During != NodeActivity.Deprived };
        }

        var own = OwnFaults(failure, faults);
        var startedLater = !StaysDown(failure.Node, faults);
        stop = stop with { Kind = ReactionKind.RefusedToStart };
        if (startedLater && !failure.IsCrash && WasAnotherInForce(failure, own[^1], faults))
        {
            return stop with { NeededOthers = true, Detail = detail + " during another fault; a later start worked" };
        }

        return stop with
        {
            IsUnfair = MustStart(failure, own, harm, store),
            Detail = startedLater ? detail + "; a later start worked" : detail,
        };
    }

    /// <summary>
    /// Returns true if the failed start is a defect of the store. A store with a log must recover from any state left
    /// by a power failure or a kill. After a kill, the start counts as a defect only if the node exited, since a
    /// running node may just be waiting for its peers.
    /// </summary>
    private static bool MustStart(NodeFailure failure, List<FaultRecord> own, DataHarm harm, StoreSetup store)
    {
        if (harm != DataHarm.None)
        {
            return harm == DataHarm.DropsUnsynced;
        }

        var hasItsData = store.Level > Durability.Memory
            && !own.Exists(each => each.Fault.Kind is { Empties: true } or { RunsOut: true });
        return hasItsData && failure.Exit is { IsOwn: true };
    }

    /// <summary>
    /// Returns true if another node had an active fault while this node was starting. Some stores exit if they cannot
    /// reach the node that they join, and expect to be restarted.
    /// </summary>
    private static bool WasAnotherInForce(NodeFailure failure, FaultRecord healing, List<FaultRecord> faults)
    {
        var startNanos = healing.HealRequestedNanos ?? failure.AtNanos;
        return faults.Exists(other => other.Node != failure.Node && CameBefore(other, failure)
            && other.Fault.Kind is { TakesAway: true } or { NeedsLinkProxy: true }
            && (other.HealedNanos ?? long.MaxValue) >= startNanos);
    }

    /// <summary>
    /// Returns how a fault affects the node's data. If the durability level is too low to survive the fault, the node's
    /// files may be corrupt.
    /// </summary>
    private static DataHarm HarmOf(FaultRecord record, StoreSetup store) =>
        store.Level < record.Fault.Kind.SurvivedAt ? DataHarm.Damages : record.Fault.Kind.Harm;

    private static List<FaultRecord> OwnFaults(NodeFailure failure, List<FaultRecord> faults) =>
        faults.FindAll(fault => fault.Node == failure.Node && CameBefore(fault, failure));

    /// <summary>
    /// Returns true if the fault preceded the failure. Resource exhaustion uses the request time, because it is marked
    /// as applied only when observed, possibly after the node has exited.
    /// </summary>
    private static bool CameBefore(FaultRecord fault, NodeFailure failure) =>
        (fault.Fault.Kind.RunsOut ? fault.RequestedNanos : fault.AppliedNanos) <= failure.AtNanos;

    private static bool StaysDown(int node, List<FaultRecord> faults) =>
        faults.Exists(fault => fault.Node == node && fault.State != FaultState.Healed);
}
