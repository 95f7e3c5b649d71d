using Testbed.Operations;

namespace Testbed.Clients.Connections;

/// <summary>Counts the pooled connections that were in use at once, and the waits for one. Thread-safe.</summary>
internal sealed class ConnectionUse
{
    public const string Counter = "peak_connections";
    public const string WaitsCounter = ClientCounterNames.PoolWaits;

    private readonly Lock _lock = new();
    private int _current;
    private long _waits;

    public int Peak { get; private set; }

    /// <summary>The number of requests that waited because a pool was full while the store kept responding.</summary>
    public long Waits => Interlocked.Read(ref _waits);

    public void AddWait() => Interlocked.Increment(ref _waits);

    public void Enter()
    {
        lock (_lock)
        {
            _current++;
            Peak = Math.Max(Peak, _current);
        }
    }

    public void Leave()
    {
        lock (_lock)
        {
            _current--;
        }
    }
}
