namespace Testbed.Results;

/// <summary>One write beside the load, over a new or a kept connection.</summary>
/// <param name="Error">The reason why it failed, or null if it was acknowledged.</param>
public sealed record SideWrite(long SentNanos, long TookNanos, string? Error)
{
    public long Key { get; init; }

    /// <summary>The number of requests that reached a connection.</summary>
    public int Requests { get; init; }

    public long EndNanos => SentNanos + TookNanos;
}
