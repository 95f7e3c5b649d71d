using Testbed.Checker;
using Testbed.Client;
using Testbed.Harness.Load;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Workloads;

/// <summary>Transactions on lists. Each read shows the order of all appends before it.</summary>
internal sealed class AppendWorkload(WorkloadSpec spec) : IWorkload
{
    public const string Defaults = "recordcount=10 readproportion=0.5 appendproportion=0.5";

    public static IReadOnlyList<OperationType> Types { get; } = [OperationType.Read, OperationType.Append];

    /// <summary>Nothing is loaded: a list comes to be with its first append.</summary>
    public WorkloadSpec Spec { get; } = spec with { InsertCount = 0 };

    public IOperationStream CreateStream(ulong seed) => new TransactionStream(spec, seed);

    public IOperationShape CreateShape(uint writer) => new Shape(spec.CreateKeyFormat());

    public HistoryCheck Check(History history) => HistoryCheck.Run(history);

    public Func<HistoryEvent, StreamingViolation?> CreateWatch(bool allowsMisses) =>
        throw new NotSupportedException("transactions are checked at the end of a run");

    private sealed class Shape(KeyFormat keys) : IOperationShape
    {
        public void Begin(LoadSlot slot)
        {
            var work = slot.Work;
            var isRead = work.Type == OperationType.Read;
            slot.Request(RequestKind.Transaction, isRead ? HistoryKind.Read : HistoryKind.Append);

            // The final read names a key alone.
            slot.Work = work with { Steps = work.Steps ?? [new ListStep(work.Key, keys.Text(work.Key))] };
            slot.Steps = slot.Work.Steps;
        }

        public void Inspect(LoadSlot slot)
        {
        }

        public bool TryContinue(LoadSlot slot) => false;
    }
}
