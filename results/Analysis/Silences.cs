namespace Testbed.Results;

/// <summary>A period in which no request of one kind was answered, and which latency does not explain.</summary>
/// <param name="IsEvident">False if one or two stray failures or slow requests would look the same.</param>
/// <param name="UnobservedNanos">The time at its end in which no request tested the store.</param>
/// <param name="Proven">The latest possible start and the earliest possible end. Its length may be negative.</param>
/// <param name="Possible">The earliest possible start and the latest possible end. Null if no answer preceded it.</param>
internal sealed record Silence(Period Period, bool IsEvident, long UnobservedNanos, Period Proven, Period? Possible)
{
    /// <summary>True if its requests timed out, and none was still waiting when the store answered again.</summary>
    public bool HasTimedOut { get; init; }

    /// <summary>The period with the pauses at its ends, in which the store may have been up or down.</summary>
    public required Period Untrimmed { get; init; }
}

/// <summary>
/// Finds the periods from a request that got no prompt answer until the next answer to any request of its kind. They
/// count the same whether requests wait, fail or are dropped, and so do not depend on the timeout.
/// </summary>
internal static class Silences
{
    /// <summary>Shorter gaps are latency.</summary>
    public const long ShortestNanos = ServiceLog.WindowNanos;

    public const int TimesUsualLatency = 5;

    private const int FewestRequests = 3;
    private const int SamplesBefore = 9;
    private const int SamplesAfter = 5;
    private const long LongPauseNanos = 1_000_000_000;

    /// <param name="pauses">The periods in which the harness did not run, disjoint and in order.</param>
    public static IEnumerable<Silence> Of(ServiceLog log, List<Period> pauses, Period within)
    {
        var first = within.From / ShortestNanos;
        var latencies = new Queue<long>(
            Windows(log, first).Select(window => log.AnswersIn(window)?.FirstTookNanos).OfType<long>()
                .Take(SamplesBefore));
        var lastAnswer = within.From;
        var silentUntil = within.From;
        for (var window = first; window <= log.WindowCount && lastAnswer < within.Until; window++)
        {
            var answers = log.AnswersIn(window);
            if (answers is null && window < log.WindowCount)
            {
                continue;
            }

            var gap = new Period(lastAnswer, answers?.FirstNanos ?? within.Until).Within(within);
            var nextSent = answers?.FirstNanos - answers?.FirstTookNanos ?? within.Until;

            // At a low rate, the only request in flight may be on its way to a distant node.
            var isGap = gap.Length >= ShortestNanos
                && (answers is not { IsFirstUsual: true } || log.Troubles(gap.From - ShortestNanos, gap.Until).Any());
            if (isGap && In(log, pauses, gap, nextSent, Median(latencies)) is { } silence)
            {
                silentUntil = gap.Until;
                yield return lastAnswer > within.From ? silence : silence with { Possible = null };
            }

            // A request that waited through a silence must not make the next silence look usual.
            if (answers is { } sample && nextSent >= silentUntil)
            {
                latencies.Dequeue();
                latencies.Enqueue(sample.FirstTookNanos);
            }

            lastAnswer = Math.Max(lastAnswer, answers?.LastNanos ?? 0);
        }
    }

    /// <param name="gap">The time between two answers, in which there may also have been no request.</param>
    /// <param name="nextSent">When the request was sent whose answer ends the gap.</param>
    /// <param name="usual">The usual latency before the gap.</param>
    private static Silence? In(ServiceLog log, List<Period> pauses, Period gap, long nextSent, long usual)
    {
        // Requests and answers take time to travel, which blurs both ends.
        var travel = 2 * usual;

        // A request that was dropped before a later one was answered says nothing about this gap.
        var troubles = log.Troubles(gap.From - ShortestNanos, gap.Until)
            .Where(trouble => trouble.LastEndNanos > gap.From && trouble.FirstSentNanos < gap.Until)
            .Where(trouble => trouble.Failed == 0 || trouble.UnservedNanos >= gap.From - travel).ToList();
        var firstSent = troubles.Select(trouble => trouble.FirstSentNanos).Append(nextSent).Min();
        var untrimmed = new Period(firstSent, gap.Until).Within(gap);
        var period = Trim(untrimmed, pauses);
        if (period.Length < ShortestNanos || period.Length - period.CoveredBy(pauses) < ShortestNanos)
        {
            return null;
        }

        var waited = troubles.Select(each => new Period(each.FirstSentNanos, each.LastEndNanos).Within(period).Length)
            .DefaultIfEmpty(period.Length).Max();
        var isLong = waited >= ServiceLog.StuckNanos;
        var isStall = waited >= TimesUsualLatency * usual && (isLong || waited >= 2 * FastestAfter(log, gap));
        var failed = troubles.Sum(trouble => trouble.Failed);
        if (failed == 0 && !isStall)
        {
            return null;
        }

        var areMany = failed + troubles.Sum(trouble => trouble.Slow) >= FewestRequests;
        var isEvident = failed >= FewestRequests || (isStall && (areMany || isLong));

        // A failed request shows that the store was down when it was sent, and a waiting one until it was answered.
        var longWait = Math.Max(ShortestNanos, TimesUsualLatency * usual);
        var hasWaited = gap.Until - nextSent >= longWait;
        var lastProof = failed == 0 || hasWaited ? period.Until : troubles.Max(trouble => trouble.LastFailedNanos);
        lastProof = Math.Min(lastProof, period.Until);
        return new Silence(
            period, isEvident, Math.Max(0, Math.Min(nextSent, period.Until) - Math.Max(lastProof, period.From)),
            new Period(period.From + travel, lastProof - travel), new Period(gap.From - travel, gap.Until))
        {
            Untrimmed = untrimmed with { From = EarliestStart(untrimmed, period, pauses, gap) },
            HasTimedOut = !hasWaited
                && troubles.Exists(each => each.Failed > 0 && each.LastEndNanos - each.LastFailedNanos >= longWait),
        };
    }

    /// <summary>
    /// Removes a long pause of the harness from either end, since the store may have been up in it. A short one stays,
    /// because a busy machine often delays the harness just as it begins to handle failures.
    /// </summary>
    private static Period Trim(Period period, List<Period> pauses)
    {
        var trimmed = period;
        var longPause = Math.Clamp(period.Length / 4, ShortestNanos, LongPauseNanos);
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

    /// <summary>A paused harness sends nothing, so the store may have been down since that pause began.</summary>
    private static long EarliestStart(Period untrimmed, Period trimmed, List<Period> pauses, Period gap)
    {
        var starts = untrimmed.Among(pauses).Where(pause => pause.Until <= trimmed.From).Select(pause => pause.From);
        return Math.Max(gap.From, starts.Append(untrimmed.From).Min());
    }

    /// <summary>
    /// Returns the lowest latency of the requests sent soon after a gap. If it is about as long as the gap, the store
    /// has become slow instead of having stalled.
    /// </summary>
    private static long FastestAfter(ServiceLog log, Period gap) =>
        Windows(log, gap.Until / ShortestNanos).Select(log.FastestSentIn).OfType<long>().Take(SamplesAfter)
            .DefaultIfEmpty().Min();

    private static IEnumerable<long> Windows(ServiceLog log, long first)
    {
        for (var window = first; window < log.WindowCount; window++)
        {
            yield return window;
        }
    }

    private static long Median(Queue<long> latencies) => latencies.Order().ElementAtOrDefault(latencies.Count / 2);
}
