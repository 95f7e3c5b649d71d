using Testbed.Checker;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>What a run does to a store, and how the store's answers are judged.</summary>
internal interface IWorkload
{
    /// <summary>Its properties: the records that are loaded first, names of keys, sizes of values.</summary>
    WorkloadSpec Spec { get; }

    /// <summary>The generator: one seed gives one stream, on any machine.</summary>
    IOperationStream CreateStream(ulong seed);

    IOperationShape CreateShape(uint writer);

    HistoryCheck Check(History history);

    /// <summary>
    /// For <c>--fail-fast</c>: takes the events of a history as it grows, and returns the first violation.
    /// </summary>
    Func<HistoryEvent, StreamingViolation?> CreateWatch(bool allowsMisses);
}

/// <summary>
/// Which requests an operation consists of: those of the stream, the inserts that load the records, and the
/// reads of all keys at the end. Called for every request, so it should not allocate.
/// </summary>
internal interface IOperationShape
{
    /// <summary>
    /// The engine's owner: fills in the first request of <see cref="LoadSlot.Work"/>. Its key is set.
    /// </summary>
    void Begin(LoadSlot slot);

    /// <summary>
    /// On the client's loop, beside other slots: looks at an answer that is ok, which is gone afterwards.
    /// </summary>
    void Inspect(LoadSlot slot);

    /// <summary>The engine's owner: fills in the next request; false when the operation is over.</summary>
    bool TryContinue(LoadSlot slot);
}
