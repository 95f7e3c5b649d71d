using Testbed.Client;
using Testbed.Harness.Machine.Timing;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// Drives a workload against a cluster: loads the records, runs the operations in an open or closed loop, and finally
/// reads all keys. Phases run one at a time, and each continues the same operation stream. A cancelled phase waits for
/// its operations in flight and still returns its report.
/// </summary>
internal sealed class LoadGenerator
{
    // How long to wait past an operation's timeout before abandoning it as unknown.
    private const long DrainGraceMicros = 10_000_000;
    private const long StopGraceMicros = 1_000_000;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(2);

    // When a pacer sends the operations, the pump loop only needs to detect the end of the phase.
    private static readonly TimeSpan PacedTick = TimeSpan.FromMilliseconds(100);
    private readonly WorkloadSpec _spec;
    private readonly LoadEngine _engine;
    private readonly StreamPart _stream;
    private readonly int _maxInFlight;
    private readonly int _clients;
    private readonly int _loadConcurrency;
    private readonly List<LoadedRecord> _firstRecords = [];
    private readonly TaskCompletionSource<long> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile LoadOptions _options;
    private volatile LoadPhase? _phase;

    /// <summary>Creates a generator. It does not take ownership of the client or the sink.</summary>
    public LoadGenerator(
        IKvClient client, IWorkload workload, LoadOptions options, IOperationSink sink, RunClock clock)
    {
        _options = options;
        _spec = workload.Spec;
        var shareOfStore = ((options.StoreInFlight - 1) / options.Parts) + 1;
        var max = (int)Math.Clamp(options.MaxBufferBytes / _spec.MaxValueBytes, 1, shareOfStore);
        _maxInFlight = Math.Min(max, options.MaxInFlight);
        _clients = Math.Min(max, options.Clients);
        _loadConcurrency = Math.Min(max, options.LoadConcurrency);
        _engine = new LoadEngine(client, workload, options, sink, clock, PeakInFlight);
        _stream = new StreamPart(workload.CreateStream(options.Seed), options.Part, options.Parts);
    }

    /// <summary>
    /// The number of operations now in flight. The client must allow up to <see cref="PeakInFlight"/>.
    /// </summary>
    public int InFlight => _engine.InFlight;

    /// <summary>The maximum number of operations that this generator can have in flight at once.</summary>
    public int PeakInFlight => Math.Max(_loadConcurrency, IsOpenLoop ? _maxInFlight : _clients);

    /// <summary>How many records are loaded or read back so far. Null in other phases.</summary>
    public (long Done, long Total)? Progress => _phase switch
    {
        InsertPhase { Loaded: null } => (_firstRecords.Count + _engine.Counters.Ok, _spec.InsertCount),
        FinalReadPhase read => (WrittenKeyCount - read.Unanswered, WrittenKeyCount),
        _ => null,
    };

    public WorkloadSpec Spec => _spec;

    public LoadOptions Options => _options;

    /// <summary>Completes with the start time of the first <see cref="RunAsync"/>, once it has begun.</summary>
    public Task<long> Started => _started.Task;

    /// <summary>The keys that any generator tried to write. Read this only between phases.</summary>
    public IEnumerable<long> WrittenKeys => _engine.Written.All();

    /// <summary>The number of written keys. Safe to read during a phase.</summary>
    public long WrittenKeyCount => _engine.Written.Count;

    internal LoadEngine Engine => _engine;

    /// <summary>
    /// Includes a key that another generator tried to write in the final read. Call this only between phases.
    /// </summary>
    public void MarkWritten(long key) => _engine.Written.Mark(key);

    private bool IsOpenLoop => _options.Shape.IsPaced;

    private IEnumerable<WorkloadOperation> Inserts => OperationStream.Inserts(_spec, _options.Seed);

    /// <summary>The records inserted by <see cref="LoadFirstRecordsAsync"/>.</summary>
    public IReadOnlyList<LoadedRecord> FirstRecords => _firstRecords;

    /// <summary>Inserts a few records ahead of the others, and keeps copies of them.</summary>
    public Task<LoadReport> LoadFirstRecordsAsync(int count, CancellationToken cancel) =>
        RunPhaseAsync(() => CreateInsertPhase(Inserts.Take(count), _firstRecords), cancel);

    /// <summary>Inserts the remaining records. Records that could not be inserted are counted as unfinished.</summary>
    public Task<LoadReport> LoadRecordsAsync(CancellationToken cancel) =>
        RunPhaseAsync(CreateInsertPhase, cancel);

    /// <summary>Runs the given number of operations in a closed loop, or stops at the time limit.</summary>
    public async Task<LoadReport> PreconditionAsync(long count, long maxNanos, CancellationToken cancel)
    {
        var budget = new OperationBudget(count, 0);
        var report = await RunPhaseAsync(() => CreateClosedPhase(maxNanos, budget), cancel);
        return report with { CountReached = budget.IsSpent };
    }

    /// <summary>Runs the open loop for a short time before the warm-up.</summary>
    public Task<LoadReport> TryShapeAsync(long nanos, CancellationToken cancel) =>
        RunPhaseAsync(() => CreateOpenPhase(nanos), cancel);

    /// <summary>Replaces the rate of an open loop. Call this only between phases.</summary>
    public void ChangeShape(LoadShape shape) => _options = _options with { Shape = shape };

    /// <summary>
    /// Runs the workload for the given time, or until <see cref="LoadOptions.OperationCount"/> operations have started.
    /// Then waits for the operations in flight.
    /// </summary>
    /// <param name="warmupNanos">The first part of the time, whose operations do not count toward the limit.</param>
    /// <param name="startNanos">The start time, or null to start as soon as a thread is free.</param>
    public async Task<LoadReport> RunAsync(long nanos, long warmupNanos, long? startNanos, CancellationToken cancel)
    {
        if (!IsOpenLoop && startNanos is { } start)
        {
            await _engine.Clock.DelayUntilAsync(start, cancel)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        long fromNanos = 0;
        var budget = new OperationBudget(_options.OperationCount, (startNanos ?? 0) + warmupNanos);
        var report = await RunPhaseAsync(CreatePhase, cancel);
        if (IsOpenLoop && !budget.IsSpent)
        {
            // Wait for the full duration even after the last arrival, because goodput is computed over all of it.
            await _engine.Clock.DelayUntilAsync(fromNanos + nanos, cancel)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return report with { CountReached = budget.IsSpent };

        LoadPhase CreatePhase()
        {
            try
            {
                // An open loop reads the clock itself, so that the time to set it up does not count as schedule lag.
                var open = IsOpenLoop ? CreateOpenPhase(nanos, budget, startNanos) : null;
                fromNanos = open?.StartNanos ?? startNanos ?? _engine.Clock.NowNanos;
                budget.FromNanos = fromNanos + warmupNanos;
                return open ?? CreateClosedPhase(nanos, budget);
            }
            finally
            {
                _started.TrySetResult(fromNanos);
            }
        }
    }

    /// <summary>
    /// Reads every key that was ever written, with retries, to complete the history after the faults are healed. Keys
    /// that cannot be read are counted as unfinished.
    /// </summary>
    /// <param name="attempts">The number of attempts per key, or null to use the configured number.</param>
    public async Task<LoadReport> ReadAllAsync(int? attempts, CancellationToken cancel)
    {
        var phase = CreateFinalReadPhase(attempts);
        var report = await RunPhaseAsync(() => phase, cancel);
        return report with { Unfinished = phase.Unanswered };
    }

    internal LoadPhase CreateInsertPhase() => CreateInsertPhase(Inserts.Skip(_firstRecords.Count), loaded: null);

    internal OpenLoopPhase CreateOpenPhase(
        long durationNanos, OperationBudget? budget = null, long? startNanos = null) => new(
        _engine, _stream, _options.Shape.CreateSchedule(_options.Arrival, _options.Seed), _maxInFlight, durationNanos,
        budget ?? new(), startNanos);

    internal LoadPhase CreateClosedPhase(long durationNanos, OperationBudget? budget = null) =>
        new ClosedLoopPhase(
            _engine, _stream, _clients, durationNanos, budget ?? new());

    internal FinalReadPhase CreateFinalReadPhase(int? attempts = null) => new(
        _engine, _loadConcurrency, _options.RetryPauseMicros, attempts ?? _options.FinalReadAttempts);

    private InsertPhase CreateInsertPhase(IEnumerable<WorkloadOperation> inserts, List<LoadedRecord>? loaded)
    {
        var concurrency = Math.Min(_loadConcurrency, _options.MaxInsertsAtOnce);
        var pauseMicros = _spec.InsertRetrySeconds is { } seconds ? (long)(seconds * 1e6) : _options.RetryPauseMicros;
        var attempts = _spec.InsertRetryLimit + 1 ?? _options.InsertAttempts;
        var hasOwnRetries = _spec.InsertRetryLimit is not null || _spec.InsertRetrySeconds is not null;
        return new InsertPhase(_engine, inserts.GetEnumerator(), concurrency, pauseMicros, attempts)
        {
            PatienceNanos = hasOwnRetries ? null : _options.InsertPatienceNanos,
            Loaded = loaded,
        };
    }

    private async Task<LoadReport> RunPhaseAsync(Func<LoadPhase> create, CancellationToken cancel)
    {
        // Leave the caller's thread, because a client that completes inline would occupy it for the whole phase.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var phase = create();
        _engine.Start(phase);
        _phase = phase;
        await using var registration = cancel.Register(phase.Stop);

        // The pacer works only with the system clock. With any other clock, the pump loop sends the due operations.
        var pacer = phase is OpenLoopPhase open && _engine.Clock.IsReal
            ? OpenLoopPacer.RunAsync(_engine, open, _options.Shape.Peak!.Value / _options.Parts) : null;
        await PumpAsync(phase, isPaced: pacer is not null);
        await (pacer ?? Task.CompletedTask);
        await WaitForTurnAsync();
        _phase = null;
        _engine.ThrowIfFailed();
        return _engine.Counters with { Interrupted = phase.IsStopping };
    }

    private Task WaitForTurnAsync() => _engine.Slices?.WaitForTurnAsync() ?? Task.CompletedTask;

    private async Task PumpAsync(LoadPhase phase, bool isPaced)
    {
        var tick = isPaced ? PacedTick : Tick;
        long? giveUpNanos = null;
        while (!_engine.IsQuiet())
        {
            if (phase.IsExhausted || phase.IsStopping)
            {
                var grace = phase.IsStopping ? StopGraceMicros : DrainGraceMicros;
                giveUpNanos ??= _engine.Clock.NowNanos + ((_options.TimeoutMicros + grace) * 1000);
                if (_engine.Clock.NowNanos >= giveUpNanos)
                {
                    _engine.Abandon();
                }
            }
            else
            {
                // Reset the deadline, so that a retried operation gets its full timeout.
                giveUpNanos = null;
            }

            if (!isPaced)
            {
                await WaitForTurnAsync();
            }

            _engine.Pump();
            await Task.Delay(tick, _engine.Clock.Time, CancellationToken.None);
        }
    }
}
