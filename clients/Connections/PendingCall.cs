namespace Testbed.Clients.Connections;

/// <summary>What became of a request.</summary>
internal enum Delivery
{
    Answered,

    /// <summary>No connection could be made, so nothing was sent.</summary>
    Unreachable,

    /// <summary>The connection or the server did not take it, and it will never be carried out.</summary>
    Refused,

    /// <summary>No answer will come, but it may have been carried out.</summary>
    Broken,

    /// <summary>Its deadline has passed; it may still be carried out.</summary>
    Late,
}

/// <summary>A request that waits for its answer. Whoever awaits it goes on in the thread that read that.</summary>
/// <param name="deadline">In <see cref="Environment.TickCount64"/>.</param>
internal abstract class PendingCall(long deadline) : TaskCompletionSource<Delivery>
{
    public long Deadline => deadline;

    public static long After(long millis) => Environment.TickCount64 + millis;

    public static TimeSpan Until(long deadline) =>
        TimeSpan.FromMilliseconds(Math.Clamp(deadline - Environment.TickCount64, 0, int.MaxValue));
}
