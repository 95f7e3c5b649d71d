using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>A period in which a node was down, and which no fault of the run explains.</summary>
/// <param name="HasEnded">False if the node was not seen up again. The period then ends at its last sample.</param>
internal sealed record OutsideStop(string Node, Period Period, bool HasEnded);

/// <summary>
/// Finds the nodes of an attached store that went down without a fault, as when somebody else kills them. The harness
/// sees the exit of a node that it started, and the verdict reports that.
/// </summary>
internal static class OutsideStops
{
    /// <summary>Returns the stops in the order in which they began.</summary>
    public static IReadOnlyList<OutsideStop> Of(RunData run)
    {
        if (run.Manifest.Cluster != ClusterKind.Attach.Name())
        {
            return [];
        }

        return
        [
            .. run.Nodes.GroupBy(row => row.Node).SelectMany(samples => Stops([.. samples.OrderBy(row => row.TNs)]))
                .Where(stop => !run.Faults.Any(fault => MayExplain(fault, stop))).OrderBy(stop => stop.Period.From),
        ];
    }

    /// <summary>Any node may go down at a fault: a proxy with its server, or a replica to follow a successor.</summary>
    private static bool MayExplain(FaultRow fault, OutsideStop stop) => fault.RequestedNs < stop.Period.Until
        && fault.AppliedNs is not null && !(fault.HealedNs + Incident.AfterHealNanos < stop.Period.From);

    /// <summary>A node that is merely silent may be busy, so only a refusal begins a stop.</summary>
    private static IEnumerable<OutsideStop> Stops(NodeRow[] samples)
    {
        NodeRow? first = null;
        foreach (NodeRow row in samples.SkipWhile(row => !row.IsUp))
        {
            if (row.IsDown)
            {
                first ??= row;
            }
            else if (row.IsUp && first is not null)
            {
                yield return new OutsideStop(row.Node, new Period(first.TNs, row.TNs), HasEnded: true);
                first = null;
            }
        }

        if (first is not null)
        {
            yield return new OutsideStop(first.Node, new Period(first.TNs, samples[^1].TNs), HasEnded: false);
        }
    }
}
