using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// Simulates an operator who restarts or replaces all members one at a time. Usually the operator waits until every
/// member reports that it has caught up, as <c>harness node restart</c> does. This tests that it is safe to rely on
/// those reports. Otherwise the operator proceeds after a random delay, provided that the simulation's settings allow
/// the resulting loss of state.
/// </summary>
internal sealed class RollingRestart(SimCluster cluster, SimFault fault, SimRandom random)
{
    private const long LookMicros = 20_000;

    private readonly bool _isPatient = (fault.Detail & 3) != 0;
    private readonly SimFaultKind _step = Step(cluster.Shape, fault.Detail);
    private SimNode? _down;
    private long _goOnAt;
    private int _taken;

    /// <summary>Performs the next step. Returns the delay until the following step, or null when finished.</summary>
    public long? GoOn()
    {
        if (_down is not null)
        {
            End();
            _goOnAt = cluster.Now + random.AnyScale(1_000, 10);
        }
        else if (_isPatient ? !AllCaughtUp() : cluster.Now < _goOnAt)
        {
            return LookMicros;
        }
        else if (_taken == cluster.Shape.Nodes)
        {
            cluster.Note("rolled_restarts", "the operator has restarted all nodes");
            return null;
        }
        else
        {
            Take(cluster.Nodes[(fault.Target.Index + _taken) % cluster.Shape.Nodes]);
        }

        return random.AnyScale(1_000, 9);
    }

    /// <summary>Starts the node that is currently down, if any.</summary>
    public void End()
    {
        _down?.Boot();
        _down = null;
    }

    private static SimFaultKind Step(ClusterShape shape, ulong detail)
    {
        var replaces = shape.Volatile || SimFaultKinds.Wipe.Suits(shape);
        return (detail >> 2) % 4 == 0 && replaces ? SimFaultKinds.Wipe
            : (detail >> 4) % 2 == 0 ? SimFaultKinds.Kill : SimFaultKinds.Stop;
    }

    private void Take(SimNode node)
    {
        if (!node.Alive || node.IsPaused || !IsMember(node))
        {
            _taken++;
            return;
        }

        if (!_isPatient && !cluster.MayForget(_step, node.Index))
        {
            cluster.Note("spared_memories");
            return;
        }

        _taken++;
        cluster.Note(
            _isPatient ? "patient_restarts" : "hasty_restarts", $"operator: {_step} of n{node.Index}");
        _down = node;
        if (_step == SimFaultKinds.Wipe)
        {
            node.Wipe();
        }
        else if (_step == SimFaultKinds.Kill)
        {
            node.Die(power: false);
        }
        else
        {
            node.Stop();
        }
    }

    private bool IsMember(SimNode node) => cluster.Checks.IsMember(node.Index);

    // Returns true if it is safe to restart the next node. A restart that erases a node's state is never safe in a
    // two-member cluster.
    private bool AllCaughtUp() =>
        cluster.Nodes.All(node => !IsMember(node) || node.SaysCaughtUp)
        && (cluster.Nodes.Count(IsMember) > 2 || !cluster.Forgets(_step));
}

/// <summary>Extracts the <c>caught_up</c> gauge from a node's status.</summary>
internal sealed class CaughtUpSink : IStatusSink
{
    /// <summary>True if the node reports that it has caught up.</summary>
    public bool IsCaughtUp { get; private set; }

    public void Gauge(string name, long value) => IsCaughtUp |= name == "caught_up" && value == 1;

    public void Counter(string name, long value)
    {
        // Only gauges are needed.
    }

    public void Text(string name, string value)
    {
        // Only gauges are needed.
    }
}
