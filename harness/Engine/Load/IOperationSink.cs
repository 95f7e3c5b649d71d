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

    /// <summary>An operation of the workload ended, or was shed.</summary>
    void Completed(in CompletedOperation op);

    /// <summary>
    /// A request for one key is about to be sent, or has ended. An invocation's time is never before that of an
    /// end reported earlier.
    /// </summary>
    void History(in HistoryEvent e);

    /// <summary>The generator has nothing more to report for now: pass on what was held back.</summary>
    void Flush()
    {
    }
}
