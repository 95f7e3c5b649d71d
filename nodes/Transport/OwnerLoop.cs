namespace Testbed.Transport;

/// <summary>
/// An event loop that processes input from many threads, one batch at a time, in the style of flat combining. A thread
/// that queues input tries to take ownership of the loop and then processes all pending input itself, which avoids a
/// thread handoff between receiving and sending. If another thread owns the loop, that thread processes the input. A
/// dedicated thread runs timer ticks, and takes over if a calling thread would be occupied for too long.
/// </summary>
internal abstract class OwnerLoop : IThreadPoolWorkItem
{
    // The maximum number of batches that a caller, such as a socket reader, runs before the dedicated thread takes
    // over.
    private const int MaxBorrowedBatches = 8;

    private readonly object _sleep = new();
    private readonly Thread _thread;
    private readonly TimeProvider _time;
    private int _owned;
    private int _ownerThread;
    private int _isQueued;
    private bool _awake;
    private bool _stopping;

    // _dueMicros is the time of the next tick, set by the thread that runs the loop. _sleepsUntilMicros is the time at
    // which the dedicated thread will wake, set by that thread.
    private long _dueMicros;
    private long _sleepsUntilMicros;

    protected OwnerLoop(string name, TimeProvider time)
    {
        _thread = new Thread(Main) { IsBackground = true, Name = name };
        _time = time;
    }

    /// <summary>True if the current thread is running the loop.</summary>
    protected bool IsOwner => Volatile.Read(ref _ownerThread) == Environment.CurrentManagedThreadId;

    /// <summary>Starts the loop's dedicated thread.</summary>
    protected void StartThread() => _thread.Start();

    /// <summary>True if input is pending. May be read from any thread.</summary>
    protected abstract bool HasInput { get; }

    /// <summary>Processes one bounded batch of input. Called only by the thread that owns the loop.</summary>
    protected abstract void RunBatch();

    /// <summary>
    /// Called when a batch throws. Returns true to continue, or false to stop the loop by never releasing ownership.
    /// </summary>
    protected abstract bool Survives(Exception fault);

    /// <summary>
    /// Handles the waiting input on this thread, unless another thread is already doing so.
    /// </summary>
    protected void RunHere() => Run(MaxBorrowedBatches, tick: false);

    /// <summary>
    /// Handles pending input after the thread pool's queued work, which may add more input to the same batch. Runs
    /// immediately if the pool has no queued work.
    /// </summary>
    protected void RunAfterOthers()
    {
        if (ThreadPool.PendingWorkItemCount == 0)
        {
            RunHere();
        }
        else if (Interlocked.Exchange(ref _isQueued, 1) == 0)
        {
            // Use the global queue to run last, since workers drain their local queues first.
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        // Clear the flag with a full fence before checking for input, so that later input queues the loop again.
        Interlocked.Exchange(ref _isQueued, 0);
        RunHere();
    }

    /// <summary>
    /// Schedules a batch on the dedicated thread at a monotonic time, even if no input arrives. Called by the owner at
    /// the end of each batch.
    /// </summary>
    protected void TickAt(long dueMicros)
    {
        Interlocked.Exchange(ref _dueMicros, dueMicros);
        if (dueMicros < Volatile.Read(ref _sleepsUntilMicros) && Thread.CurrentThread != _thread)
        {
            Wake();
        }
    }

    /// <summary>Wakes the dedicated thread to handle pending input.</summary>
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
    /// Stops the dedicated thread and joins it, unless called from that thread. It will not handle later input.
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

    /// <summary>
    /// Waits for the current batch to finish and takes ownership permanently, so that no further batch runs.
    /// </summary>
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
        // Publish an infinite wake-up time first, so that an owner that changes the due time concurrently wakes this
        // thread.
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

            // Release ownership with a full fence before checking for input again. A thread that has just queued input
            // may have found the loop owned, and relies on this check.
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
