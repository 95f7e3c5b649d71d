using Testbed.Checker;
using Testbed.Client;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load.Workloads;

/// <summary>YCSB's core workload. Every write has a unique value, so each key can be checked as a register.</summary>
internal class YcsbWorkload(WorkloadSpec spec) : IWorkload
{
    public WorkloadSpec Spec => spec;

    /// <summary>Adds the order of the keys, which follows from their names, to a history with scans.</summary>
    public static History WithKeyOrders(History history)
    {
        if (history.Scans is not { Setup: var setup } scans)
        {
            return history;
        }

        var inserts = history.DataSet is { } shared ? new OwnInserts(shared.Records, shared.Writer) : null;
        var orders = KeyOrders.Of(setup.OrderedKeys, setup.ZeroPadding, inserts);
        var maxKey = setup.OrderedKeys ? long.MaxValue : Fnv.MaxInvertible;
        return history with { Scans = scans with { Orders = orders, MaxKey = maxKey } };
    }

    public IOperationStream CreateStream(ulong seed) => new OperationStream(spec, seed);

    public virtual IOperationShape CreateShape(uint writer) =>
        new Shape(spec.CreateKeyFormat(), spec.FieldCount, writer, spec.DataSetWriter);

    public HistoryCheck Check(History history) => HistoryCheck.Run(WithKeyOrders(history));

    public Func<HistoryEvent, StreamingViolation?> CreateWatch(bool allowsMisses)
    {
        var checker = new StreamingChecker { AllowsMisses = allowsMisses };
        return e =>
        {
            if (e.Kind == HistoryKind.Scan)
            {
                // Scans are checked only at the end of the run.
                return null;
            }

            if (e.Type != HistoryEventType.Invoke)
            {
                return checker.Complete(e.Process, e.Value, e.Outcome, e.TimeNanos) ? null : checker.First;
            }

            checker.Invoke(e.Process, e.Kind, e.Key, e.Value, e.Expected, e.TimeNanos);
            return null;
        };
    }

    /// <summary>
    /// Maps YCSB operations to requests. A read-modify-write, a single-field update and a cache fill each consist of a
    /// get followed by a put.
    /// </summary>
    private sealed class Shape(KeyFormat keys, int fieldCount, uint writer, uint? dataSetWriter) : IOperationShape
    {
        private ulong _lastIdentity = RecordValue.BaseIdentity(writer, dataSetWriter);

        public void Begin(LoadSlot slot)
        {
            switch (slot.Work.Type)
            {
                case OperationType.Read or OperationType.ReadModifyWrite:
                case OperationType.Update when slot.Work.IsPartial:
                    slot.Request(RequestKind.Get, HistoryKind.Read);
                    break;
                case OperationType.Scan:
                    slot.Request(RequestKind.Scan, HistoryKind.Scan);
                    slot.ScanLimit = slot.Work.ScanLength;
                    slot.Scanned = null;
                    break;
                case OperationType.Delete:
                    slot.Request(RequestKind.Delete, HistoryKind.Delete);
                    break;
                default:
                    Put(slot, isPartial: false);
                    break;
            }
        }

        public void Inspect(LoadSlot slot)
        {
            if (slot.Kind == RequestKind.Get)
            {
                slot.Check = RecordValue.Check(slot.Result.Span, slot.KeyHash, out slot.Identity);
                if (slot.Check == RecordCheck.OtherKey && dataSetWriter is { } own
                    && ValueIdentity.Writer(slot.Identity) != own)
                {
                    // The history has only the value's ID, which the checker would accept as another run's write.
                    slot.Check = RecordCheck.Corrupt;
                }

                if (slot.Work.IsPartial && slot.Check == RecordCheck.Whole)
                {
                    slot.Result.CopyTo(slot.ValueBuffer(slot.Result.Length));
                }
            }
            else if (slot is { Kind: RequestKind.Scan, Entries: { } entries })
            {
                InspectScan(slot, entries);
            }
        }

        public bool TryContinue(LoadSlot slot)
        {
            // If the record is missing, a read-modify-write stops, but an update writes a complete new record.
            var goesOn = slot.Kind == RequestKind.Get && slot.Outcome switch
            {
                Outcome.Ok => slot.Work.Type != OperationType.Read && slot.Check == RecordCheck.Whole,
                Outcome.NotFound => slot.Work.Type == OperationType.Update || slot.Work.FillsMiss,
                _ => false,
            };
            if (goesOn)
            {
                Put(slot, slot.Work.IsPartial && slot.Outcome == Outcome.Ok);
            }

            return goesOn;
        }

        private void Put(LoadSlot slot, bool isPartial)
        {
            slot.Request(RequestKind.Put, HistoryKind.Write, ++_lastIdentity);
            var value = slot.ValueBuffer(isPartial ? slot.Result.Length : slot.Work.ValueBytes);
            if (isPartial)
            {
                // The record that was read is already in the slot's buffer.
                RecordValue.Merge(value.Span, slot.Work.Field, fieldCount, slot.Identity, slot.KeyHash);
            }
            else
            {
                RecordValue.Fill(value.Span, slot.Identity, slot.KeyHash);
            }

            slot.Value = value;
        }

        private void InspectScan(LoadSlot slot, IReadOnlyList<KvEntry> entries)
        {
            var records = new ScanRecord[entries.Count];
            for (var i = 0; i < entries.Count; i++)
            {
                // A scan can reach keys that this run did not write. Their values may have any format.
                var name = entries[i].Key.Span;
                if (!keys.IsOwn(name))
                {
                    records[i] = ScanRecord.OtherPrefix;
                    continue;
                }

                slot.Check = RecordValue.Check(entries[i].Value.Span, RecordValue.HashKey(name), out var identity);
                if (slot.Check != RecordCheck.Whole)
                {
                    return;
                }

                records[i] = keys.NumberOf(name) is { } key ? new ScanRecord(key, identity) : ScanRecord.Foreign;
            }

            slot.Scanned = new ScanResult(slot.Work.ScanLength, records);
        }
    }
}
