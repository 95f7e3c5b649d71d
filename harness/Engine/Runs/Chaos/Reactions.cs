using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Links;
using Testbed.Operations;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Runs.Chaos;

/// <summary>What a store did under faults is a result of the run, and no reason to call it void. Pure.</summary>
internal static class Reactions
{
    /// <summary>
    /// Adds the reactions to a run whose history was checked. A failure that no fault came before, or that was
    /// not the store's own, voids it.
    /// </summary>
    public static RunFindings Add(RunOptions options, RunFindings found, IReadOnlyList<NodeFailure> failures)
    {
        var faults = found.Faults.Where(fault => fault.TookEffect).OrderBy(fault => fault.AppliedNanos).ToList();
        var stops = new List<Reaction>();
        var stoppedAfter = long.MaxValue;

        // One that started at a later try was not kept from it by its files.
        foreach (var failure in failures.Where(each => !each.AtStart).Concat(
            failures.Where(each => each.AtStart && faults.Exists(fault => IsGone(fault, each.Node)))
                .Reverse().DistinctBy(each => each.Node).OrderBy(each => each.Node)))
        {
            var before = faults.FindAll(fault => fault.AppliedNanos <= failure.AtNanos);
            if (!failure.IsStoresOwn || before.Count == 0)
            {
                found = found with { Causes = [.. found.Causes, CauseOf(failure)] };
                continue;
            }

            var own = before.FindAll(fault => fault.Node == failure.Node);
            var cause = own.FindLast(fault => HarmOf(fault, options) == DataHarm.Damages)
                ?? (failure.AtStart ? own : before)[^1];
            var harm = cause.Node == failure.Node ? HarmOf(cause, options) : DataHarm.None;
            stoppedAfter = Math.Min(stoppedAfter, cause.RequestedNanos);
            stops.Add(new Reaction(
                failure.AtStart ? ReactionKind.RefusedToStart : ReactionKind.Crashed, Names([failure.Node]),
                cause.Fault.Kind.Name, failure.Exit?.ToString() ?? "it runs, but is not ready")
            {
                IsUnfair = failure.AtStart ? MustStart(failure, own, harm, options) : harm != DataHarm.Damages,
                LastLines = failure.LastLines,
            });
        }

        return found with
        {
            Reactions = [.. stops.Concat(OfData(options, found, faults)).OrderByDescending(each => each.Kind)],

            // Later faults may have found their node gone, or the cluster too small to lose another.
            Faults = [.. found.Faults.Select(record => record.RequestedNanos > stoppedAfter
                ? record with { Fault = record.Fault with { IfPossible = true } } : record)],
            Schedule = [.. found.Schedule.Select(fault => stops.Count > 0 ? fault with { IfPossible = true } : fault)],
        };
    }

    /// <summary>
    /// A store with a log must start from whatever a power failure or a kill leaves of it. After a kill only its own
    /// exit counts, since a node that runs may just be waiting for others.
    /// </summary>
    private static bool MustStart(NodeFailure failure, List<FaultRecord> own, DataHarm harm, RunOptions options)
    {
        if (harm != DataHarm.None)
        {
            return harm == DataHarm.DropsUnsynced;
        }

        var hasItsData = options.Level > Durability.Memory
            && !own.Exists(each => each.Fault.Kind is { Empties: true } or { RunsOut: true });
        return hasItsData && failure.Exit is { IsOwn: true };
    }

    /// <summary>A store that was told not to sync can be left with files that make no sense.</summary>
    private static DataHarm HarmOf(FaultRecord record, RunOptions options) =>
        options.Level < record.Fault.Kind.SurvivedAt ? DataHarm.Damages : record.Fault.Kind.Harm;

    private static Cause CauseOf(NodeFailure failure)
    {
        var kind = failure.Exit switch
        {
            { Code: NodeEnd.PortInUse } => CauseKind.PortTaken,
            { IsOwn: false } => CauseKind.NodeKilled,
            _ => CauseKind.NodeEnded,
        };
        return new Cause(kind, failure.What) { Node = failure.Node < 0 ? null : LinkPlan.NodeName(failure.Node) };
    }

    private static bool IsGone(FaultRecord fault, int node) => fault.Node == node && fault.State != FaultState.Healed;

    private static List<Reaction> OfData(RunOptions options, RunFindings found, List<FaultRecord> faults)
    {
        var harmful = faults.FindAll(fault => fault.Fault.Kind.Harm != DataHarm.None);
        if (harmful.Count == 0 || found is not { Check: { } check, WrongBeforeLoss: false })
        {
            return [];
        }

        var kinds = string.Join(" and ", harmful.Select(fault => fault.Fault.Kind.Name).Distinct());
        var damaged = harmful.Select(fault => fault.Node!.Value).Distinct().ToList();
        var (counts, reactions) = (check.Result.Counts, new List<Reaction>());
        if (found.IsLost || counts.LostWrites > 0)
        {
            reactions.Add(new(ReactionKind.LostWrites, [], kinds, counts.LostWrites > 0
                ? Invariant($"at least {counts.LostWrites:N0}, without saying so") : "it says so, and refuses requests"));
        }

        var (hit, wrong) = (Names(damaged), Names(check.WrongData.Select(read => read.Offending?.Node).OfType<int>())
            .Union(found.Replicas?.Corrupt ?? []).Order(StringComparer.Ordinal).ToList());
        string[] served = [.. wrong.Intersect(hit)], spread = [.. wrong.Except(hit)];
        if (spread.Length > 0)
        {
            reactions.Add(new(ReactionKind.SpreadWrongData, spread, kinds, "corrupt values where no file was damaged"));
        }

        // Not every client knows which node answered.
        if (served.Length > 0 || (wrong.Count == 0 && (check.CorruptReads > 0 || check.WrongData.Count > 0)))
        {
            reactions.Add(new(ReactionKind.ServedWrongData, served, kinds, "values that nobody wrote"));
        }
        else if (reactions.Count == 0 && (found.Replicas?.State == ReplicaState.Differ || counts.SuspectWrites > 0
            || (check.Verdict == VerdictKind.Invalid && found.Judge(options, check).Broken.Count > 0)))
        {
            reactions.Add(new(ReactionKind.ServedWrongData, [], kinds, check.Verdict == VerdictKind.Invalid
                ? found.Judge(options, check).Anomalies() : "replicas " + found.Replicas?.Describe()));
        }

        var back = damaged.FindAll(found.CaughtUp.ElementAtOrDefault);
        return reactions.Count > 0 || back.Count == 0 || found.FinalRead is not { Unfinished: 0 } ? reactions
            : [new(ReactionKind.Healed, Names(back), kinds, "caught up, and no answer showed a loss")];
    }

    private static string[] Names(IEnumerable<int> nodes) => [.. nodes.Order().Select(LinkPlan.NodeName)];
}
