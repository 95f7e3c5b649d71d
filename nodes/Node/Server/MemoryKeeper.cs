namespace Testbed.Node.Server;

/// <summary>Forces garbage collections to free memory that .NET would otherwise keep for many minutes.</summary>
internal sealed class MemoryKeeper : IDisposable
{
    private const int PeriodsPerFullCollection = 12;
    private const long SpikeBytes = 64 * 1024 * 1024;

    /// <summary>
    /// Collection is attempted 1, 2, 4, 8 and 16 periods after a spike, because connections may close late.
    /// </summary>
    private const int LastTry = 16;

    /// <summary>
    /// The check interval. Memory from a spike is normally returned to the OS within one or two periods.
    /// </summary>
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

    // Runs a full collection once a minute, much as Go does. Checkpoints and log entries kept for an unavailable member
    // survive the young generations, and would distort the memory metric that benchmarks compare. Spikes of unread
    // responses and partial frames leave far more garbage, so they trigger extra collections.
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
