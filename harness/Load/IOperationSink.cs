using Testbed.Results;

namespace Testbed.Harness.Load;

/// <summary>
/// Receives the load generator's results. Calls come from different threads but never overlap, so an implementation
/// needs no locks. It must not block, because that delays the next operation and possibly all sockets of the process.
/// </summary>
internal interface IOperationSink
{
    /// <summary>True while the sink's backlog is so large that the load must pause.</summary>
    bool IsFull => false;

    /// <summary>Accepts the results since the last call. The spans are reused after this returns.</summary>
    /// <param name="events">The invocations and completions of requests. An invocation's timestamp is never earlier
    /// than that of a preceding completion.</param>
    /// <param name="operations">The workload operations that completed or were shed.</param>
    void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations);
}
