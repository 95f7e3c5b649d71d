using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// Reads every key that was ever written, so that the history records the cluster's final state. There is no time limit
/// while reads succeed. If they fail, the phase times out, because retrying every key could take hours and would not
/// change the verdict.
/// </summary>
/// <remarks>
/// A server that cannot answer all concurrent reads within the timeout answers none in time, because it keeps working
/// on reads that the client has given up. So the concurrency is halved whenever a timeout passes without any answer,
/// and grows slowly while answers are quick.
/// </remarks>
internal sealed class FinalReadPhase(LoadEngine engine, int concurrency, long pauseMicros, int attempts)
    : ListPhase(engine, engine.Written.All().Select(Read).GetEnumerator(), concurrency, pauseMicros, attempts)
{
    private const long TimeoutNanos = 60_000_000_000;

    private readonly long _begunNanos = engine.Clock.NowNanos;
    private long _answeredNanos = engine.Clock.NowNanos;
    private long _answered;
    private long _halvedNanos = long.MinValue;
    private long _leastLatencyNanos = long.MaxValue;
    private double? _limit;

    /// <summary>The number of keys that could not be read, including those never attempted.</summary>
    public long Unanswered => Engine.Written.Count - _answered;

    protected override int Limit => (int)(_limit ?? Concurrency);

    public override void Ended(LoadSlot slot, Outcome outcome)
    {
        var halfTimeoutNanos = slot.TimeoutMicros * 1000 / 2;
        var latencyNanos = slot.EndNanos - slot.StartNanos;
        var isQuick = latencyNanos < halfTimeoutNanos;
        if (IsAnswer(outcome))
        {
            _answered++;
            _answeredNanos = slot.EndNanos;

            // A distant server's answers are never quick, but one that is as fast as the fastest was not queued.
            _leastLatencyNanos = Math.Min(_leastLatencyNanos, latencyNanos);
            if (_limit is { } limit && (isQuick || latencyNanos < 1.2 * _leastLatencyNanos))
            {
                _limit = Math.Min(Concurrency, limit + (1 / limit));
            }
        }
        else if (!isQuick && slot.StartNanos >= Math.Max(_answeredNanos, _halvedNanos) && HasAttemptsLeft(slot))
        {
            _limit = Math.Max(1, Limit / 2);
            _halvedNanos = slot.EndNanos;
        }

        // With fewer reads at once, the keys of a silent store would take much longer to exhaust their attempts.
        if (Limit < Concurrency && slot.EndNanos - _answeredNanos > PatienceNanosOf(slot))
        {
            Stop();
        }

        // Once a key has exhausted its attempts, successful reads no longer extend the deadline.
        if (slot.EndNanos - (Engine.Counters.Unfinished > 0 ? _begunNanos : _answeredNanos) > TimeoutNanos)
        {
            Stop();
        }

        base.Ended(slot, outcome);
    }

    protected override bool IsAnswer(Outcome outcome) => outcome is not (Outcome.Failed or Outcome.Aborted);

    private static WorkloadOperation Read(long key) => new(0, OperationType.Read, key, 0, 0, -1);
}
