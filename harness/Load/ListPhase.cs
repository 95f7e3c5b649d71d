using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>Runs a fixed list of operations, and retries each until it succeeds or exhausts its attempts.</summary>
internal abstract class ListPhase(
    LoadEngine engine, IEnumerator<WorkloadOperation> list, int concurrency, long pauseMicros, int attempts)
    : LoadPhase(engine, concurrency, pauseMicros)
{
    private bool _empty;

    public override bool IsExhausted => (_empty || IsStopping) && !AnyResting;

    /// <summary>The number of operations that may be outstanding now.</summary>
    protected virtual int Limit => Concurrency;

    public override bool Dispatch()
    {
        var any = false;
        if (AnyResting)
        {
            while ((IsStopping || Outstanding < Limit) && TryWake(Engine.Clock.NowNanos, out var slot))
            {
                Again(slot);
                any = true;
            }
        }

        while (!_empty && !IsStopping && Outstanding < Limit && TryTake(out var slot))
        {
            Next(slot);
            any = true;
        }

        return any;
    }

    public override void Ended(LoadSlot slot, Outcome outcome)
    {
        if (!IsAnswer(outcome))
        {
            if (HasAttemptsLeft(slot) && !IsStopping)
            {
                Rest(slot);
                return;
            }

            Engine.Counters.Unfinished++;
        }

        if (Limit < Concurrency)
        {
            // Dispatch applies the limit, and serves the retries first.
            Release(slot);
            return;
        }

        Next(slot);
    }

    protected abstract bool IsAnswer(Outcome outcome);

    protected bool HasAttemptsLeft(LoadSlot slot) => slot.Attempts < attempts;

    /// <summary>Returns the time in which an operation uses up its attempts if each of them times out.</summary>
    protected long PatienceNanosOf(LoadSlot slot) => attempts * (slot.TimeoutMicros + PauseMicros) * 1000;

    private void Next(LoadSlot slot)
    {
        if (IsStopping || !list.MoveNext())
        {
            _empty |= !IsStopping;
            Release(slot);
            return;
        }

        slot.Attempts = 0;
        Begin(slot, list.Current);
    }

    private void Again(LoadSlot slot)
    {
        if (IsStopping)
        {
            Engine.Counters.Unfinished++;
            Release(slot);
            return;
        }

        Begin(slot, slot.Work);
    }

    private void Begin(LoadSlot slot, in WorkloadOperation operation)
    {
        slot.Attempts++;
        Engine.Counters.Offered++;
        var now = Engine.Clock.NowNanos;
        Engine.Begin(slot, operation, now, now);
    }
}
