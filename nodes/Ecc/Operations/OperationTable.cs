using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// The table of operations in progress. Slots are allocated once and reused, and replies are matched by operation ID.
/// Operations may complete while the table is being enumerated.
/// </summary>
internal sealed class OperationTable
{
    /// <summary>The maximum number of concurrent gets issued by all scans together.</summary>
    internal const int ScanGetSlots = 64;
    private const int IndexBits = 20;

    private readonly EccCode _code;
    private readonly EngineCounters _counters;
    private readonly OperationSlot?[] _slots;
    private readonly OperationSlot[] _active;
    private readonly Stack<int> _freeScanGets = new(ScanGetSlots);
    private ulong _sequence;

    internal OperationTable(EccCode code, int slots, EngineCounters counters)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(slots, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(slots, (1 << IndexBits) - ScanGetSlots);
        (_code, _counters) = (code, counters);
        _slots = new OperationSlot?[slots + ScanGetSlots];
        _active = new OperationSlot[_slots.Length];
        for (var i = ScanGetSlots - 1; i >= 0; i--)
        {
            _freeScanGets.Push(slots + i);
        }
    }

    internal int Count { get; private set; }

    /// <summary>The version that the last completed operation wrote or returned. Used to test invariant E5.</summary>
    internal EccVersion LastVersion { get; private set; }

    /// <summary>
    /// Starts operation IDs at a random point, so that they do not match replies meant for an earlier process.
    /// </summary>
    internal void BeginIds(ulong random) => _sequence = random >> (IndexBits + 1);

    /// <summary>Starts an operation in the slot at <c>index</c>, which must be free.</summary>
    internal OperationSlot Open(
        int index, OperationKind kind, ReadOnlyMemory<byte> key, long deadlineMicros, IOperationOwner owner)
    {
        var slot = _slots[index] ??= new OperationSlot(index, _code.Nodes, _code.DataElements);
        Renew(slot);
        slot.Owner = owner;
        slot.Kind = kind;
        slot.Key = key;
        slot.KeyHash = EccCode.HashOf(key.Span);
        slot.DeadlineMicros = deadlineMicros;
        slot.ActiveIndex = Count;
        _active[Count++] = slot;
        _counters.Operations++;
        return slot;
    }

    /// <summary>Assigns a new ID to the slot, so that replies to its earlier requests are ignored.</summary>
    internal void Renew(OperationSlot slot)
    {
        slot.Id = NextId() | (uint)slot.Index;
        Array.Clear(slot.Owed);
    }

    /// <summary>Returns an ID that no operation has.</summary>
    internal ulong NextId() => ++_sequence << IndexBits;

    /// <summary>Reserves a slot for a get issued by a scan. Returns false if all such slots are busy.</summary>
    internal bool TryRentScanGet(out int index) => _freeScanGets.TryPop(out index);

    internal void ReturnScanGet(int index) => _freeScanGets.Push(index);

    /// <summary>True while the slot holds an operation.</summary>
    internal bool IsBusy(int index) => _slots[index] is { ActiveIndex: >= 0 };

    /// <summary>Returns the operation with this ID, or null if it has completed.</summary>
    internal OperationSlot? Find(ulong id)
    {
        var index = (int)(id & ((1u << IndexBits) - 1));
        return index < _slots.Length && _slots[index] is { } slot && slot.Id == id ? slot : null;
    }

    /// <summary>
    /// Completes an operation. The caller must not touch the slot afterwards, because it may already have been reused.
    /// </summary>
    internal void Finish(OperationSlot slot, in ClientResult result)
    {
        var last = _active[--Count];
        _active[slot.ActiveIndex] = last;
        last.ActiveIndex = slot.ActiveIndex;
        slot.ActiveIndex = -1;
        slot.Id = 0;
        LastVersion = slot.IsWrite ? slot.Chosen : slot.Target;
        _counters.Rounds += slot.Rounds;
        if (slot.IsWrite && result.Outcome == Outcome.Ok)
        {
            _counters.WritesOfWidth[slot.Chosen.Width]++;
        }

        if (result.Degraded && !slot.IsWrite)
        {
            _counters.DegradedReads++;
        }

        // The owner may start a new operation in this slot from Completed, so clear the slot first. Keep the key and
        // version, which the owner reads.
        var key = slot.Key;
        var target = slot.Target;
        var sends = byte.CreateSaturating(slot.AnythingSent ? 1 + slot.Repeats : 0);
        slot.Reset();
        slot.Key = key;
        slot.Target = target;
        slot.Owner.Completed(slot, result with { Sends = sends });
    }

    public Visitor GetEnumerator() => new(this);

    /// <summary>
    /// Enumerates the active operations backwards, so that they can be removed during enumeration. Removal moves the
    /// last operation into the gap, and that operation is either new or already visited.
    /// </summary>
    internal struct Visitor(OperationTable table)
    {
        private int _place = table.Count;

        public readonly OperationSlot Current => table._active[_place];

        public bool MoveNext()
        {
            do
            {
                _place--;
            }
            while (_place >= table.Count);

            return _place >= 0;
        }
    }
}
