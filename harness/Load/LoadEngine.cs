using System.Runtime.ExceptionServices;
using Testbed.Checker;
using Testbed.Client;
using Testbed.Harness.Machine.Timing;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// Sends operations and processes their completions. The engine has no threads of its own: a client's thread calls
/// <see cref="Pump"/> after a completion, and the pacer calls it when an arrival is due. One caller at a time becomes
/// the owner and does all pending work, while other callers enqueue their completions and return. As a result, all
/// state except the list of finished slots has a single writer, no caller blocks, and a client that completes inline
/// causes no recursion.
/// </summary>
internal sealed class LoadEngine
{
    private readonly IKvClient _client;
    private readonly IOperationSink _sink;
    private readonly OperationReporter _reporter;
    private readonly LoadOptions _options;
    private readonly KeyTable _keys;
    private readonly int _maxKeyBytes;
    private readonly LoadSlot[] _slots;
    private readonly Stack<LoadSlot> _free;

    // Sessions are used in FIFO order, so that every session and node gets work even at a low rate.
    private readonly Queue<LoadSlot> _idleSessions = new();

    // The operations that wait for a retry. All backoffs are equally long, so the queue stays sorted.
    private readonly Queue<LoadSlot> _backingOff = new();
    private long _nextRetryNanos = long.MaxValue;
    private LoadSlot? _finished;
    private LoadPhase? _phase;
    private ExceptionDispatchInfo? _failure;
    private volatile bool _abandon;
    private int _owner;
    private int _inFlight;
    private int _nextProcess;
    private int _nextConnection;
    private long _latestEndNanos = long.MinValue;

    public LoadEngine(
        IKvClient client, IWorkload workload, LoadOptions options, IOperationSink sink, RunClock clock,
        int slots)
    {
        _client = client;
        _sink = sink;
        _reporter = new OperationReporter(sink, options.RecordsNodes);
        _options = options;
        Clock = clock;
        Slices = clock as SliceClock;
        Shape = workload.CreateShape(options.Writer);
        var keys = workload.Spec.CreateKeyFormat();
        _keys = new KeyTable(keys, workload.Spec.RecordCount);
        _maxKeyBytes = keys.MaxKeyBytes;
        _slots = [.. Enumerable.Range(0, slots).Select(CreateSlot)];
        _free = new Stack<LoadSlot>(slots);
        for (var i = slots - 1; i >= 0; i--)
        {
            Release(_slots[i]);
        }
    }

    public RunClock Clock { get; }

    /// <summary>The time-sliced clock if this load is interleaved with other loads. Otherwise null.</summary>
    public SliceClock? Slices { get; }

    public IOperationShape Shape { get; }

    public LoadReport Counters => _reporter.Counters;

    public WrittenKeys Written { get; } = new();

    public int InFlight => Volatile.Read(ref _inFlight);

    /// <summary>The time at which the next retry is due. Safe to read from any thread.</summary>
    public long NextRetryNanos => Volatile.Read(ref _nextRetryNanos);

    /// <summary>True if completions are waiting to be processed.</summary>
    public bool HasFinished => Volatile.Read(ref _finished) is not null;

    /// <summary>Starts a phase. The previous phase must have finished.</summary>
    public void Start(LoadPhase phase)
    {
        _reporter.Counters = new LoadReport { StartNanos = Clock.NowNanos };
        _abandon = false;
        Volatile.Write(ref _phase, phase);
    }

    /// <summary>
    /// Does all pending work, unless another thread owns the engine and will do it. While the sink is full, the work is
    /// left for a later call.
    /// </summary>
    public void Pump() => RunIfFree(isCompletion: false);

    /// <summary>Enqueues a slot whose request has completed. Thread-safe.</summary>
    public void Finished(LoadSlot slot)
    {
        var head = Volatile.Read(ref _finished);
        while (true)
        {
            slot.NextFinished = head;
            var seen = Interlocked.CompareExchange(ref _finished, slot, head);
            if (ReferenceEquals(seen, head))
            {
                break;
            }

            head = seen;
        }

        RunIfFree(isCompletion: true);
    }

    /// <summary>Abandons all operations in flight. Their outcome is recorded as unknown.</summary>
    public void Abandon()
    {
        _abandon = true;
        Pump();
    }

    /// <summary>
    /// Returns true once the phase has nothing left to start and nothing in flight. Its counters are then safe to read.
    /// </summary>
    public bool IsQuiet()
    {
        if (Interlocked.CompareExchange(ref _owner, 1, 0) != 0)
        {
            return false;
        }

        var exhausted = _failure is not null || _phase is not { } phase
            || (phase.IsExhausted && _backingOff.Count == 0);
        var quiet = exhausted && _inFlight == 0 && _finished is null;
        if (quiet)
        {
            Counters.EndNanos = Math.Max(Counters.EndNanos, Counters.StartNanos);
            _phase = null;
        }

        Interlocked.Exchange(ref _owner, 0);
        return quiet;
    }

    /// <summary>Rethrows the first exception from the sink or the client, if there was one.</summary>
    public void ThrowIfFailed() => _failure?.Throw();

    /// <summary>Takes a free slot, or returns false if there is none. Only the owning thread may call this.</summary>
    public bool TryTake(out LoadSlot slot) => _idleSessions.TryDequeue(out slot!) || _free.TryPop(out slot!);

    /// <summary>Returns a slot to the pool. Only the owning thread may call this.</summary>
    public void Release(LoadSlot slot)
    {
        if (_options.PinnedNodes > 0 && slot.Number < _options.Clients)
        {
            _idleSessions.Enqueue(slot);
        }
        else
        {
            _free.Push(slot);
        }
    }

    /// <summary>
    /// Records an operation that was not sent because too many are in flight. Only the owning thread may call this.
    /// </summary>
    public void Shed(in WorkloadOperation operation, long intendedNanos, long nowNanos) =>
        _reporter.Shed(operation, intendedNanos, nowNanos);

    /// <summary>Sends an operation's first request. Only the owning thread may call this.</summary>
    public void Begin(LoadSlot slot, in WorkloadOperation operation, long intendedNanos, long startNanos)
    {
        slot.Work = operation;
        slot.IntendedNanos = intendedNanos;
        slot.StartNanos = startNanos;
        slot.FirstDegraded = false;
        slot.EarlierQueuedNanos = 0;
        slot.Retries = 0;
        slot.MayHaveWritten = false;
        slot.HasStoreFailed = false;
        slot.WasEverShed = false;
        slot.Sent = default;
        slot.Connection = _nextConnection;
        _nextConnection = (_nextConnection + 1) % _options.Connections;

        // Pin sessions to nodes round-robin within each generator. Generators use disjoint keys, so each generator
        // needs sessions on every node.
        var isWorkload = _phase is not ListPhase;
        (slot.Session, slot.PinnedNode) = !isWorkload || _options.PinnedNodes == 0 ? default((int?, int?))
            : ((slot.Number * _options.Parts) + _options.Part, (slot.Number + _options.Part) % _options.PinnedNodes);
        slot.IsWorkload = isWorkload;
        slot.ReadsReplica = isWorkload && _options.ReadsReplicas;
        slot.Key = _keys.Name(operation.Key, slot.KeyBuffer, out slot.KeyHash);
        Counters.Attempted++;
        Shape.Begin(slot);
        Send(slot, startNanos, beginsAttempt: true);
    }

    private LoadSlot CreateSlot(int number)
    {
        int[] processes = [.. Enumerable.Range(_nextProcess, _options.Connections)];
        _nextProcess += processes.Length;
        return new LoadSlot(this, number, processes, _maxKeyBytes);
    }

    private void Send(LoadSlot slot, long nowNanos, bool beginsAttempt)
    {
        // A follow-up request nominally starts when its predecessor ended. But in the history, an invocation must not
        // predate an already recorded completion. The later time is valid because the request is sent after it.
        slot.RequestNanos = Math.Max(nowNanos, _latestEndNanos);
        slot.TimeoutMicros = _options.TimeoutMicros;
        slot.QueuedNanos = 0;
        slot.EndedInQueue = false;
        slot.WasShed = false;
        slot.BeginsAttempt = beginsAttempt;
        slot.IsAlone = slot.IsWorkload && _phase is { Taken: 1 };

        // A client that does not count is taken to send each request once.
        slot.Sends = 1;
        if (slot.RecordedAs is not (HistoryKind.Read or HistoryKind.Scan))
        {
            Written.Mark(slot.Work);
        }

        _reporter.Sending(slot);
        slot.InFlight = true;
        Volatile.Write(ref _inFlight, _inFlight + 1);
        _client.Submit(slot);
    }

    private void RunIfFree(bool isCompletion)
    {
        while (Volatile.Read(ref _owner) == 0 && Interlocked.CompareExchange(ref _owner, 1, 0) == 0)
        {
            RunOwned(isCompletion);
            Interlocked.Exchange(ref _owner, 0);

            // Check again after releasing ownership. A thread that enqueued a slot just before the release saw an owner
            // and returned without processing it.
            if (Volatile.Read(ref _finished) is null || _sink.IsFull)
            {
                return;
            }
        }
    }

    private void RunOwned(bool isCompletion)
    {
        var busy = true;
        while (busy && !_sink.IsFull)
        {
            busy = TakeFinished();
            if (_abandon)
            {
                AbandonAll();
            }

            try
            {
                if (_failure is null && Slices is not { IsStopped: true } && _phase is { } phase)
                {
                    busy |= _backingOff.Count > 0 && Retry(phase);
                    busy |= phase.Dispatch();
                }

                // A closed loop is also pumped every few milliseconds, so its completions can wait for a batch.
                if (!isCompletion || _inFlight == 0 || _phase is not ClosedLoopPhase)
                {
                    _reporter.Flush();
                }
            }
            catch (Exception exception)
            {
                Fail(exception);
            }
        }
    }

    // An exception on a client's thread would crash the process, so the phase's task rethrows it instead. Operations in
    // flight are still awaited, but no longer reported.
    private void Fail(Exception exception)
    {
        _failure ??= ExceptionDispatchInfo.Capture(exception);
        _phase?.Stop();
    }

    private bool TakeFinished()
    {
        if (Volatile.Read(ref _finished) is null)
        {
            return false;
        }

        // Reverse the LIFO list, so that the history and the next operations follow completion order.
        LoadSlot? inOrder = null;
        for (var slot = Interlocked.Exchange(ref _finished, null); slot is not null;)
        {
            var next = slot.NextFinished;
            slot.NextFinished = inOrder;
            inOrder = slot;
            slot = next;
        }

        while (inOrder is { } slot)
        {
            inOrder = slot.NextFinished;
            slot.NextFinished = null;
            if (slot.Abandoned)
            {
                continue;
            }

            slot.InFlight = false;
            Volatile.Write(ref _inFlight, _inFlight - 1);
            try
            {
                Ended(slot);
            }
            catch (Exception exception)
            {
                Fail(exception);
            }
        }

        return true;
    }

    private void Ended(LoadSlot slot)
    {
        if (_failure is not null)
        {
            return;
        }

        _latestEndNanos = Math.Max(_latestEndNanos, slot.EndNanos);
        slot.Sent = slot.Sent.Add(slot.Sends, slot.BeginsAttempt);
        slot.WasEverShed |= slot.WasShed;
        if (_reporter.Answered(slot))
        {
            slot.Process = _nextProcess++;
        }

        if (Shape.TryContinue(slot))
        {
            slot.FirstDegraded |= slot.Degraded;
            slot.EarlierQueuedNanos += slot.QueuedNanos;
            Send(slot, slot.EndNanos, beginsAttempt: false);
            return;
        }

        if (slot.Retries < _options.Retries && OperationReporter.HasFailed(slot) && _phase!.AllowsRetry(slot.EndNanos))
        {
            slot.ReadyNanos = slot.EndNanos + _options.BackoffNanos;
            _backingOff.Enqueue(slot);
            return;
        }

        Complete(slot);
    }

    /// <summary>
    /// Sends the operations whose backoff is over. After the end of the load, completes them with their last outcome
    /// instead. Returns false if there were none.
    /// </summary>
    private bool Retry(LoadPhase phase)
    {
        var now = Clock.NowNanos;
        var waiting = _backingOff.Count;
        var isAllowed = phase.AllowsRetry(now);
        while (_backingOff.TryPeek(out var slot) && (slot.ReadyNanos <= now || !isAllowed))
        {
            _backingOff.Dequeue();
            if (!isAllowed)
            {
                Complete(slot);
                continue;
            }

            slot.Retries++;
            slot.MayHaveWritten |= OperationReporter.OutcomeOf(slot) == Outcome.Unknown;
            slot.HasStoreFailed |= !slot.WasHeldBack;

            // If only the client has held the operation back so far, the backoff is not the store's time either.
            slot.EarlierQueuedNanos += slot.HasStoreFailed ? slot.QueuedNanos : now - slot.RequestNanos;

            // Each attempt writes new values. The earlier one may still take effect, and the checker must be able to
            // distinguish the two.
            Shape.Begin(slot);
            Send(slot, now, beginsAttempt: true);
        }

        Volatile.Write(ref _nextRetryNanos, _backingOff.TryPeek(out var next) ? next.ReadyNanos : long.MaxValue);
        return _backingOff.Count < waiting;
    }

    private void Complete(LoadSlot slot)
    {
        var outcome = _reporter.Ended(slot);
        if (Slices is { } slices && !outcome.IsAnswer())
        {
            // Extend this run's time slice during an outage. Its clock stops between time slices, which would make the
            // outage look shorter than it was.
            slices.ExtendTurn(slot.EndNanos + SliceTurns.MeanSliceNanos);
        }

        _phase!.Ended(slot, outcome);
    }

    private void AbandonAll()
    {
        for (var i = 0; i < _slots.Length; i++)
        {
            var slot = _slots[i];
            if (!slot.InFlight)
            {
                continue;
            }

            // The client still holds the slot and may complete it later, so replace the slot instead of reusing it.
            slot.InFlight = false;
            slot.Abandoned = true;
            Volatile.Write(ref _inFlight, _inFlight - 1);
            _slots[i] = CreateSlot(i);
            _phase?.Gone();
            Release(_slots[i]);
            if (_failure is null)
            {
                try
                {
                    _latestEndNanos = Math.Max(_latestEndNanos, Clock.NowNanos);
                    _reporter.Abandoned(slot, _latestEndNanos);
                }
                catch (Exception exception)
                {
                    Fail(exception);
                }
            }
        }
    }
}
