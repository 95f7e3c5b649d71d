namespace Testbed.Simulator;

/// <summary>Applies and heals the faults of a plan.</summary>
internal sealed class FaultActor
{
    private readonly SimCluster _cluster;
    private readonly List<ActingFault> _plan;

    public FaultActor(SimCluster cluster, List<SimFault> plan)
    {
        _cluster = cluster;
        _plan = [.. plan.Select((fault, place) => new ActingFault(this, cluster, fault, place))];
    }

    public IEnumerable<SimFault> Begun => _plan.Where(acting => acting.Begun).Select(acting => acting.Fault);

    /// <summary>Schedules the start of every fault.</summary>
    public void Plan()
    {
        for (var place = 0; place < _plan.Count; place++)
        {
            _cluster.Queue.Add(_plan[place].Fault.AtMicros, SimEventKind.FaultBegin, place);
        }
    }

    public void Begin(int place)
    {
        var acting = _plan[place];
        var kind = acting.Fault.Kind;
        if (_cluster.Healed || acting.Active)
        {
            return;
        }

        acting.Node = kind.Meets(acting);
        if (!_cluster.MayForget(kind, acting.Node))
        {
            _cluster.Note(
                "spared_memories", $"fault {acting.Fault} skipped: too few nodes would keep their state");
            return;
        }

        acting.Begun = true;
        _cluster.Note("fault_" + kind, $"fault {acting.Fault} hits n{acting.Node}");
        acting.Active = true;
        _cluster.Queue.Add(_cluster.Now + kind.Lasts(acting), SimEventKind.FaultEnd, place);
        kind.Act(acting);
    }

    public void End(int place)
    {
        var acting = _plan[place];
        if (!acting.Active)
        {
            return;
        }

        _cluster.Note("fault_ends", $"fault {acting.Fault.Number} ends");
        if (!acting.Fault.Kind.CanEnd(acting))
        {
            return;
        }

        acting.Active = false;
        acting.Fault.Kind.Undo(acting);
        if (acting.Fault.Kind.Returns(acting) is { } pause)
        {
            _cluster.Queue.Add(_cluster.Now + pause, SimEventKind.FaultBegin, place);
        }
    }

    /// <summary>Runs the callback that a fault scheduled with <c>CallAgain</c>.</summary>
    public void Again(int place) => _plan[place].Fault.Kind.Again(_plan[place]);

    /// <summary>Notifies active <c>LeaderHunt</c> faults that a leader was elected.</summary>
    public void Elected()
    {
        foreach (var acting in _plan)
        {
            if (acting.Active && acting.Fault.Kind == SimFaultKinds.LeaderHunt)
            {
                LeaderHunter.Elected(acting);
            }
        }
    }

    public void EndAll()
    {
        foreach (var acting in _plan)
        {
            if (acting.Active)
            {
                acting.Active = false;
                acting.Fault.Kind.Undo(acting);
            }
        }
    }
}
