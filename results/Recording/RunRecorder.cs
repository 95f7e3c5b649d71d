using System.Collections.Concurrent;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Results;

/// <summary>
/// Records a run: workers hand over completed operations, one collector thread turns them into windows,
/// histograms per phase and the status line, and streams <c>windows.csv</c> and <c>histograms.hlog</c>.
/// </summary>
/// <remarks>A window is written once it is <see cref="HoldNanos"/> old. Until then its operations are kept
/// individually, so that a phase can be set shortly after it began (a fault is reported only once it has been applied).
/// Operations that complete even later get additional rows at the end of the file.</remarks>
public sealed class RunRecorder : IDisposable
{
    /// <summary>How long a window is kept in memory before it is written to disk.</summary>
    public const long HoldNanos = 5_000_000_000;

    private const int MaxTimesInMemory = 1_000_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Func<long> _nowNanos;
    private readonly PauseMeter _pauses = new();
    private readonly RunDirectory _directory;
    private readonly CsvAppender<WindowRow> _windowsFile;
    private readonly CsvAppender<LateRow> _lateFile;
    private readonly HistogramLog _log;
    private readonly List<WorkerRecorder> _workers = [];
    private readonly OpenWindows _windows = new();
    private readonly PhaseBook _phases = new();
    private readonly LiveMeter _meter = new();
    private readonly DowntimeMeter _downtime = new();
    private readonly NormalLatency _normal = new();
    private readonly OperationTimes _times = new();
    private readonly Dictionary<string, long> _reasons = [];

    // Indexed by operation type.
    private readonly long[] _successes = new long[OperationNames.Count];
    private readonly long[] _failures = new long[OperationNames.Count];
    private readonly ManualResetEventSlim _stop = new(false, spinCount: 0);
    private readonly DiskGuard _disk = new();
    private readonly List<Thread> _threads = [];
    private readonly ConcurrentQueue<Period> _missedBeats = new();
    private readonly StageMeter? _stages;
    private LiveMetrics _live;
    private long[] _scratch = new long[1024];
    private long _clamped;
    private long _writesWithoutConnection;
    private long _lastMeasuredEndNanos;
    private bool _finished;

    /// <summary>Creates the recorder's files in the run directory.</summary>
    /// <param name="startedUtc">The wall-clock time at which the run's clock was 0.</param>
    /// <param name="stages">The stages of the measurement's load, or null if it has none.</param>
    /// <param name="writeShare">The share of writes in the workload.</param>
    public RunRecorder(
        RunDirectory directory, DateTimeOffset startedUtc, Func<long> nowNanos,
        IReadOnlyList<LoadStage>? stages = null, double writeShare = 0)
    {
        _stages = stages is null ? null : new StageMeter(stages, writeShare);
        _nowNanos = nowNanos;
        _directory = directory;
        _windowsFile = new CsvAppender<WindowRow>(directory.WindowsPath);
        _lateFile = new CsvAppender<LateRow>(directory.LatePath);
        _log = new HistogramLog(directory.HistogramsPath, startedUtc);
        _live = _meter.Metrics;
    }

    /// <summary>The writes so far that timed out in the client's own pool. <see cref="CountWrites"/> updates it.</summary>
    public long WritesWithoutConnection => Volatile.Read(ref _writesWithoutConnection);

    /// <summary>The latest metrics for the status line. Thread-safe.</summary>
    public LiveMetrics Live => Volatile.Read(ref _live);

    public string Phase
    {
        get
        {
            lock (_gate)
            {
                return _phases.Current;
            }
        }
    }

    /// <summary>
    /// Whether to keep each operation's scheduled time and duration for <see cref="RunMetrics.Times"/>.
    /// </summary>
    public bool KeepsOperations { get; init; }

    /// <inheritdoc cref="DowntimeMeter.IsClosedLoop"/>
    public bool IsClosedLoop { get => _downtime.IsClosedLoop; init => _downtime.IsClosedLoop = value; }

    /// <summary>Creates a recorder for one worker. May be called from any thread at any time.</summary>
    public WorkerRecorder CreateWorker()
    {
        var worker = new WorkerRecorder();
        lock (_gate)
        {
            _workers.Add(worker);
        }

        return worker;
    }

    /// <summary>
    /// Returns the current number of successful operations. <see cref="Live"/> lags slightly behind this.
    /// </summary>
    public long CountSuccesses()
    {
        lock (_gate)
        {
            Drain(_nowNanos());
            return _live.Ok;
        }
    }

    /// <summary>Returns the current number of successful operations that did not wait in a backlog.</summary>
    public long CountPromptSuccesses()
    {
        lock (_gate)
        {
            Drain(_nowNanos());
            return _normal.PromptAnswers;
        }
    }

    /// <summary>Returns the current numbers of writes that were answered, and that were not.</summary>
    public (long Ok, long Failed) CountWrites()
    {
        var types = Array.FindAll(
            Enum.GetValues<OperationType>(), type => OperationNames.IsWrite(OperationNames.Of(type)));
        lock (_gate)
        {
            Drain(_nowNanos());
            return (types.Sum(type => _successes[(int)type]), types.Sum(type => _failures[(int)type]));
        }
    }

    /// <summary>
    /// Returns the operation types that failed at least <c>minFailures</c> times and never succeeded.
    /// </summary>
    public IReadOnlyList<OperationType> AlwaysFailing(int minFailures)
    {
        lock (_gate)
        {
            Drain(_nowNanos());
            var types = Enum.GetValues<OperationType>();
            return Array.FindAll(types, type => _successes[(int)type] == 0 && _failures[(int)type] >= minFailures);
        }
    }

    /// <summary>Returns the outages in an interval, as far as the operations completed so far show them.</summary>
    public IReadOnlyList<Outage> Outages(long fromNanos, long untilNanos)
    {
        lock (_gate)
        {
            return _downtime.Outages(new Period(fromNanos, untilNanos));
        }
    }

    /// <summary>Records a period in which the link proxy did not run. It is no outage of the store.</summary>
    public void AddProxyPause(Period pause)
    {
        lock (_gate)
        {
            _downtime.AddProxyPause(pause);
        }
    }

    /// <summary>Learns the nodes' normal latencies anew, because the distances have changed.</summary>
    public void ForgetNormalLatencies()
    {
        lock (_gate)
        {
            Drain(_nowNanos());
            _normal.Forget();
        }
    }

    /// <summary>Starts the collector thread.</summary>
    public void Start() => StartThread("run recorder", Run);

    /// <summary>Starts watching for pauses of this process. The clock must run in real time.</summary>
    public void StartHeartbeat() =>
        StartThread("heartbeat", () => Heartbeat.Run(_nowNanos, _missedBeats.Enqueue, _stop));

    /// <summary>
    /// Begins a phase. Operations belong to the phase of their intended start. Phases come in order; a phase
    /// should be set less than <see cref="HoldNanos"/> after it began.
    /// </summary>
    public void SetPhase(string name, long startNanos)
    {
        lock (_gate)
        {
            _phases.Begin(name, startNanos);
            if (_normal.OriginNanos is null && PhaseNames.IsMeasured(name))
            {
                _normal.OriginNanos = startNanos;
                _stages?.OriginNanos = startNanos;
            }

            if (name is PhaseNames.Fault or PhaseNames.Upgrade)
            {
                _normal.FaultNanos ??= startNanos;
            }
        }
    }

    /// <summary>
    /// Writes all elapsed windows immediately, which is safe while no operation is in flight. Calling this after the
    /// load phase keeps the writing, and its JIT compilation, out of the measurement phase.
    /// </summary>
    public void WriteEndedWindows()
    {
        lock (_gate)
        {
            var now = _nowNanos();
            Drain(now);
            WriteOut(_windows.TakeUntil(now));
        }
    }

    /// <summary>
    /// Drains the workers, completes the files and returns the run's metrics. The workers must have stopped.
    /// </summary>
    public RunMetrics Finish(long endNanos)
    {
        StopThreads();
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_finished, this);
            _finished = true;
            Drain(endNanos);
            WriteOut(_windows.TakeAll());
            var summing = new MetricSummary(_phases, endNanos);
            Guard(() =>
            {
                _windowsFile.Complete();
                _lateFile.Complete();
                _log.Complete(summing.Answers());
                CsvRows.Write(_directory.PausesPath, _pauses.Rows());
                CsvRows.Write(_directory.LatencyPath, summing.LatencyRows());
            });
            var problem = _disk.Problem is { } why ? "Metrics could not be written: " + why : null;
            var spans = _phases.Spans(endNanos);
            var measured = Period.Union(spans.Where(span => PhaseNames.IsMeasured(span.Name))
                .Select(span => new Period(span.StartNs, span.EndNs))).FirstOrDefault();
            var (outages, downtime) = _downtime.Measure(spans);
            return summing.ToMetrics(_reasons, _clamped, problem) with
            {
                Downtime = downtime,
                Outages = outages,
                Stages = _stages?.Rows(measured.Length, _downtime.Pauses()),
                Waits = _normal.Waits,
                ProxyPauses = _downtime.ProxyPauses(),
                LastMeasuredEndNs = _lastMeasuredEndNanos,
                Pauses = _downtime.Pauses(),
                LongestPauseNs = _downtime.LongestPause(measured),
                Times = KeepsOperations ? _times : null,
            };
        }
    }

    /// <summary>
    /// Stops the collector. If <c>Finish</c> was not called, the files get all collected data but remain partial.
    /// </summary>
    public void Dispose()
    {
        StopThreads();
        lock (_gate)
        {
            if (!_finished)
            {
                _finished = true;
                Drain(_nowNanos());
                WriteOut(_windows.TakeAll());
            }
        }

        Guard(_windowsFile.Dispose);
        Guard(_lateFile.Dispose);
        Guard(_log.Dispose);
        _times.Dispose();
        _stop.Dispose();
    }

    internal void Collect(long nowNanos)
    {
        lock (_gate)
        {
            Drain(nowNanos);
            WriteOut(_windows.TakeUntil(nowNanos - HoldNanos));
            if (_times.CountInMemory > MaxTimesInMemory)
            {
                Guard(() => _times.MoveToDisk(_directory.FullPath));
            }
        }
    }

    private void Run()
    {
        ThreadScheduling.GiveWay();
        while (!_stop.Wait(Interval))
        {
            Collect(_nowNanos());
        }
    }

    private void StartThread(string name, ThreadStart work)
    {
        _threads.Add(new Thread(work) { IsBackground = true, Name = name });
        _threads[^1].Start();
    }

    private void StopThreads()
    {
        foreach (var thread in _threads)
        {
            _stop.Set();
            thread.Join();
        }

        _threads.Clear();
    }

    private void Drain(long nowNanos)
    {
        while (_missedBeats.TryDequeue(out var pause))
        {
            _downtime.AddPause(pause);
        }

        foreach (var worker in _workers)
        {
            Take(worker.Drain());
        }

        _meter.Tick(nowNanos, _phases.Current);
        Volatile.Write(ref _live, _meter.Metrics);
    }

    private void Take(ReadOnlySpan<CompletedOperation> operations)
    {
        foreach (ref readonly var operation in operations)
        {
            var shed = operation.Outcome == Outcome.Shed;
            var latency = shed ? 0 : Clamp(operation.EndNanos - operation.IntendedNanos);
            var sentNanos = operation.StartNanos + operation.QueuedNanos;
            var service = shed ? 0 : Clamp(operation.EndNanos - sentNanos);
            var normal = _normal.Add(operation, latency, service);
            var counts = operation.Outcome.IsAnswer() ? _successes : _failures;
            counts[(int)operation.Type]++;
            if (operation.EndedInQueue && !shed && OperationNames.IsWrite(OperationNames.Of(operation.Type)))
            {
                _writesWithoutConnection++;
            }

            _pauses.Add(operation.IntendedNanos, operation.StartNanos);
            if (!operation.IsFill || !operation.Outcome.IsAnswer())
            {
                _meter.Add(operation.Type, operation.Outcome, latency);
            }

            if (!operation.EndedInQueue)
            {
                var lag = operation.StartNanos - operation.IntendedNanos;
                _downtime.Add(operation.Type, operation.Outcome, sentNanos, service, lag, normal);
            }

            if (KeepsOperations)
            {
                _times.Add(operation.Type, operation.IntendedNanos, latency, operation.Outcome.IsAnswer());
            }

            if (operation.Reason is { } reason)
            {
                _reasons[reason] = _reasons.GetValueOrDefault(reason) + 1;
            }

            _windows.Add(operation, latency, service, normal);
        }
    }

    private long Clamp(long nanos)
    {
        var clamped = Math.Clamp(nanos, 0, Histograms.HighestNanos);
        _clamped += clamped == nanos ? 0 : 1;
        return clamped;
    }

    private void WriteOut(IEnumerable<Window> windows)
    {
        var any = false;
        foreach (var window in windows)
        {
            any = true;
            AddToPhases(window);
            _stages?.Add(window);
            Guard(() => WriteWindow(window));
            _windows.Recycle(window);
        }

        if (any)
        {
            Guard(() =>
            {
                _windowsFile.Flush();
                _lateFile.Flush();
                _log.Flush();
            });
        }
    }

    private void AddToPhases(Window window)
    {
        var start = window.Index * WindowRow.LengthNanos;
        // The whole window is almost always in a single phase.
        var first = _phases.At(start);
        var whole = first == _phases.At(start + WindowRow.LengthNanos - 1);
        var isMeasured = PhaseNames.IsMeasured(first);
        for (var i = 0; i < Window.CellCount; i++)
        {
            if (window.Cells[i] is not { Count: > 0 } cell)
            {
                continue;
            }

            // Looking up a phase by name is slow, so do it once per cell if the window is within a single phase.
            var only = whole ? _phases.Cell(first, i) : null;
            var isTimed = Window.OutcomeOf(i) != Outcome.Shed;
            foreach (var sample in cell)
            {
                var phase = only ?? _phases.Cell(_phases.At(start + sample.OffsetNanos), i);
                if (isMeasured)
                {
                    var end = start + sample.OffsetNanos + sample.LatencyNanos;
                    _lastMeasuredEndNanos = Math.Max(_lastMeasuredEndNanos, end);
                }

                if (isTimed)
                {
                    phase.Add(sample);
                }
                else
                {
                    phase.Count++;
                }
            }
        }
    }

    private void WriteWindow(Window window)
    {
        var start = window.Index * WindowRow.LengthNanos;
        var phase = _phases.At(start);
        for (var i = 0; i < Window.CellCount; i++)
        {
            if (window.Cells[i] is not { Count: > 0 } cell)
            {
                continue;
            }

            var (l50, l99, lMax) = Ranks(cell, latency: true);
            var (s50, s99, _) = Ranks(cell, latency: false);
            var timed = Window.OutcomeOf(i) != Outcome.Shed;
            _windowsFile.Append(new WindowRow(
                start, phase, OperationNames.Of(Window.TypeOf(i)),
                OutcomeNames.Of(Window.OutcomeOf(i)), cell.Count,
                timed ? l50 : null, timed ? l99 : null, timed ? lMax : null, timed ? s50 : null,
                timed ? s99 : null));
            var outcome = Window.OutcomeOf(i);
            if (lMax * 1000 >= WindowRow.LengthNanos && outcome.IsAnswer() && outcome != Outcome.Aborted)
            {
                WriteLate(start, OperationNames.Of(Window.TypeOf(i)), cell);
            }
        }

        _log.Add(window);
    }

    private void WriteLate(long startNanos, string operation, List<WindowSample> samples)
    {
        var byDelay = samples.Where(sample => sample.LatencyNanos >= WindowRow.LengthNanos)
            .CountBy(sample => (sample.OffsetNanos + sample.LatencyNanos) / WindowRow.LengthNanos);
        foreach (var (windows, count) in byDelay)
        {
            _lateFile.Append(new LateRow(startNanos, operation, startNanos + (windows * WindowRow.LengthNanos), count));
        }
    }

    /// <summary>Returns the exact (nearest-rank) p50, p99 and maximum, in microseconds.</summary>
    private (double P50, double P99, double Max) Ranks(List<WindowSample> cell, bool latency)
    {
        if (_scratch.Length < cell.Count)
        {
            _scratch = new long[cell.Count * 2];
        }

        var values = _scratch.AsSpan(0, cell.Count);
        long max = 0;
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = latency ? cell[i].LatencyNanos : cell[i].ServiceNanos;
            max = Math.Max(max, values[i]);
        }

        // Select p99 first, so that p50 only needs to be searched for among the values before it.
        var high = (int)Math.Ceiling(values.Length * 0.99) - 1;
        var p99 = RankSelection.Select(values, high);
        var p50 = RankSelection.Select(values[..(high + 1)], (int)Math.Ceiling(values.Length * 0.50) - 1);
        return (Histograms.Micros(p50), Histograms.Micros(p99), Histograms.Micros(max));
    }

    /// <summary>
    /// Performs a write unless an earlier one failed. A write error must not abort the run, because the metrics in
    /// memory are still complete.
    /// </summary>
    private void Guard(Action write)
    {
        if (_disk.Problem is null)
        {
            _disk.Try(write);
        }
    }
}
