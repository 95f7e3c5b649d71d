using System.Globalization;
using System.Security.Cryptography;
using Testbed.Checker;
using Testbed.Clients.Connections;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Load.Generators;

/// <summary>
/// Coordinates the generators that share a run's load. They all start at the same time and report to the harness's
/// recorder and history, so the metrics look as if they came from a single generator.
/// </summary>
/// <param name="places">Hosts the generators. It is disposed with this group.</param>
internal sealed class GeneratorGroup(
    int count, IGeneratorPlaces places, Func<long> now, TimeProvider time, WorkerRecorder recorder,
    HistoryWriter history, uint? dataSetWriter = null) : IAsyncDisposable
{
    private const int Probes = 16;
    private const int ProbesInFlight = 4;

    /// <summary>The time allowed for the start command to reach all generators.</summary>
    private const long HeadStartNanos = 300_000_000;

    private static readonly TimeSpan s_exitTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_watch = TimeSpan.FromMilliseconds(500);

    private readonly string _key = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));
    private readonly Lock _gate = new();
    private readonly GeneratorTrail[] _trails =
        [.. Enumerable.Range(0, count).Select(generator => new GeneratorTrail(generator, count, dataSetWriter))];

    private readonly GeneratorLink?[] _links = new GeneratorLink?[count];
    private readonly GeneratorPlace?[] _at = new GeneratorPlace?[count];
    private readonly ClockOffsetEstimator[] _clocks =
        [.. Enumerable.Range(0, count).Select(_ => new ClockOffsetEstimator())];
    private readonly CancellationTokenSource _broken = new();
    private readonly List<string> _problems = [];
    private readonly List<KeyValuePair<string, long>> _counters = [];
    private ResultsException? _failure;
    private long _before;
    private long _during;
    private long _after;
    private TimeSpan _operationTimeout;

    /// <summary>How long to wait for the generators' reports after the last operations have timed out.</summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromSeconds(30);

    public int Count => count;

    /// <summary>Called for every key that a generator writes.</summary>
    public Action<long> Written { get; set; } = _ => { };

    /// <summary>The upper bound on the generators' clock error, after correcting for their measured offsets.</summary>
    public long ClockErrorNanos => Math.Max(_before, Math.Max(_during, _after));

    /// <summary>The number of operations in flight at the last poll.</summary>
    public int InFlight => _links.Sum(link => link?.InFlight ?? 0);

    /// <summary>The bytes that the generators' clients had sent at the last poll.</summary>
    public long SentBytes => _links.Sum(link => link?.SentBytes ?? 0);

    /// <summary>The generators' CPU time during the measurement. Available after they finish.</summary>
    public double CpuSeconds { get; private set; }

    /// <summary>The generator failures that make the metrics unrepresentative of the requested load.</summary>
    public IReadOnlyList<string> Problems => _problems;

    /// <summary>A line for the run summary that gives the number of generators and their clock error.</summary>
    public string Note => string.Create(CultureInfo.InvariantCulture,
        $"the load came from {count} generator{(count == 1 ? "" : "s")}, each using separate records; ")
        + string.Create(CultureInfo.InvariantCulture,
            $"clock error was at most {_before / 1e6:0.###} ms before, {_during / 1e6:0.###} ms during and ")
        + string.Create(CultureInfo.InvariantCulture, $"{_after / 1e6:0.###} ms after the load");

    /// <summary>Adds the generators' client counters to the harness's own. Call this after they finish.</summary>
    public IReadOnlyDictionary<string, long> WithCounters(IReadOnlyDictionary<string, long> own) =>
        Connections.Sum(own.Concat(_counters));

    /// <summary>Wraps the sink for the harness's own operations: the initial load and the final read.</summary>
    public IOperationSink Over(IOperationSink sink) => new OwnSink(sink, _trails);

    /// <summary>
    /// Starts all generators and connects them to the cluster. Throws <see cref="ClusterStartException"/> on failure.
    /// </summary>
    public Task StartAsync(GeneratorJob job, CancellationToken cancel)
    {
        _operationTimeout = TimeSpan.FromMicroseconds(job.Load.TimeoutMicros);
        return Task.WhenAll(
            Enumerable.Range(0, count).Select(generator => StartAsync(generator, job, cancel)));
    }

    /// <summary>
    /// Measures the clock offsets and returns a common start time on the run's clock. Records a problem and returns
    /// null if a generator does not respond.
    /// </summary>
    public async Task<long?> AgreeAsync(CancellationToken cancel)
    {
        var answers = await AskAsync(Probes, cancel);
        Array.ForEach(_clocks, clock => clock.Agree());
        _before = ErrorOf(answers);
        foreach (var generator in Enumerable.Range(0, count).Where(each => answers[each].Count == 0))
        {
            var why = await EndOfAsync(generator);
            _problems.Add(Invariant($"generator {generator} did not respond before the load began{why}"));
        }

        return _problems.Count == 0 ? now() + HeadStartNanos : null;
    }

    /// <summary>
    /// Runs the load until every generator has finished or is lost. Throws <see cref="ResultsException"/> if the
    /// history could not be written.
    /// </summary>
    /// <param name="countFromNanos">Operations before this time do not count toward the operation limit.</param>
    public async Task<LoadReport> RunAsync(
        long startNanos, long durationNanos, long countFromNanos, CancellationToken cancel)
    {
        using var over = new CancellationTokenSource();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel, _broken.Token);
        var watching = WatchClocksAsync(over.Token);
        await Task.WhenAll(_links.Select((link, generator) => link!.RunAsync(new RunOrder(
            _clocks[generator].AheadNanos, startNanos, durationNanos, countFromNanos))));

        // Stop waiting for unresponsive generators after the scheduled end of the load (or Ctrl-C) plus a grace period.
        var timeout = Grace + _operationTimeout;
        using var late = new TimeLimit(
            timeout + TimeSpan.FromMicroseconds(Math.Max(0, startNanos + durationNanos - now()) / 1000), time);
        await using var sooner = stop.Token.Register(() =>
        {
            late.Restart(timeout);
            Array.ForEach(_links, link => _ = link!.StopAsync());
        });
        var reports = await Task.WhenAll(Enumerable.Range(0, count).Select(
            generator => EndAsync(generator, startNanos, () => stop.IsCancellationRequested, late.Token)));
        await over.CancelAsync();
        await watching;
        _after = ErrorOf(await AskAsync(Probes, CancellationToken.None));
        return _failure is { } failure ? throw failure : Merge([.. reports.OfType<LoadReport>()], now());
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_links.OfType<GeneratorLink>().Select(link => link.DisposeAsync().AsTask()));
        await places.DisposeAsync();
        _broken.Dispose();
    }

    /// <summary>Combines the generators' reports into one.</summary>
    private static LoadReport Merge(IReadOnlyList<LoadReport> reports, long nowNanos) => new()
    {
        Offered = reports.Sum(r => r.Offered),
        Attempted = reports.Sum(r => r.Attempted),
        EndNanos = reports.Select(r => r.EndNanos).DefaultIfEmpty(nowNanos).Max(),
        CountReached = reports.Count > 0 && reports.All(r => r.CountReached),
    };

    private async Task StartAsync(int generator, GeneratorJob job, CancellationToken cancel)
    {
        try
        {
            var place = await places.StartAsync(generator, _key, cancel);
            _at[generator] = place;
            var link = await GeneratorLink.ConnectAsync(
                place, job.Client.Certificates, now, time, batch => Take(generator, batch), cancel);
            _links[generator] = link;
            var part = job.PartOf(generator, count);
            await link.PrepareAsync(
                part with
                {
                    Key = _key,
                    Client = part.Client with
                    {
                        Nodes = place.Nodes ?? part.Client.Nodes,
                        Certificates = place.Certificates ?? part.Client.Certificates,
                    },
                },
                cancel);
        }
        catch (ClusterStartException e)
        {
            throw new ClusterStartException(Invariant($"generator {generator} did not start: {e.Message}"));
        }
    }

    private void Take(int generator, byte[] batch)
    {
        try
        {
            lock (_gate)
            {
                if (_failure is null && !_trails[generator].IsLost)
                {
                    EventBatch.Read(batch, new Taker(_trails[generator], Written, recorder, history));
                }
            }
        }
        catch (ResultsException e)
        {
            // The run cannot be checked without its history, so stop all generators.
            _failure = e;
            _ = _broken.CancelAsync();
        }
    }

    private async Task<LoadReport?> EndAsync(
        int generator, long startNanos, Func<bool> isStopped, CancellationToken late)
    {
        GeneratorEnd? end = null;
        try
        {
            end = await _links[generator]!.End.WaitAsync(late);
        }
        catch (OperationCanceledException)
        {
            // Timed out. The generator is treated as lost below.
        }

        var why = end is null ? await EndOfAsync(generator) : "";
        lock (_gate)
        {
            if (end is null)
            {
                Lose(generator, startNanos, why);
                return null;
            }

            _counters.AddRange(end.Counters);
            CpuSeconds += end.CpuSeconds;
            if ((end.Problem ?? (end.Report is { Interrupted: true } && !isStopped() ? "it was stopped externally" : null))
                is { } problem)
            {
                _problems.Add(Invariant($"generator {generator}: {problem}"));
            }

            return end.Report;
        }
    }

    /// <summary>Returns how an unresponsive generator exited, in parentheses, or an empty string if unknown.</summary>
    private async Task<string> EndOfAsync(int generator)
    {
        // The connection closes shortly before the process exit becomes visible.
        await time.PollAsync(s_look, s_exitTimeout, CancellationToken.None)
            .UntilAsync(() => _at[generator]!.Ended() is not null);
        return _at[generator]!.Ended() is { } ended ? $" ({ended})" : "";
    }

    private void Lose(int generator, long startNanos, string why)
    {
        var trail = _trails[generator];
        var left = trail.Lose();
        foreach (var operation in left)
        {
            recorder.Record(operation);
        }

        var seconds = Math.Max(0, trail.HeardNanos - startNanos) / 1e9;
        _problems.Add(Invariant($"generator {generator} was lost {seconds:F1} s after the load began{why}: ")
            + Invariant($"its {left.Count} in-flight operations have unknown outcomes, and its part of the load is missing"));
    }

    private async Task WatchClocksAsync(CancellationToken over)
    {
        while (!over.IsCancellationRequested)
        {
            await Task.Delay(s_watch, time, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var answers = await AskAsync(ProbesInFlight, CancellationToken.None);
            _during = Math.Max(_during, ErrorOf(answers));
        }
    }

    private async Task<IReadOnlyList<ClockAnswer>[]> AskAsync(int times, CancellationToken cancel)
    {
        var answers = await Task.WhenAll(_links.Select(link => link!.AskClockAsync(times, cancel)));
        foreach (var (clock, said) in _clocks.Zip(answers))
        {
            clock.Learn(said);
        }

        return answers;
    }

    /// <summary>Returns the largest clock error bound, ignoring generators that did not respond.</summary>
    private long ErrorOf(IReadOnlyList<ClockAnswer>[] answers) => answers
        .Select((each, generator) => each.Count == 0 ? 0 : _clocks[generator].ErrorNanos).Max();

    private sealed class Taker(
        GeneratorTrail trail, Action<long> written, WorkerRecorder recorder, HistoryWriter history)
        : IOperationSink
    {
        public void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations)
        {
            foreach (ref readonly var e in events)
            {
                if (e is { Type: HistoryEventType.Invoke, Kind: not (HistoryKind.Read or HistoryKind.Scan) })
                {
                    written(e.Key);
                }

                history.Add(trail.Follow(e));
            }

            recorder.Record(operations);
        }
    }
}
