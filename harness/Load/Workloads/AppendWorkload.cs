using Testbed.Checker;
using Testbed.Client;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load.Workloads;

/// <summary>A workload of list-append transactions. Each read reveals the order of all earlier appends.</summary>
internal sealed class AppendWorkload(WorkloadSpec spec) : IWorkload
{
    public const string Defaults = "recordcount=10 readproportion=0.5 appendproportion=0.5";

    public static IReadOnlyList<OperationType> Types { get; } = [OperationType.Read, OperationType.Append];

    /// <summary>The workload's properties. No records are loaded, because the first append creates a list.</summary>
    public WorkloadSpec Spec { get; } = spec with { InsertCount = 0 };

    public IOperationStream CreateStream(ulong seed) => new TransactionStream(spec, seed);

    public IOperationShape CreateShape(uint writer) => new Shape(spec.CreateKeyFormat());

    public HistoryCheck Check(History history) => HistoryCheck.Run(history);

    public Func<HistoryEvent, StreamingViolation?> CreateWatch(bool allowsMisses) =>
        throw new NotSupportedException("transactions are checked at the end of a run");

    private sealed class Shape(KeyFormat keys) : IOperationShape
    {
        /// <summary>
        /// Added to the values at each retry. It exceeds the stream's values, and keeps the sums exact in JavaScript.
        /// </summary>
        private const long RetryOffset = 1_000_000_000_000;

        public void Begin(LoadSlot slot)
        {
            var work = slot.Work;
            if (slot.Retries > 0 && work.Steps is { } steps)
            {
                work = work with
                {
                    Steps = [.. steps.Select(step => step with { Appended = step.Appended + RetryOffset })],
                };
            }

            var isRead = work.Type == OperationType.Read;
            slot.Request(RequestKind.Transaction, isRead ? HistoryKind.Read : HistoryKind.Append);

            // An operation of the final read has only a key, so wrap it in a single read step.
            slot.Work = work with { Steps = work.Steps ?? [new ListStep(work.Key, keys.Text(work.Key))] };
            slot.Steps = slot.Work.Steps;
        }

        public void Inspect(LoadSlot slot)
        {
        }

        public bool TryContinue(LoadSlot slot) => false;
    }
}
