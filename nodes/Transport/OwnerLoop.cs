namespace Testbed.Transport;

/// <summary>
/// One owner at a time for a state that many threads feed. A thread that brings input tries to become the
/// owner and then handles everything that waits, so that nothing is handed between threads on the way from
/// socket to socket. If it fails, the present owner handles its input. The loop's own thread ticks, and takes
/// over work that would hold up a borrowed thread.
/// </summary>
internal abstract class OwnerLoop : IThreadPoolWorkItem
{
    // A borrowed thread (a socket's reader) is given back after this many batches.
    private const int MaxBorrowedBatches = 8;

    private readonly object _sleep = new();
    private readonly Thread _thread;
    private readonly TimeProvider _time;
    private int _owned;
    private int _ownerThread;
    private int _isQueued;
    private bool _awake;
    private bool _stopping;

    // When the next tick is due, written by the owner; until when the own thread sleeps, written by it.
    private long _dueMicros;
    private long _sleepsUntilMicros;

    protected OwnerLoop(string name, TimeProvider time)
    {
        _thread = new Thread(Main) { IsBackground = true, Name = name };
        _time = time;
    }

    /// <summary>True on the thread that is the owner now.</summary>
    protected bool IsOwner => Volatile.Read(ref _ownerThread) == Environment.CurrentManagedThreadId;

    /// <summary>Starts the loop's own thread.</summary>
    protected void StartThread() => _thread.Start();

    /// <summary>True when input waits. Asked by any thread.</summary>
    protected abstract bool HasInput { get; }

    /// <summary>Handles a bounded part of the input. Called by the owner only.</summary>
    protected abstract void RunBatch();

    /// <summary>A batch has thrown. True: the loop goes on. False: it stays owned for good.</summary>
    protected abstract bool Survives(Exception fault);

    /// <summary>
    /// Handles the waiting input on this thread, unless another thread is already doing so.
    /// </summary>
    protected void RunHere() => Run(MaxBorrowedBatches, tick: false);

    /// <summary>
    /// The same, but after what the pool has to do already. That may bring more input, which then is handled
    /// in the same batch; with nothing left to do there is nothing to wait for.
    /// </summary>
    protected void RunAfterOthers()
    {
        if (ThreadPool.PendingWorkItemCount == 0)
        {
            RunHere();
        }
        else if (Interlocked.Exchange(ref _isQueued, 1) == 0)
        {
            // Behind all others: a worker begins with those of its own queue.
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        // A full fence before the look at the input: whoever brings some later queues the loop again.
        Interlocked.Exchange(ref _isQueued, 0);
        RunHere();
    }

    /// <summary>
    /// Says when the own thread is to run a batch though no input has come, in monotonic time. Called by the
    /// owner at the end of each batch.
    /// </summary>
    protected void TickAt(long dueMicros)
    {
        Interlocked.Exchange(ref _dueMicros, dueMicros);
        if (dueMicros < Volatile.Read(ref _sleepsUntilMicros) && Thread.CurrentThread != _thread)
        {
            Wake();
        }
    }

    /// <summary>Lets the own thread handle the input that waits.</summary>
    protected void Wake()
    {
        if (Volatile.Read(ref _awake))
        {
            return;
        }

        lock (_sleep)
        {
            _awake = true;
            Monitor.Pulse(_sleep);
        }
    }

    /// <summary>
    /// Ends the own thread and waits for it, unless called on it. Input brought later is not handled by it.
    /// </summary>
    protected void StopThread()
    {
        lock (_sleep)
        {
            _stopping = true;
            _awake = true;
            Monitor.Pulse(_sleep);
        }

        if (Thread.CurrentThread != _thread && _thread.IsAlive)
        {
            _thread.Join();
        }
    }

    /// <summary>Becomes the owner for good: the batch in progress ends, and no other begins.</summary>
    protected void TakeForGood()
    {
        var wait = new SpinWait();
        while (Interlocked.CompareExchange(ref _owned, 1, 0) != 0)
        {
            wait.SpinOnce();
        }
    }

    private void Main()
    {
        while (true)
        {
            lock (_sleep)
            {
                if (!_awake)
                {
                    Monitor.Wait(_sleep, SleepMillis());
                }

                _awake = false;
                if (_stopping)
                {
                    return;
                }
            }

            Run(int.MaxValue, tick: true);
        }
    }

    private int SleepMillis()
    {
        // An owner that finds an earlier time meanwhile wakes this thread, which may not have seen it.
        Interlocked.Exchange(ref _sleepsUntilMicros, long.MaxValue);
        var due = Volatile.Read(ref _dueMicros);
        Volatile.Write(ref _sleepsUntilMicros, due);
        var rest = Math.Clamp(due - LoopClock.MonotonicMicros(_time), 1, int.MaxValue);
        return (int)((rest + 999) / 1_000);
    }

    private void Run(int maxBatches, bool tick)
    {
        var batches = 0;
        while (tick || HasInput)
        {
            if (Interlocked.CompareExchange(ref _owned, 1, 0) != 0)
            {
                return;
            }

            Volatile.Write(ref _ownerThread, Environment.CurrentManagedThreadId);
            try
            {
                do
                {
                    RunBatch();
                }
                while (++batches < maxBatches && HasInput);
            }
            catch (Exception fault)
            {
                if (!Survives(fault))
                {
                    return;
                }
            }

            tick = false;
            Volatile.Write(ref _ownerThread, 0);

            // A full fence between giving up ownership and looking again, because input that arrived in
            // between found the loop owned.
            Interlocked.Exchange(ref _owned, 0);
            if (batches >= maxBatches)
            {
                if (HasInput)
                {
                    Wake();
                }

                return;
            }
        }
    }
}
