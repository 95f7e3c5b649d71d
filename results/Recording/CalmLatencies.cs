using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// Computes the latency of the seconds that neither an outage nor a long pause of the harness touches.
/// </summary>
public static class CalmLatencies
{
    private const long SecondNanos = 1_000_000_000;

    /// <param name="lines">The lines of <c>histograms.hlog</c>.</param>
    public static IReadOnlyList<CalmLatency> Of(IEnumerable<string> lines, RunMetrics metrics, long fromNanos)
    {
        // An outage also hits the requests that were in flight when it began.
        var down = Period.Union(
            metrics.Outages.Select(each => new Period(each.StartNs - WindowRow.LengthNanos, each.EndNs)));
        var skipped = Period.Union([.. down, .. metrics.LongPauses]);
        OrderedDictionary<(string When, string Operation), Tally> tallies = [];
        foreach (var line in lines)
        {
            var start = (long)HistogramLines.Start(line) * SecondNanos;
            var second = new Period(start, start + SecondNanos);
            if (second.From < fromNanos || second.Until > fromNanos + metrics.MeasuredNs || second.Among(skipped).Any()
                || HistogramLines.Tag(line).Split('=', '.') is not [_, var operation, var outcome])
            {
                continue;
            }

            var key = (When(second, down), operation);
            if (!tallies.TryGetValue(key, out var tally))
            {
                tally = new Tally();
                tallies.Add(key, tally);
            }

            var histogram = HistogramText.Decode(HistogramLines.Encoded(line));
            tally.Sent += histogram.TotalCount;
            if (OutcomeNames.IsAnswer(outcome))
            {
                tally.Answers.Add(histogram);
            }
        }

        return [.. tallies.Select(each => new CalmLatency(
            each.Key.When, each.Key.Operation, each.Value.Sent, each.Value.At(500), each.Value.At(990)))];
    }

    private static string When(Period second, List<Period> down)
    {
        if (second.From < down[0].From)
        {
            return CalmLatency.Before;
        }

        return second.From < down[^1].From ? CalmLatency.Between : CalmLatency.After;
    }

    private sealed class Tally
    {
        public IntervalHistogram Answers { get; } = new();

        public long Sent { get; set; }

        public double? At(int perMille) => Histograms.MicrosOfRank(Answers, LatencyPoint.Rank(Sent, perMille));
    }
}
