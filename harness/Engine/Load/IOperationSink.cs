using Testbed.Results;

namespace Testbed.Harness.Load;

/// <summary>
/// Where the load generator reports what happened. One call at a time (from changing threads, each call after
/// the one before it), so an implementation needs no locks. It must not block: the next operation waits for
/// it, and so may all sockets of the process.
/// </summary>
internal interface IOperationSink
{
    /// <summary>True while the load is to stand still, since too much of what it reported waits.</summary>
    bool IsFull => false;

    /// <summary>Takes what happened since the last call; the spans are used again afterwards.</summary>
    /// <param name="events">
    /// Requests that were sent, or have ended. An invocation's time is never before that of an earlier end.
    /// </param>
    /// <param name="operations">Operations of the workload that ended, or were shed.</param>
    void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations);
}
