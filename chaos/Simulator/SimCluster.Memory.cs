using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Simulator;

/// <summary>Limits how many nodes lose their state at once, and handles clusters that exceed the limit.</summary>
internal sealed partial class SimCluster
{
    /// <summary>
    /// True if more nodes lost their state than the cluster tolerates. The cluster may then refuse requests, but must
    /// not return incorrect data.
    /// </summary>
    public bool MayBeLost { get; private set; }

    /// <summary>Returns true if the fault makes nodes lose their state.</summary>
    public bool Forgets(SimFaultKind kind) => kind.Forgets(Shape);

    /// <summary>
    /// Returns true if a fault may be applied. A fault that erases a node's state is allowed only if the cluster can
    /// tolerate that, or if this simulation allows unrecoverable data loss.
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
    /// The time from which the nodes must preserve completed operations. It is 0 initially, <c>long.MaxValue</c> during
    /// a reset, and the time of the new bootstrap afterwards.
    /// </summary>
    public long CountsSince { get; private set; }

    /// <summary>The time at which the operator reset the cluster, or 0 if it was never reset.</summary>
    private long GivenUpAt { get; set; }

    /// <summary>
    /// Resets the nodes one at a time, with random pauses, while clients keep running. The nodes must then bootstrap a
    /// new cluster, and delayed messages from before the reset must be harmless.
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
    /// Returns the histories that must be linearizable, normally just the full history. After a reset there are two:
    /// the operations that completed before it and those that began after it. Both include the earlier writes whose
    /// outcome was unknown at the reset.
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
