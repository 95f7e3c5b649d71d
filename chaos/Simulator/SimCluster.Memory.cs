using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Simulator;

/// <summary>How many nodes may be empty at once, and what follows when there were more.</summary>
internal sealed partial class SimCluster
{
    /// <summary>
    /// More nodes were empty at once than the code tolerates: data may be gone, which must show.
    /// </summary>
    public bool MayBeLost { get; private set; }

    /// <summary>True for a fault that takes memories away.</summary>
    public bool Forgets(SimFaultKind kind) => kind.Forgets(Shape);

    /// <summary>
    /// Whether a fault may act that takes away memories: as long as no more than the tolerated nodes are
    /// empty together, or when the seed may lose everything.
    /// </summary>
    public bool MayForget(SimFaultKind kind, int node)
    {
        if (!Forgets(kind))
        {
            return true;
        }

        var all = kind == SimFaultKinds.KillOfAll;
        var survives = Checks.SurvivesLoss(node, all, ofDisk: kind == SimFaultKinds.Wipe);
        var may = (survives || Shape.MayLose) && !Checks.StartsAnew(node, all);
        MayBeLost |= may && !survives;
        return may;
    }

    /// <summary>
    /// Instant since which operations count for what the nodes must hold: 0, or when a cluster that was given
    /// up began anew; the end of time in between.
    /// </summary>
    public long CountsSince { get; private set; }

    /// <summary>Instant at which the operator gave up what the cluster held; 0: never.</summary>
    private long GivenUpAt { get; set; }

    /// <summary>
    /// The operator resets every node, one after another with pauses, while clients go on. All must then
    /// found the cluster anew, and late messages from before must do no harm.
    /// </summary>
    private void GiveUp()
    {
        Note("given_up", "the operator resets all nodes");
        var random = SimRandom.For(Shape.Seed, Concern.Memory, 1);
        (GivenUpAt, CountsSince) = (NextInstant(), long.MaxValue);
        foreach (var node in _nodes)
        {
            node.Deliver(new SimInput { Kind = SimInputKind.GivenUp });
            RunUntil(Now + 1 + random.Below(1L << (int)random.Below(15)));
        }

        var end = Now + HealedTimeoutMicros;
        while (!_nodes.All(node => node.IsGivenUp && node.Ecc!.Readiness.IsReady))
        {
            if (Now >= end)
            {
                throw new SimulationViolation(
                    $"the cluster did not bootstrap again after a reset: {Checks.Describe()}");
            }

            RunUntil(Now + (RestStepMicros / 100));
        }

        CountsSince = NextInstant();
        RunUntil(Now + GraceMicros);
    }

    /// <summary>
    /// The histories that must be linearizable: normally the whole. If the cluster was founded anew, two:
    /// what was answered before and what was begun after, each with the earlier writes whose end is open.
    /// </summary>
    private IEnumerable<List<HistoryOperation>> Histories()
    {
        if (GivenUpAt == 0)
        {
            return [History];
        }

        var before = new List<HistoryOperation>();
        var after = new List<HistoryOperation>();
        foreach (var operation in History)
        {
            if (operation.InvokeNanos >= CountsSince)
            {
                after.Add(operation);
                continue;
            }

            var isOpen = operation.CompleteNanos >= GivenUpAt || operation.Outcome == Outcome.Unknown;
            if (!isOpen)
            {
                before.Add(operation);
            }
            else if (operation.Kind != HistoryKind.Read)
            {
                before.Add(operation with { Outcome = Outcome.Unknown });
                after.Add(operation with { Outcome = Outcome.Unknown });
            }
        }

        return [before, after];
    }
}
