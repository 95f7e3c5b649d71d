using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>The start of a fault, or the end of its healing.</summary>
internal readonly record struct FaultChange(long Nanos, bool IsHealed);

/// <summary>
/// Sorts the changes of faults by the times at which they happened. Their confirmations arrive in another order, since
/// the evidence of an injection can take seconds. Not thread-safe.
/// </summary>
internal sealed class FaultOrder
{
    /// <summary>
    /// An injection without evidence is assumed to be in effect after this time, because the recorder is about to
    /// assign its operations to a phase.
    /// </summary>
    public const long PatienceNanos = RunRecorder.HoldNanos - 2_000_000_000;

    // The starts of the unconfirmed injections by the fault's id: those that are awaited, and those assumed in effect.
    private readonly Dictionary<int, long> _awaited = [];
    private readonly Dictionary<int, long> _assumed = [];
    private readonly PriorityQueue<FaultChange, long> _changes = new();

    public bool IsInjecting => _awaited.Count + _assumed.Count > 0;

    /// <summary>The time up to which all changes are known.</summary>
    public long KnownUntilNanos => _awaited.Values.DefaultIfEmpty(long.MaxValue).Min();

    public void Injecting(int faultId, long nanos) => _awaited[faultId] = nanos;

    /// <summary>Adds a record whose state has changed.</summary>
    public void Add(FaultRecord record)
    {
        // The evidence may show that a fault took effect later than assumed. It then counts again from that time.
        _awaited.Remove(record.Fault.Id);
        var wasAssumed = _assumed.Remove(record.Fault.Id, out var start) && start == record.AppliedNanos;
        if (record is { State: FaultState.Applied, AppliedNanos: { } applied } && !wasAssumed)
        {
            _changes.Enqueue(new FaultChange(applied, IsHealed: false), applied);
        }

        if (record.HealedNanos is { } healed)
        {
            _changes.Enqueue(new FaultChange(healed, IsHealed: true), healed);
        }
    }

    /// <summary>Stops waiting for the evidence of the injections that began before a time.</summary>
    public void AssumeApplied(long beforeNanos)
    {
        foreach (var (id, start) in _awaited.Where(each => each.Value < beforeNanos).ToList())
        {
            _awaited.Remove(id);
            _assumed[id] = start;
            _changes.Enqueue(new FaultChange(start, IsHealed: false), start);
        }
    }

    /// <summary>Removes and returns the earliest change. Returns null if an unconfirmed fault may precede it.</summary>
    public FaultChange? Take() =>
        _changes.TryPeek(out _, out var nanos) && nanos <= KnownUntilNanos ? _changes.Dequeue() : null;
}
