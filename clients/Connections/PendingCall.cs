namespace Testbed.Clients.Connections;

/// <summary>The transport-level result of a request.</summary>
internal enum Delivery
{
    Answered,

    /// <summary>No connection could be made, so nothing was sent.</summary>
    Unreachable,

    /// <summary>The connection or the server rejected the request, so it will never be executed.</summary>
    Refused,

    /// <summary>No response will arrive, but the request may have been executed.</summary>
    Broken,

    /// <summary>The request timed out, but it may still be executed.</summary>
    Late,
}

/// <summary>A request that is waiting for its response.</summary>
/// <param name="deadline">The deadline as a value of <see cref="CoarseTime.NowMillis"/>.</param>
/// <param name="isLoad">
/// True if the request carries an operation of the load. Only then does its continuation run on the socket event
/// thread, where it must not block. Logins, probes and queries continue on the thread pool, because their callers may
/// wait for other I/O, which that thread would have to complete.
/// </param>
internal abstract class PendingCall(long deadline, bool isLoad) : TaskCompletionSource<Delivery>(
    isLoad ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously)
{
    public long Deadline => deadline;
}
