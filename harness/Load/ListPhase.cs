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

    public override bool Dispatch()
    {
        var any = false;
        if (AnyResting)
        {
            while (TryWake(Engine.Clock.NowNanos, out var slot))
            {
                Again(slot);
                any = true;
            }
        }

        while (!_empty && !IsStopping && TryTake(out var slot))
        {
            Next(slot);
            any = true;
        }

        return any;
    }

    public override void Ended(LoadSlot slot, Outcome outcome)
    {
        if (IsAnswer(outcome))
        {
            Next(slot);
        }
        else if (HasAttemptsLeft(slot) && !IsStopping)
        {
            Rest(slot);
        }
        else
        {
            Engine.Counters.Unfinished++;
            Next(slot);
        }
    }

    protected abstract bool IsAnswer(Outcome outcome);

    protected bool HasAttemptsLeft(LoadSlot slot) => slot.Attempts < attempts;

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
