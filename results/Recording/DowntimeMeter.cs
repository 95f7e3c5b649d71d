using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// Collects the requests and the harness's own pauses, from which downtime and outages are computed. Not thread-safe.
/// </summary>
internal sealed class DowntimeMeter
{
    /// <summary>After a pause the overdue requests are sent at once, which may block a store for this long.</summary>
    private const long MaxBacklogNanos = 1_000_000_000;

    private readonly ServiceLog _reads = new();
    private readonly ServiceLog _writes = new();
    private readonly List<Period> _pauses = [];
    private long _lastSentNanos;

    /// <summary>Adds a completed operation.</summary>
    /// <param name="lagNanos">How much later than intended it was sent.</param>
    public void Add(OperationType type, Outcome outcome, long sentNanos, long tookNanos, long lagNanos = 0)
    {
        (OperationNames.IsRead(type) ? _reads : _writes).Add(outcome, sentNanos, tookNanos);

        // A generator that sends nothing while an operation is due has paused. One that is merely behind has not.
        var idleNanos = Math.Min(lagNanos, sentNanos - _lastSentNanos);
        _lastSentNanos = Math.Max(_lastSentNanos, sentNanos);
        if (idleNanos >= Heartbeat.ShortestPauseNanos)
        {
            AddPause(new Period(sentNanos - idleNanos, sentNanos));
        }
    }

    public void AddPause(Period pause) => pause.AppendTo(_pauses);

    /// <summary>Returns the longest time for which the harness did not run.</summary>
    public long LongestPause(Period within) =>
        within.Among(Period.Union(_pauses)).Select(pause => pause.Within(within).Length).DefaultIfEmpty().Max();

    /// <summary>Returns the pauses that are too long to be noise, each with the time for its backlog.</summary>
    public List<Period> LongPauses() => Excused().FindAll(pause => pause.Length >= RunMetrics.NotablePauseNanos);

    public IReadOnlyList<Outage> Outages(Period within) =>
        _reads.HasTrouble || _writes.HasTrouble ? OutageFinder.Find(_reads, _writes, Excused(), within) : [];

    public IReadOnlyList<DowntimeMetrics> Metrics(IReadOnlyList<PhaseSpan> phases, long endNanos)
    {
        var reads = Down(_reads);
        var writes = Down(_writes);
        var either = Period.Union([.. reads, .. writes]);
        var measured = phases.Where(phase => PhaseNames.IsMeasured(phase.Name)).ToList();
        return
        [
            .. measured.GroupBy(phase => phase.Name).Select(spans => Within(spans.Key, [.. spans])),
            Within(PhaseNames.Measured, measured),
        ];

        List<Period> Down(ServiceLog log) =>
            [.. Silences.Of(log, Excused(), new Period(0, endNanos)).Select(silence => silence.Period)];

        DowntimeMetrics Within(string name, List<PhaseSpan> spans) =>
            new(name, Overlap(reads, spans), Overlap(writes, spans), Overlap(either, spans));
    }

    private static long Overlap(List<Period> down, List<PhaseSpan> spans) =>
        spans.Sum(span => new Period(span.StartNs, span.EndNs).CoveredBy(down));

    private List<Period> Excused() => Period.Union(
        _pauses.Select(pause => pause with { Until = pause.Until + Math.Min(pause.Length / 4, MaxBacklogNanos) }));
}
