using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// Reads every key that was ever written, so that the history says what the cluster holds in the end. That
/// takes as long as it takes while all keys answer. Where they do not, it ends after a while: asking each of
/// them again and again would take hours, and not change the verdict.
/// </summary>
internal sealed class FinalReadPhase(LoadEngine engine, int concurrency, long pauseMicros, int attempts)
    : ListPhase(engine, engine.Written.All().Select(Read).GetEnumerator(), concurrency, pauseMicros, attempts)
{
    private const long TimeoutNanos = 60_000_000_000;

    private readonly long _begunNanos = engine.Clock.NowNanos;
    private long _answeredNanos = engine.Clock.NowNanos;
    private long _answered;

    /// <summary>Keys without an answer, those that were never asked for included.</summary>
    public long Unanswered => Engine.Written.Count - _answered;

    public override void Ended(LoadSlot slot, Outcome outcome)
    {
        if (IsAnswer(outcome))
        {
            (_answered, _answeredNanos) = (_answered + 1, slot.EndNanos);
        }

        // Once a key was given up, further answers buy no more time.
        if (slot.EndNanos - (Engine.Counters.Unfinished > 0 ? _begunNanos : _answeredNanos) > TimeoutNanos)
        {
            Stop();
        }

        base.Ended(slot, outcome);
    }

    protected override bool IsAnswer(Outcome outcome) => outcome is not (Outcome.Failed or Outcome.Aborted);

    private static WorkloadOperation Read(long key) => new(0, OperationType.Read, key, 0, 0, -1);
}
