using Testbed.Checker;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>Defines the operations of a run and how their results are checked.</summary>
internal interface IWorkload
{
    /// <summary>The workload's properties, such as the initial records, the key names and the value sizes.</summary>
    WorkloadSpec Spec { get; }

    /// <summary>Creates the operation stream. A given seed produces the same stream on every machine.</summary>
    IOperationStream CreateStream(ulong seed);

    IOperationShape CreateShape(uint writer);

    HistoryCheck Check(History history);

    /// <summary>
    /// Creates the streaming check for <c>--fail-fast</c>, which consumes history events and returns the first
    /// violation.
    /// </summary>
    Func<HistoryEvent, StreamingViolation?> CreateWatch(bool allowsMisses);
}

/// <summary>
/// Turns an operation into one or more requests. It handles the workload's operations, the initial inserts and the
/// final reads. It is called for every request, so it should not allocate.
/// </summary>
internal interface IOperationShape
{
    /// <summary>
    /// Prepares the first request of <see cref="LoadSlot.Work"/>, whose key is already set. Called by the thread that
    /// owns the engine, and again for each retry, which must write other values than the earlier attempts.
    /// </summary>
    void Begin(LoadSlot slot);

    /// <summary>
    /// Inspects a successful response, whose buffer is valid only during this call. Called on the client's thread,
    /// possibly for several slots concurrently.
    /// </summary>
    void Inspect(LoadSlot slot);

    /// <summary>
    /// Prepares the next request, or returns false if the operation is complete. Called by the thread that owns the
    /// engine.
    /// </summary>
    bool TryContinue(LoadSlot slot);
}
