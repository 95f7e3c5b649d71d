namespace Testbed.Results;

/// <summary>A period in which no request of one kind was answered.</summary>
/// <param name="IsEvident">False if a slow store, or a lone failure at a low rate, would look the same.</param>
/// <param name="UnobservedNanos">The time at its end in which no request tested the store.</param>
internal readonly record struct Silence(Period Period, bool IsEvident, long UnobservedNanos);

/// <summary>
/// Finds the periods from a request that got no prompt answer until the next answer to any request of its kind. They
/// count the same whether requests wait, fail or are dropped, and so do not depend on the timeout.
/// </summary>
internal static class Silences
{
    /// <summary>Shorter gaps are latency.</summary>
    public const long ShortestNanos = ServiceLog.WindowNanos;

    private const int FewestRequests = 3;

    /// <summary>A wait of this length is evidence even if fewer than <see cref="FewestRequests"/> waited.</summary>
    private const long LoneWaitNanos = 1_000_000_000;

    private const int TimesUsualLatency = 5;
    private const int LatencySamples = 9;

    /// <param name="pauses">The periods in which the harness did not run, disjoint and in order.</param>
    public static IEnumerable<Silence> Of(ServiceLog log, List<Period> pauses, Period within)
    {
        var lastAnswer = within.From;
        for (var window = within.From / ShortestNanos; window <= log.WindowCount && lastAnswer < within.Until; window++)
        {
            var answers = log.AnswersIn(window);
            if (answers is null && window < log.WindowCount)
            {
                continue;
            }

            var gap = new Period(lastAnswer, answers?.FirstNanos ?? within.Until).Within(within);
            var nextSent = answers?.FirstNanos - answers?.FirstTookNanos ?? within.Until;
            if (gap.Length >= ShortestNanos && In(log, pauses, gap, nextSent) is { } silence)
            {
                yield return silence;
            }

            lastAnswer = Math.Max(lastAnswer, answers?.LastNanos ?? 0);
        }
    }

    /// <param name="gap">The time between two answers, in which there may also have been no request.</param>
    /// <param name="nextSent">When the request was sent whose answer ends the gap.</param>
    private static Silence? In(ServiceLog log, List<Period> pauses, Period gap, long nextSent)
    {
        // A request that was dropped long before says nothing about this gap, even if it has not timed out yet.
        var troubles = log.Troubles(gap.From - ShortestNanos, gap.Until)
            .Where(trouble => trouble.LastEndNanos > gap.From && trouble.FirstSentNanos < gap.Until).ToList();
        var firstSent = troubles.Select(trouble => trouble.FirstSentNanos).Append(nextSent).Min();
        var period = Trim(new Period(firstSent, gap.Until).Within(gap), pauses);
        if (period.Length < ShortestNanos || period.Length - period.CoveredBy(pauses) < ShortestNanos)
        {
            return null;
        }

        var lastEnd = troubles.Select(trouble => trouble.LastEndNanos).DefaultIfEmpty(gap.Until).Max();
        var waited = Math.Min(lastEnd, period.Until) - period.From;
        var failed = troubles.Sum(trouble => trouble.Failed);
        var areMany = failed + troubles.Sum(trouble => trouble.Slow) >= FewestRequests;
        var isEvident = failed >= FewestRequests
            || ((areMany || waited >= LoneWaitNanos) && waited >= TimesUsualLatency * UsualLatency(log, gap));
        var lastProof = troubles.Select(trouble => trouble.UnservedNanos).Append(period.From).Max();
        return new Silence(period, isEvident, Math.Max(0, Math.Min(nextSent, period.Until) - lastProof));
    }

    /// <summary>
    /// Removes a long pause of the harness from either end, since the store may have been up in it. A short one stays,
    /// because a busy machine often delays the harness just as it begins to handle failures.
    /// </summary>
    private static Period Trim(Period period, List<Period> pauses)
    {
        var trimmed = period;
        var longPause = Math.Clamp(period.Length / 4, ShortestNanos, LoneWaitNanos);
        foreach (var pause in period.Among(pauses).Where(pause => pause.Length >= longPause))
        {
            if (pause.From < trimmed.From + ShortestNanos)
            {
                trimmed = trimmed with { From = pause.Until };
            }
            else if (pause.Until > period.Until - ShortestNanos)
            {
                return trimmed with { Until = pause.From };
            }
        }

        return trimmed;
    }

    /// <summary>Returns the median of a few latencies before the gap, or after it at the start of a run.</summary>
    private static long UsualLatency(ServiceLog log, Period gap)
    {
        var last = (int)Math.Min(gap.From / ShortestNanos, log.WindowCount);
        var before = Enumerable.Range(0, last + 1).Select(back => last - back);
        var after = Enumerable.Range(last + 1, (int)log.WindowCount - last);
        var latencies = before.Concat(after).Select(window => log.AnswersIn(window)?.FirstTookNanos).OfType<long>()
            .Take(LatencySamples).Order().ToList();
        return latencies.ElementAtOrDefault(latencies.Count / 2);
    }
}
