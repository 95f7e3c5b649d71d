using HdrHistogram;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>Aggregates the per-phase histograms into rows for the summary and for latency.csv.</summary>
internal sealed class MetricSummary(PhaseBook phases, long endNanos)
{
    /// <summary>The number of percentile ticks per half distance to 100 %. This is HdrHistogram's default.</summary>
    private const int SpectrumTicks = 5;

    private readonly IReadOnlyList<PhaseSpan> _spans = phases.Spans(endNanos);
    private readonly PhaseCell?[] _measured = phases.Sum(PhaseNames.IsMeasured);

    public IEnumerable<LatencyRow> LatencyRows()
    {
        foreach (var (phase, cells) in AllCells())
        {
            for (var i = 0; i < cells.Length; i++)
            {
                if (cells[i] is not { } cell)
                {
                    continue;
                }

                foreach (var row in Spectrum(phase, i, LatencyRow.OfLatency, cell.Latency)
                    .Concat(Spectrum(phase, i, "service", cell.Service))
                    .Concat(Spectrum(phase, i, "lag", cell.Lag)))
                {
                    yield return row;
                }
            }
        }
    }

    /// <summary>Returns the histograms behind the summary's latencies of the measurement and of its phases.</summary>
    public IEnumerable<PhaseAnswers> Answers()
    {
        foreach (var (phase, cells) in AllCells().Where(each => PhaseNames.IsMeasured(each.Phase)))
        {
            var spans = _spans.Where(span => phase == PhaseNames.Measured
                ? PhaseNames.IsMeasured(span.Name) : span.Name == phase).ToList();
            foreach (var type in Enum.GetValues<OperationType>())
            {
                if (spans.Count > 0 && Answered(type, cells, cell => cell.Latency) is { } latency)
                {
                    var time = new Period(spans[0].StartNs, spans[^1].EndNs);
                    yield return new PhaseAnswers(OperationNames.Of(type), phase, time, latency);
                }
            }
        }
    }

    public RunMetrics ToMetrics(Dictionary<string, long> reasons, long clamped, string? problem)
    {
        var measuredNs = _spans.Where(span => PhaseNames.IsMeasured(span.Name))
            .Sum(span => span.EndNs - span.StartNs);
        var operations = new List<OperationSummary>();
        foreach (var (phase, cells) in AllCells())
        {
            var nanos = phase == PhaseNames.Measured
                ? measuredNs
                : _spans.Where(span => span.Name == phase).Sum(span => span.EndNs - span.StartNs);
            for (var type = 0; type < OperationNames.Count; type++)
            {
                if (Metrics(phase, (OperationType)type, cells, nanos) is { } metrics)
                {
                    operations.Add(metrics);
                }
            }
        }

        LongHistogram? lag = null;
        var poolWait = new PoolWaitSums();
        foreach (var cell in _measured.OfType<PhaseCell>())
        {
            Histograms.Merge(ref lag, cell.Lag);
            poolWait.Add(cell.PoolWait);
        }

        var every = phases.Sum(_ => true);
        var measured = operations.Where(metrics => metrics.Phase == PhaseNames.Measured).ToList();
        var shed = measured.Sum(metrics => metrics.Shed);
        var offered = measured.Sum(metrics => metrics.Offered);
        return new RunMetrics
        {
            Phases = _spans,
            MeasuredNs = measuredNs,
            Operations = operations,
            ScheduleLagP99Ns = lag is null ? null : lag.GetValueAtPercentile(99),
            PoolWait = poolWait.ToMetrics(),
            Attempted = offered - shed,
            Offered = offered,
            Corrupt = Enumerable.Range(0, OperationNames.Count).Sum(type =>
                every[Window.CellOf((OperationType)type, Outcome.Corrupt)]?.Count ?? 0),
            Reasons =
            [
                .. reasons.OrderByDescending(pair => pair.Value)
                    .ThenBy(pair => pair.Key, StringComparer.Ordinal),
            ],
            Clamped = clamped,
            Problem = problem,
        };
    }

    private IEnumerable<(string Phase, PhaseCell?[] Cells)> AllCells()
    {
        foreach (var name in phases.Names)
        {
            yield return (name, phases.Sum(other => other == name));
        }

        yield return (PhaseNames.Measured, _measured);
    }

    /// <summary>Merges a histogram over the outcomes that are answers. Returns null if there was no answer.</summary>
    private static LongHistogram? Answered(OperationType type, PhaseCell?[] cells, Func<PhaseCell, LongHistogram?> part)
    {
        LongHistogram? sum = null;
        foreach (var outcome in Enum.GetValues<Outcome>().Where(outcome => outcome.IsAnswer()))
        {
            Histograms.Merge(ref sum, cells[Window.CellOf(type, outcome)] is { } cell ? part(cell) : null);
        }

        return sum;
    }

    private static OperationSummary? Metrics(string phase, OperationType type, PhaseCell?[] cells, long nanos)
    {
        long Count(Outcome outcome) => cells[Window.CellOf(type, outcome)]?.Count ?? 0;

        long Sum(Func<PhaseCell, long> count) => Enum.GetValues<Outcome>()
            .Select(outcome => cells[Window.CellOf(type, outcome)]).OfType<PhaseCell>().Sum(count);

        var latency = Answered(type, cells, cell => cell.Latency);
        var service = Answered(type, cells, cell => cell.Service);
        long degraded = 0;
        long all = 0;
        long answeredAfterRetry = 0;
        for (var outcome = 0; outcome < OutcomeNames.Count; outcome++)
        {
            var cell = cells[Window.CellOf(type, (Outcome)outcome)];
            all += cell?.Count ?? 0;
            degraded += cell?.Degraded ?? 0;
            if (((Outcome)outcome).IsAnswer())
            {
                answeredAfterRetry += cell?.Retried ?? 0;
            }
        }

        if (all == 0)
        {
            return null;
        }

        var fills = cells[Window.CellOf(type, Outcome.Ok)]?.Fills ?? 0;
        var good = Count(Outcome.Ok) + Count(Outcome.NotFound) - fills;
        return new OperationSummary(
            phase, OperationNames.Of(type), Count(Outcome.Ok), Count(Outcome.NotFound),
            Count(Outcome.Failed), Count(Outcome.Unknown), Count(Outcome.Corrupt),
            Count(Outcome.Shed), nanos > 0 ? Math.Round(good / (nanos / 1e9), 3) : 0,
            Histograms.MicrosAt(latency, 50), Histograms.MicrosAt(latency, 90),
            Histograms.MicrosAt(latency, 99),
            Histograms.MicrosAt(latency, 99.9), Histograms.MaxMicros(latency),
            Histograms.MicrosAt(service, 50),
            Histograms.MicrosAt(service, 99), degraded, Offered(990), Offered(500), Offered(900),
            Offered(999), Offered(950))
        {
            Aborted = Count(Outcome.Aborted),
            Retries = Sum(cell => cell.Retries),
            Requests = Sum(cell => cell.Requests),
            Resends = Sum(cell => cell.Resends),
            Unsent = Sum(cell => cell.Unsent),
            HeldBack = Sum(cell => cell.HeldBack),
            AnsweredAfterRetry = answeredAfterRetry,
            LatencyMeanUs = Histograms.MeanMicros(latency),
            ServiceMeanUs = Histograms.MeanMicros(service),
        };

        // Unanswered operations count as infinitely slow. Null stands for an infinite percentile.
        double? Offered(int perMille) => Histograms.MicrosOfRank(latency, LatencyPoint.Rank(all, perMille));
    }

    private static IEnumerable<LatencyRow> Spectrum(
        string phase, int cell, string kind, LongHistogram? histogram)
    {
        if (histogram is null || histogram.TotalCount == 0)
        {
            yield break;
        }

        var operation = OperationNames.Of(Window.TypeOf(cell));
        var outcome = OutcomeNames.Of(Window.OutcomeOf(cell));
        foreach (var point in histogram.Percentiles(SpectrumTicks))
        {
            yield return new LatencyRow(
                phase, operation, outcome, kind, point.PercentileLevelIteratedTo,
                Histograms.Micros(point.ValueIteratedTo), point.TotalCountToThisValue);
        }
    }
}
