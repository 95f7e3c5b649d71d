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
    private readonly List<Period> _proxyPauses = [];
    private long _lastSentNanos;

    /// <summary>True if each client waits for its answer before it sends again.</summary>
    public bool IsClosedLoop { get; set; }

    /// <summary>Adds a completed operation.</summary>
    /// <param name="lagNanos">How much later than intended it was sent.</param>
    /// <param name="normalNanos">The normal latency at its node.</param>
    public void Add(
        OperationType type, Outcome outcome, long sentNanos, long tookNanos, long lagNanos = 0, long normalNanos = 0)
    {
        var isUsual = NormalLatency.Explains(normalNanos, tookNanos);
        (OperationNames.IsRead(type) ? _reads : _writes).Add(outcome, sentNanos, tookNanos, isUsual);

        // A generator that sends nothing while an operation is due has paused. One that is merely behind has not.
        var idleNanos = Math.Min(lagNanos, sentNanos - _lastSentNanos);
        _lastSentNanos = Math.Max(_lastSentNanos, sentNanos);
        if (idleNanos >= Heartbeat.ShortestPauseNanos)
        {
            AddPause(new Period(sentNanos - idleNanos, sentNanos));
        }
    }

    public void AddPause(Period pause) => pause.AppendTo(_pauses);

    public void AddProxyPause(Period pause) => _proxyPauses.Add(pause);

    /// <summary>Returns the pauses of the link proxy that a pause of the whole machine does not explain.</summary>
    public List<Period> ProxyPauses()
    {
        var own = Period.Union(_pauses);
        return Period.Union(_proxyPauses).FindAll(pause => pause.CoveredBy(own) < pause.Length / 2);
    }

    /// <summary>Returns the longest time for which the harness did not run.</summary>
    public long LongestPause(Period within) =>
        within.Among(Period.Union(_pauses)).Select(pause => pause.Within(within).Length).DefaultIfEmpty().Max();

    /// <summary>Returns the pauses of the harness and its link proxy, each with the time for its backlog.</summary>
    public List<Period> Pauses() => Period.Union(_pauses.Concat(_proxyPauses)
        .Select(pause => pause with { Until = pause.Until + Math.Min(pause.Length / 4, MaxBacklogNanos) }));

    public IReadOnlyList<Outage> Outages(Period within) => [.. Find(within).Select(found => found.Outage)];

    /// <summary>Returns the outages that reach into the measurement, and the downtime that they add up to.</summary>
    public (IReadOnlyList<Outage> Outages, IReadOnlyList<DowntimeMetrics> Downtime) Measure(
        IReadOnlyList<PhaseSpan> phases)
    {
        var measured = phases.Where(phase => PhaseNames.IsMeasured(phase.Name)).ToList();
        List<FoundOutage> found = [];
        if (measured.Count > 0)
        {
            var load = new Period(phases.First(phase => PhaseNames.IsShown(phase.Name)).StartNs, measured[^1].EndNs);
            found = Find(load).FindAll(each => each.Outage.EndNs > measured[0].StartNs);
        }

        var reads = Period.Union(found.SelectMany(each => each.Reads));
        var writes = Period.Union(found.SelectMany(each => each.Writes));
        var either = Period.Union(found.SelectMany(each => each.Either));
        var byPhase = measured.GroupBy(phase => phase.Name).Select(spans => Within(spans.Key, [.. spans]));
        return ([.. found.Select(each => each.Outage)], [.. byPhase, Within(PhaseNames.Measured, measured)]);

        DowntimeMetrics Within(string name, List<PhaseSpan> spans) =>
            new(name, Overlap(reads, spans), Overlap(writes, spans), Overlap(either, spans));
    }

    private static long Overlap(List<Period> down, List<PhaseSpan> spans) =>
        spans.Sum(span => new Period(span.StartNs, span.EndNs).CoveredBy(down));

    private List<FoundOutage> Find(Period within) => _reads.HasTrouble || _writes.HasTrouble
        ? new OutageFinder(_reads, _writes, Pauses(), within, IsClosedLoop).Find() : [];
}
