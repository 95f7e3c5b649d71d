using System.Globalization;
using Testbed.Client;
using Testbed.Operations;
using Testbed.Reports;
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

    /// <summary>If requests time out, the queue holds at most this much work, and drops the rest.</summary>
    private const int LongestQueueSeconds = 2;

    private readonly MemoryRun _memory = new();
    private readonly Queue<Request> _queue = new();
    private readonly QueueScenario _scenario;

    // The time that the queued work takes, after each turn of the server.
    private readonly List<(DateTimeOffset At, long WorkNanos)> _backlog = [];
    private readonly DateTimeOffset _started;
    private int _requests;

    public QueueRun(QueueScenario scenario, params string[] options)
    {
        _scenario = scenario;
        _memory.Store.Serve = Accept;
        var turn = TimeSpan.FromSeconds(1.0 / scenario.Capacity);
        using var server = Time.CreateTimer(_ => Work(), null, turn, turn);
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
    public Period Measured => new(Summary.Stages![0].StartNs, Summary.Stages[0].StartNs + Summary.MeasuredNs);

    private VirtualClock Time => _memory.Time;

    /// <summary>Returns the work that was queued at each moment of a period, in nanoseconds.</summary>
    public IEnumerable<(long At, long WorkNanos)> Backlog(long from, long until) => _backlog
        .Select(each => (At: (each.At - _started).Ticks * TimeSpan.NanosecondsPerTick, each.WorkNanos))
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

    private Task Accept(KvOperation operation)
    {
        var request = new Request(operation, _requests++ % 3);
        if (_scenario.TimesOut)
        {
            After(_scenario.Timeout, () => request.End(() => operation.CompleteAs(Outcome.Unknown, reason: "timeout")));
        }

        if (!_scenario.TimesOut || _queue.Count < LongestQueueSeconds * _scenario.Capacity)
        {
            _queue.Enqueue(request);
        }

        return Task.CompletedTask;
    }

    private void Work()
    {
        if (_memory.Host.IsServing(0) && _queue.TryDequeue(out var request))
        {
            After(_scenario.RoundTrip + (request.Node == 2 ? _scenario.SlowMember : 0), () => request.End(() =>
            {
                _memory.Store.Data.Node = request.Node;
                _memory.Store.Data.Submit(request.Operation);
            }));
        }

        _backlog.Add((Time.GetUtcNow(), _queue.Count * 1000 * Milli / _scenario.Capacity));
    }

    private void After(int millis, Action action) =>
        Time.CreateTimer(_ => action(), null, TimeSpan.FromMilliseconds(millis), Timeout.InfiniteTimeSpan);

    private sealed record Request(KvOperation Operation, int Node)
    {
        private bool _hasEnded;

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
