using Testbed.Operations;

namespace Testbed.Harness.Load;

/// <summary>
/// Decides which operations the engine starts during one phase. Only the thread that owns the engine may call its
/// methods, except <see cref="Stop"/>.
/// </summary>
internal abstract class LoadPhase(LoadEngine engine, int concurrency, long pauseMicros)
{
    private readonly Queue<LoadSlot> _resting = new(concurrency);
    private volatile bool _stopping;

    /// <summary>True if the phase will start no more operations.</summary>
    public abstract bool IsExhausted { get; }

    public bool IsStopping => _stopping;

    protected LoadEngine Engine { get; } = engine;

    /// <summary>The maximum number of operations that are outstanding or backing off.</summary>
    protected int Concurrency { get; } = concurrency;

    protected long PauseMicros { get; } = pauseMicros;

    /// <summary>The number of operations that have begun and not ended.</summary>
    public int Taken { get; private set; }

    protected bool AnyResting => _resting.Count > 0;

    /// <summary>The number of taken slots that are not backing off.</summary>
    protected int Outstanding => Taken - _resting.Count;

    /// <summary>Prevents further operations from starting. Thread-safe.</summary>
    public void Stop() => _stopping = true;

    /// <summary>Starts the operations that are due. Returns false if there were none.</summary>
    public abstract bool Dispatch();

    public abstract void Ended(LoadSlot slot, Outcome outcome);

    /// <summary>Returns true if <see cref="LoadOptions.Retries"/> applies to an operation at this time.</summary>
    public virtual bool AllowsRetry(long nowNanos) => false;

    /// <summary>Records that a slot was abandoned and will never be released.</summary>
    public void Gone() => Taken--;

    protected bool TryTake(out LoadSlot slot)
    {
        slot = null!;
        if (Taken >= Concurrency || !Engine.TryTake(out slot))
        {
            return false;
        }

        Taken++;
        slot.Attempts = 0;
        return true;
    }

    protected void Release(LoadSlot slot)
    {
        Taken--;
        Engine.Release(slot);
    }

    /// <summary>Starts a slot's backoff. All backoffs are equally long, so the queue stays sorted.</summary>
    protected void Rest(LoadSlot slot)
    {
        slot.ReadyNanos = slot.EndNanos + (PauseMicros * 1000);
        _resting.Enqueue(slot);
    }

    /// <summary>Takes a slot whose backoff has elapsed, or any waiting slot if the phase is stopping.</summary>
    protected bool TryWake(long nowNanos, out LoadSlot slot)
    {
        if (_resting.TryPeek(out slot!) && (_stopping || slot.ReadyNanos <= nowNanos))
        {
            _resting.Dequeue();
            return true;
        }

        return false;
    }
}
