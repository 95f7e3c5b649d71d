using Testbed.Checker;
using Testbed.Client;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Load.Workloads;

/// <summary>A workload of reads, writes, compare-and-sets and deletes that contend for a few keys.</summary>
internal sealed class CasWorkload(WorkloadSpec spec) : YcsbWorkload(spec)
{
    public const string Defaults = "recordcount=10 valuesize=128 writeallfields=true readproportion=0.4 "
        + "updateproportion=0.2 compareandsetproportion=0.35 deleteproportion=0.05";

    public static IReadOnlyList<OperationType> Types { get; } =
        [OperationType.Read, OperationType.Update, OperationType.CompareAndSet, OperationType.Delete];

    public override IOperationShape CreateShape(uint writer) => new Shape(base.CreateShape(writer), Spec.InsertStart);

    /// <summary>
    /// Chooses the expected value of each compare-and-set. Most expect the value last sent for the key, so they succeed
    /// even at high concurrency. Some expect the previous value, so they either race with the latest write or must
    /// fail. None expects an absent key, because checking that together with deletes takes exponential time.
    /// </summary>
    private sealed class Shape(IOperationShape plain, long firstKey) : IOperationShape
    {
        private const int OutdatedEvery = 7;

        private readonly Dictionary<long, Values> _keys = [];

        public void Begin(LoadSlot slot)
        {
            plain.Begin(slot);
            if (slot.Kind != RequestKind.Put)
            {
                return;
            }

            var key = ValuesOf(slot);
            if (slot.Work.Type == OperationType.CompareAndSet)
            {
                var expected = IsOutdated(slot) ? key.Before : key.Sent;
                slot.Request(RequestKind.CompareAndSet, HistoryKind.Cas, slot.Identity);
                RecordValue.Fill(slot.Expect(expected.Identity, expected.Bytes), expected.Identity, slot.KeyHash);
            }

            if (!IsOutdated(slot))
            {
                _keys[slot.Work.Key] = key with { Sent = Value.Of(slot), Before = key.Sent };
            }
        }

        public void Inspect(LoadSlot slot) => plain.Inspect(slot);

        public bool TryContinue(LoadSlot slot)
        {
            if (slot.Kind is RequestKind.Put or RequestKind.CompareAndSet)
            {
                var (key, value) = (ValuesOf(slot), Value.Of(slot));
                _keys[slot.Work.Key] = slot.Outcome == Outcome.Ok
                    ? key with { Acknowledged = value, Sent = IsOutdated(slot) ? value : key.Sent }
                    : key with { Sent = key.Sent == value ? key.Acknowledged : key.Sent };
            }

            return plain.TryContinue(slot);
        }

        private static bool IsOutdated(LoadSlot slot) =>
            slot.Work.Type == OperationType.CompareAndSet && slot.Work.Sequence % OutdatedEvery == 0;

        /// <summary>
        /// Returns the values recently written to a key. A separate generator process does not observe the initial
        /// inserts, so the initial value is predicted from the key number.
        /// </summary>
        private Values ValuesOf(LoadSlot slot)
        {
            var loaded = new Value(RecordValue.Identity(1, slot.Work.Key - firstKey + 1), slot.Work.ValueBytes);
            return _keys.GetValueOrDefault(slot.Work.Key, new Values(loaded, loaded, loaded));
        }

        private readonly record struct Values(Value Sent, Value Before, Value Acknowledged);

        private readonly record struct Value(ulong Identity, int Bytes)
        {
            public static Value Of(LoadSlot slot) => new(slot.Identity, slot.Value.Length);
        }
    }
}
