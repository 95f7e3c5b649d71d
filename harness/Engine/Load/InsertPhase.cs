using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>A record as the store has acknowledged it.</summary>
internal sealed record LoadedRecord(byte[] Key, byte[] Value);

/// <summary>
/// Loads the records. An attempt that failed or is unknown is made again with a value of its own. The first record that
/// is given up ends the phase, since the run is void without it.
/// </summary>
internal sealed class InsertPhase(
    LoadEngine engine, IEnumerator<WorkloadOperation> inserts, int concurrency, long pauseMicros, int attempts)
    : ListPhase(engine, inserts, concurrency, pauseMicros, attempts)
{
    private long _loadedNanos = engine.Clock.NowNanos;

    /// <summary>The phase also ends once no record was loaded for so long; null: only attempts count.</summary>
    public long? PatienceNanos { get; init; }

    /// <summary>Gets a copy of each record; null: none is kept.</summary>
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
