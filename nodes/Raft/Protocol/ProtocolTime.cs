namespace Testbed.Raft;

/// <summary>The clock shared by all protocol components. It advances only on ticks.</summary>
internal sealed class ProtocolTime
{
    /// <summary>The monotonic time of the last tick, in microseconds.</summary>
    public long Now { get; private set; }

    public void MoveTo(long nowMicros) => Now = long.Max(Now, nowMicros);
}
