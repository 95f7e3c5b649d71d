namespace Testbed.Node.Server;

/// <summary>Collects garbage that .NET would leave where it is for many minutes.</summary>
internal sealed class MemoryKeeper : IDisposable
{
    private const int PeriodsPerFullCollection = 12;
    private const long SpikeBytes = 64 * 1024 * 1024;

    /// <summary>Tries are 1, 2, 4, 8 and 16 periods after a spike: connections may end late.</summary>
    private const int LastTry = 16;

    /// <summary>Memory that a spike has left goes back to the system after one or two.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    private readonly NodeRuntime _node;
    private readonly ITimer _timer;
    private int _periods;
    private int _periodsSinceSpike = LastTry + 1;
    private long _normalBytes;

    public MemoryKeeper(NodeRuntime node)
    {
        _node = node;
        _timer = node.Time.CreateTimer(_ => Look(), null, Period, Period);
    }

    public void Dispose() => _timer.Dispose();

    // A log kept for a member that was away, and checkpoints, outlive the young generations, and a node's
    // memory is a metric that is compared: all is collected once a minute. Go does the same. What unread
    // answers and unfinished frames leave is much more, so memory is also given back once they are gone.
    private void Look()
    {
        var spike = _node.Answers.TakePeak() + _node.ClientFrames.TakeSpike() + _node.PeerFrames.TakeSpike();
        _periodsSinceSpike = spike >= SpikeBytes ? 0 : Math.Min(_periodsSinceSpike, LastTry) + 1;
        if (_periodsSinceSpike is 1 or 2 or 4 or 8 or LastTry
            && Environment.WorkingSet > _normalBytes + SpikeBytes)
        {
            _node.Sockets.GiveBack();
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
        else if (++_periods % PeriodsPerFullCollection == 0)
        {
            _node.Sockets.GiveBack();
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: true, compacting: false);
        }

        if (_periodsSinceSpike > LastTry)
        {
            _normalBytes = Environment.WorkingSet;
        }
    }
}
