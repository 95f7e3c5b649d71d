using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// Starts operations on a schedule, regardless of how long earlier ones take. A late operation is still sent, and its
/// latency is measured from its intended start. An operation that finds no free slot is shed immediately, so no backlog
/// builds up.
/// </summary>
internal sealed class OpenLoopPhase : LoadPhase
{
    /// <summary>The maximum number of operations started before completions are processed.</summary>
    private const int Burst = 64;

    private readonly StreamPart _stream;
    private readonly ArrivalSchedule _schedule;
    private readonly OperationBudget _budget;
    private readonly long _endNanos;
    private long _nextNanos;

    public OpenLoopPhase(
        LoadEngine engine, StreamPart stream, ArrivalSchedule schedule, int maxInFlight,
        long durationNanos, OperationBudget budget, long? startNanos = null)
        : base(engine, maxInFlight, pauseMicros: 0)
    {
        _stream = stream;
        _schedule = schedule;
        _budget = budget;
        StartNanos = startNanos ?? engine.Clock.NowNanos;
        _endNanos = StartNanos + durationNanos;
        Advance();
    }

    public long StartNanos { get; }

    /// <summary>The time at which the next operation is due. Safe to read from any thread.</summary>
    public long NextNanos => Volatile.Read(ref _nextNanos);

    public override bool IsExhausted => IsStopping || NextNanos >= _endNanos;

    public override bool Dispatch()
    {
        for (var i = 0; i < Burst; i++)
        {
            if (IsExhausted)
            {
                return i > 0;
            }

            var intended = _nextNanos;
            var now = Engine.Clock.NowNanos;
            if (now < intended)
            {
                // End the time slice only when nothing is due or in flight, so that switching to another run neither
                // delays an operation nor gives the store time to clear a backlog.
                if (Taken == 0 && Engine.Slices is { } slices && slices.IsTurnOver(now))
                {
                    slices.Turns.Pass(slices);
                }

                return i > 0;
            }

            if (Taken == Concurrency && Engine.HasFinished)
            {
                // A finished slot is waiting to be processed. Reclaim it before shedding anything.
                return true;
            }

            var operation = _stream.Next();
            Engine.Counters.Offered++;
            if (_budget.Spend(intended))
            {
                Volatile.Write(ref _nextNanos, long.MaxValue);
            }
            else
            {
                Advance();
            }

            if (TryTake(out var slot))
            {
                Engine.Begin(slot, operation, intended, now);
            }
            else
            {
                Engine.Shed(operation, intended, now);
            }
        }

        return true;
    }

    public override void Ended(LoadSlot slot, Outcome outcome) => Release(slot);

    public override bool AllowsRetry(long nowNanos) => !IsExhausted;

    /// <summary>
    /// Advances to this generator's next arrival. Arrivals of other generators are skipped, but count against the
    /// budget.
    /// </summary>
    private void Advance()
    {
        long next;
        do
        {
            next = StartNanos + _schedule.NextNanos();
        }
        while (next < _endNanos && _stream.PassOver() && !_budget.Spend(next));

        Volatile.Write(ref _nextNanos, _budget.IsSpent ? long.MaxValue : next);
    }
}
