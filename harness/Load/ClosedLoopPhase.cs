using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// Runs a closed loop of N clients, each with one outstanding operation. The end timestamp of one operation is also the
/// start timestamp of that client's next.
/// </summary>
internal sealed class ClosedLoopPhase(
    LoadEngine engine, StreamPart stream, int clients, long durationNanos, OperationBudget budget)
    : LoadPhase(engine, clients, pauseMicros: 1_000)
{
    /// <summary>
    /// A time slice lasts at least this many times as long as draining its in-flight operations takes. This limits the
    /// fraction of time in which clients are idle.
    /// </summary>
    private const int SlicePerDrain = 25;

    private readonly long _endNanos = engine.Clock.NowNanos + durationNanos;
    private bool _over = budget.IsSpent;

    // The time at which in-flight operations began to drain at the end of a time slice, or null if not draining.
    private long? _drainFromNanos;
    private long _shortestDrainNanos = long.MaxValue;
    private long _nextDrainNanos;

    public override bool IsExhausted => (_over || IsStopping) && !AnyResting;

    public override bool Dispatch()
    {
        if (Taken == Concurrency && !AnyResting)
        {
            return false;
        }

        var now = Engine.Clock.NowNanos;
        _over |= now >= _endNanos;
        var any = false;
        while (TryWake(_over ? long.MaxValue : now, out var slot))
        {
            Continue(slot, now);
            any = true;
        }

        if (_drainFromNanos is { } from)
        {
            PassTurnIfDrained(from, now);
            return any;
        }

        while (!_over && !IsStopping && _drainFromNanos is null && TryTake(out var slot))
        {
            Continue(slot, now);
            any = true;
        }

        return any;
    }

    public override void Ended(LoadSlot slot, Outcome outcome)
    {
        if (outcome == Outcome.Failed)
        {
            // Back off, because a request can fail immediately and the client would otherwise spin on failures.
            Rest(slot);
            return;
        }

        Continue(slot, slot.EndNanos);
    }

    public override bool AllowsRetry(long nowNanos)
    {
        // If all clients are retrying, nothing else notices the end.
        _over |= nowNanos >= _endNanos;
        return !_over && !IsStopping;
    }

    private void PassTurnIfDrained(long fromNanos, long nowNanos)
    {
        if (Taken > 0 || IsExhausted)
        {
            return;
        }

        _shortestDrainNanos = Math.Min(_shortestDrainNanos, nowNanos - fromNanos);
        _nextDrainNanos = nowNanos + (SlicePerDrain * _shortestDrainNanos);
        _drainFromNanos = null;
        Engine.Slices!.Turns.Pass(Engine.Slices);
    }

    private void Continue(LoadSlot slot, long nowNanos)
    {
        _over |= nowNanos >= _endNanos;
        if (Engine.Slices is { } slices && nowNanos >= _nextDrainNanos && slices.IsTurnOver(nowNanos))
        {
            _drainFromNanos ??= nowNanos;
        }

        if (_over || IsStopping || _drainFromNanos is not null)
        {
            Release(slot);
            return;
        }

        if (!stream.SkipToOwn())
        {
            _over = true;
            Release(slot);
            return;
        }

        _over = budget.Spend(nowNanos);
        Engine.Counters.Offered++;
        Engine.Begin(slot, stream.Next(), nowNanos, nowNanos);
    }
}
