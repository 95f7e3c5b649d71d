using System.Globalization;
using Testbed.Client;
using Testbed.Evaluation;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Runs;

/// <summary>
/// A whole run in virtual time against a <see cref="QueueScenario"/>. It records the true backlog, and shares no code
/// with the analysis that it checks.
/// </summary>
internal sealed class QueueRun : IDisposable
{
    private const long Milli = 1_000_000;

    /// <summary>If requests time out, the queue holds work for this many timeouts, and drops the rest.</summary>
    private const int LongestQueueTimeouts = 4;

    private const int SlowdownFactor = 20;

    private readonly MemoryRun _memory = new();
    private readonly Queue<Request> _queue = new();
    private readonly QueueScenario _scenario;

    // The time that the queued work takes, after each turn of the server.
    private readonly List<(DateTimeOffset At, long WorkNanos)> _backlog = [];
    private readonly List<DateTimeOffset> _faultStarts = [];
    private readonly List<DateTimeOffset> _arrivals = [];
    private readonly DateTimeOffset _started;
    private int _requests;
    private double? _measuredFromMillis;

    public QueueRun(QueueScenario scenario, params string[] options)
    {
        _scenario = scenario;
        _memory.Store.Serve = Accept;
        _memory.Host.ConfirmPauseAsync = ConfirmAsync;
        using var server = Time.CreateTimer(_ => Work(), null, scenario.Turn, scenario.Turn);
        if (scenario.Pause is var (at, length))
        {
            After(at, () => Time.Freeze(TimeSpan.FromMilliseconds(length)));
        }

        var run = _memory.Make(scenario.Seed, [.. scenario.Options, .. options]);
        Summary = run.Summary;
        Text = run.Text;
        Data = run.Run;
        _started = DateTimeOffset.Parse(run.Run.Manifest.StartedUtc, CultureInfo.InvariantCulture);
    }

    public Summary Summary { get; }

    public string Text { get; }

    public RunData Data { get; }

    /// <summary>The measurement. Like all times here, it is on the run's clock.</summary>
    public Period Measured
    {
        get
        {
            var start = Summary.Phases.First(phase => phase.Name == PhaseNames.Steady).StartNs;
            return new Period(start, start + Summary.MeasuredNs);
        }
    }

    /// <summary>The times at which nodes really stood still, in order.</summary>
    public List<long> FaultStarts => _faultStarts.ConvertAll(OnRunClock);

    /// <summary>The times at which requests reached the store.</summary>
    public IEnumerable<long> Arrivals => _arrivals.Select(OnRunClock);

    private VirtualClock Time => _memory.Time;

    private long QueuedNanos => (long)(_queue.Count * _scenario.Turn.TotalNanoseconds);

    /// <summary>Returns the work that was queued at each moment of a period, in nanoseconds.</summary>
    public IEnumerable<(long At, long WorkNanos)> Backlog(long from, long until) => _backlog
        .Select(each => (At: OnRunClock(each.At), each.WorkNanos))
        .Where(each => each.At >= from && each.At < until);

    /// <summary>
    /// Returns the first time at which less than 20 ms of work was queued, and no new backlog formed for 1.5 s. Returns
    /// null if the measurement ended first.
    /// </summary>
    public long? DrainedAt(long from)
    {
        long? drained = null;
        foreach (var (at, work) in Backlog(from, Measured.Until))
        {
            if (at - drained >= 1500 * Milli)
            {
                break;
            }

            if (work > 250 * Milli)
            {
                drained = null;
            }
            else if (work < 20 * Milli)
            {
                drained ??= at;
            }
        }

        return drained;
    }

    public void Dispose() => _memory.Dispose();

    private long OnRunClock(DateTimeOffset time) => (time - _started).Ticks * TimeSpan.NanosecondsPerTick;

    private Task ConfirmAsync(int node)
    {
        _faultStarts.Add(Time.GetUtcNow());
        var millis = node == 0 ? _scenario.Confirmation.OfFault : _scenario.Confirmation.OfOther;
        return Task.Delay(TimeSpan.FromMilliseconds(millis), Time);
    }

    private Task Accept(KvOperation operation)
    {
        _arrivals.Add(Time.GetUtcNow());
        var request = new Request(operation, _requests++ % 3);
        if (request.Kind == KindNames.Reads)
        {
            // Only writes load the records, so the first read shows that the second of warm-up has begun.
            _measuredFromMillis ??= _memory.Millis + 1000;
        }

        if (_scenario.TimesOut)
        {
            After(_scenario.Timeout, () => request.End(() => operation.CompleteAs(Outcome.Unknown, reason: "timeout")));
        }

        if (_scenario.Bottleneck.Length > 0 && _scenario.Bottleneck != request.Kind)
        {
            AnswerWithoutQueue(request);
        }
        else if (!_scenario.TimesOut || QueuedNanos < LongestQueueTimeouts * _scenario.Patience * Milli)
        {
            _queue.Enqueue(request);
        }

        return Task.CompletedTask;
    }

    private void AnswerWithoutQueue(Request request)
    {
        if (_memory.Host.IsServing(0))
        {
            After(1, () => Answer(request));
        }
        else
        {
            After(20, () => AnswerWithoutQueue(request));
        }
    }

    private void Work()
    {
        if (_memory.Host.IsServing(0) && _queue.TryDequeue(out var request))
        {
            Answer(request);
        }

        _backlog.Add((Time.GetUtcNow(), QueuedNanos));
    }

    private void Answer(Request request)
    {
        double millis = _scenario.RoundTrip + (request.Node == 2 ? _scenario.SlowMember : 0);
        if (_scenario.Slowdown is var (at, kind) && _memory.Millis >= _measuredFromMillis + at
            && (kind.Length == 0 || kind == request.Kind))
        {
            millis += (SlowdownFactor - 1) * (millis + _scenario.Turn.TotalMilliseconds);
        }

        After(millis, () => request.End(() =>
        {
            _memory.Store.Data.Node = request.Node;
            _memory.Store.Data.Submit(request.Operation);
        }));
    }

    private void After(double millis, Action action) =>
        Time.CreateTimer(_ => action(), null, TimeSpan.FromMilliseconds(millis), Timeout.InfiniteTimeSpan);

    private sealed record Request(KvOperation Operation, int Node)
    {
        private bool _hasEnded;

        public string Kind { get; } = Operation.IsRead ? KindNames.Reads : KindNames.Writes;

        /// <summary>Only the first of the answer and the timeout counts.</summary>
        public void End(Action complete)
        {
            if (!_hasEnded)
            {
                _hasEnded = true;
                complete();
            }
        }
    }
}
