using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>A record whose insert the store has acknowledged.</summary>
internal sealed record LoadedRecord(byte[] Key, byte[] Value);

/// <summary>
/// Loads the initial records. An insert with a failed or unknown outcome is retried with a new value. The phase stops
/// as soon as one record exhausts its attempts, because the run is void without it.
/// </summary>
internal sealed class InsertPhase(
    LoadEngine engine, IEnumerator<WorkloadOperation> inserts, int concurrency, long pauseMicros, int attempts)
    : ListPhase(engine, inserts, concurrency, pauseMicros, attempts)
{
    private long _loadedNanos = engine.Clock.NowNanos;

    /// <summary>Stops the phase if no insert succeeds for this long. If null, only the attempt limit applies.</summary>
    public long? PatienceNanos { get; init; }

    /// <summary>If not null, receives a copy of each loaded record.</summary>
    public List<LoadedRecord>? Loaded { get; init; }

    public override void Ended(LoadSlot slot, Outcome outcome)
    {
        if (IsAnswer(outcome))
        {
            _loadedNanos = slot.EndNanos;
            Loaded?.Add(new LoadedRecord(slot.Key.ToArray(), slot.Value.ToArray()));
        }
        else if (!HasAttemptsLeft(slot) || (slot.Attempts > 1 && slot.EndNanos - _loadedNanos >= PatienceNanos))
        {
            Stop();
        }

        base.Ended(slot, outcome);
    }

    protected override bool IsAnswer(Outcome outcome) => outcome == Outcome.Ok;
}
