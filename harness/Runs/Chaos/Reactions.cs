using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Options.Parts;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Runs.Chaos;

/// <summary>
/// Classifies how a store reacted to faults, for example by crashing or losing writes. These reactions are reported as
/// test results and do not make the run VOID. Has no side effects.
/// </summary>
internal static class Reactions
{
    /// <summary>
    /// Adds the store's reactions to faults to the findings, after the history has been checked. A node failure makes
    /// the run VOID if no fault preceded it or if the store did not cause it.
    /// </summary>
    public static RunFindings Add(StoreSetup store, RunFindings found, IReadOnlyList<NodeFailure> failures)
    {
        var faults = found.Faults.Where(fault => fault.TookEffect).OrderBy(fault => fault.AppliedNanos).ToList();
        var stops = new List<Reaction>();
        var stoppedAfter = long.MaxValue;
        foreach (var failure in NodeStops.Distinct(failures, faults))
        {
            if (failure is { During: NodeActivity.Stopping, IsCrash: false })
            {
                // Not a failure: many servers exit with a nonzero code on SIGTERM.
                var note = $"{LinkPlan.NodeName(failure.Node)} exited with {failure.Exit} when it was stopped; see its log";
                found = found with { Notes = [.. found.Notes.Union([note])] };
            }
            else if (NodeStops.FaultBehind(failure, faults, store) is { } fault)
            {
                var stop = NodeStops.ReactionOf(failure, fault, faults, store);
                stops.Add(stop);
                if (!stop.NeededOthers && failure.During is NodeActivity.Serving or NodeActivity.Starting)
                {
                    stoppedAfter = Math.Min(stoppedAfter, fault.RequestedNanos);
                }
            }
            else
            {
                found = found with { Causes = [.. found.Causes, CauseOf(failure)] };
            }
        }

        var wasNodeMissing = stoppedAfter < long.MaxValue;
        return found with
        {
            Reactions = [.. stops.Concat(OfData(store, found, faults, stops)).OrderByDescending(each => each.Kind)],

            // Make the faults after a node failure optional. Their target may already have been down, or the cluster
            // may not have tolerated another failure.
            Faults = [.. found.Faults.Select(record => record.RequestedNanos > stoppedAfter
                ? record with { Fault = record.Fault with { IfPossible = true } } : record)],
            Schedule = [.. found.Schedule.Select(fault => wasNodeMissing ? fault with { IfPossible = true } : fault)],
        };
    }

    private static Cause CauseOf(NodeFailure failure) =>
        new(failure.Kind, failure.What) { Node = failure.Node < 0 ? null : LinkPlan.NodeName(failure.Node) };

    private static List<Reaction> OfData(
        StoreSetup store, RunFindings found, List<FaultRecord> faults, List<Reaction> stops)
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
                ? Invariant($"at least {counts.LostWrites:N0}, without reporting it") : "it reports the loss and rejects requests"));
        }

        var (hit, wrong) = (Names(damaged), Names(check.WrongData.Select(read => read.Offending?.Node).OfType<int>())
            .Union(found.Replicas?.Corrupt ?? []).Order(StringComparer.Ordinal).ToList());
        string[] served = [.. wrong.Intersect(hit)], spread = [.. wrong.Except(hit)];
        if (spread.Length > 0)
        {
            reactions.Add(new(ReactionKind.SpreadWrongData, spread, kinds, "corrupt values on nodes whose files were not damaged"));
        }

        // Not every client knows which node answered.
        if (served.Length > 0 || (wrong.Count == 0 && (check.CorruptReads > 0 || check.WrongData.Count > 0)))
        {
            reactions.Add(new(ReactionKind.ServedWrongData, served, kinds, "values that were never written"));
        }
        else if (reactions.Count == 0 && (found.Replicas?.State == ReplicaState.Differ || counts.SuspectWrites > 0
            || (check.HasViolations && found.Judge(store, check).Broken.Count > 0)))
        {
            reactions.Add(new(ReactionKind.ServedWrongData, [], kinds, check.HasViolations
                ? found.Judge(store, check).Anomalies() : "replicas " + found.Replicas?.Describe()));
        }

        var back = damaged.FindAll(found.CaughtUp.ElementAtOrDefault);
        back.RemoveAll(node => stops.Exists(stop => stop.IsUnfair && stop.Nodes.Contains(LinkPlan.NodeName(node))));
        return reactions.Count > 0 || back.Count == 0 || found.FinalRead is not { Unfinished: 0 } ? reactions
            : [new(ReactionKind.Healed, Names(back), kinds, "caught up, and no response showed data loss")];
    }

    private static string[] Names(IEnumerable<int> nodes) => [.. nodes.Order().Select(LinkPlan.NodeName)];
}
