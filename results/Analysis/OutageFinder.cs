namespace Testbed.Results;

/// <summary>Finds the outages in a history. It knows nothing of faults, so it also finds those from outside.</summary>
internal static class OutageFinder
{
    private const long CalmNanos = Outage.CalmNanos;
    private const long WindowNanos = ServiceLog.WindowNanos;

    // A partial outage needs this share and number of requests, sent over this time. Anything less is stray errors.
    private const double SmallestShare = 0.05;
    private const int FewestAffected = 5;
    private const long ShortestPartialNanos = 2 * WindowNanos;

    /// <summary>An outage is total if nothing of one kind succeeded for this share of its length.</summary>
    private const double TotalShare = 0.9;

    /// <param name="pauses">The periods in which the harness did not run, disjoint and in order.</param>
    public static List<Outage> Find(ServiceLog reads, ServiceLog writes, List<Period> pauses, Period within)
    {
        List<Part> parts = [.. Parts(reads, pauses, within), .. Parts(writes, pauses, within)];
        List<Outage> outages = [];
        var countedUntil = within.From;
        foreach (var group in Chains(parts))
        {
            var whole = Hull(group);
            var counted = new Period(Math.Max(countedUntil, whole.From - WindowNanos), whole.Until);
            countedUntil = whole.Until + WindowNanos - 1;

            // Two short gaps in reads do not become a long one because writes were down in between.
            var ofOneKind = group.GroupBy(part => part.Log).SelectMany(Chains).ToList();
            var longest = ofOneKind.MaxBy(chain => Hull(chain).Length)!;
            var silent = longest.Where(part => !part.IsPartial).Sum(part => part.Period.Length);
            outages.Add(new Outage(whole.From, whole.Until, LengthOf(reads), LengthOf(writes))
            {
                HasEnded = whole.Until < within.Until,
                IsPartial = silent < TotalShare * Hull(longest).Length,
                UnobservedNs = longest.MaxBy(part => part.Period.Until)!.UnobservedNanos,
                Failed = FailedIn(reads, counted) + FailedIn(writes, counted),
            });

            long LengthOf(ServiceLog log) => ofOneKind.Max(chain => chain[0].Log == log ? Hull(chain).Length : 0);
        }

        return outages;
    }

    /// <summary>Groups the parts that reach each other, in order.</summary>
    private static IEnumerable<List<Part>> Chains(IEnumerable<Part> parts)
    {
        var all = parts.ToList();
        var reaches = Period.Union(all.Select(part => part.Reach));
        return all.GroupBy(part => part.Reach.Among(reaches).First()).OrderBy(chain => chain.Key.From)
            .Select(chain => chain.ToList());
    }

    private static Period Hull(List<Part> parts) =>
        new(parts.Min(part => part.Period.From), parts.Max(part => part.Period.Until));

    private static long FailedIn(ServiceLog log, Period period) =>
        log.Troubles(period.From, period.Until).Sum(trouble => (long)trouble.Failed + trouble.Shed);

    private static IEnumerable<Part> Parts(ServiceLog log, List<Period> pauses, Period within)
    {
        var total = Silences.Of(log, pauses, within).Where(silence => silence.IsEvident)
            .Select(silence => new Part(log, silence.Period, IsPartial: false, silence.UnobservedNanos)).ToList();
        var explained = Period.Union([.. total.Select(part => part.Period), .. pauses]);
        return total.Concat(Partial(log, explained, within).Select(each => new Part(log, each, IsPartial: true, 0)));
    }

    /// <summary>Finds the periods in which only some requests were served, as when one shard is down.</summary>
    private static IEnumerable<Period> Partial(ServiceLog log, List<Period> explained, Period within)
    {
        var troubles = log.Troubles(within.From, within.Until)
            .Where(trouble => Affected(trouble) >= Math.Max(1, SmallestShare * log.SentIn(trouble.Index)))
            .Where(trouble => !After(trouble, WindowNanos).Among(explained).Any()).ToList();
        var spells = Period.Union(troubles.Select(trouble => After(trouble, CalmNanos)));
        foreach (var spell in troubles.GroupBy(trouble => After(trouble, WindowNanos).Among(spells).First()))
        {
            var first = spell.First();
            var last = spell.Last();
            var sending = last.FirstSentNanos - first.FirstSentNanos;
            var sent = Enumerable.Range(0, (int)(last.Index - first.Index) + 1)
                .Sum(i => (long)log.SentIn(first.Index + i));
            var affected = spell.Sum(Affected);
            if (sending < ShortestPartialNanos || affected < Math.Max(FewestAffected, SmallestShare * sent))
            {
                continue;
            }

            // At the end of the run, a gap between failures that chance can explain is no recovery.
            var until = spell.Max(trouble => trouble.UnservedNanos);
            var chanceGap = Math.Clamp(FewestAffected * sending / affected, WindowNanos, CalmNanos);
            var hasEnded = within.Until - until > chanceGap;
            yield return new Period(first.FirstSentNanos, hasEnded ? until : within.Until).Within(within);
        }

        // If all requests are slow, the store is overloaded or is clearing a backlog.
        long Affected(ServiceLog.Trouble trouble) =>
            trouble.Failed + (log.SentIn(trouble.Index) > trouble.Failed + trouble.Slow ? trouble.Stuck : 0);

        static Period After(ServiceLog.Trouble trouble, long nanos) =>
            new(trouble.FirstSentNanos, trouble.FirstSentNanos + nanos);
    }

    private sealed record Part(ServiceLog Log, Period Period, bool IsPartial, long UnobservedNanos)
    {
        /// <summary>Parts whose reaches overlap are one outage, so that a stray success does not split it.</summary>
        public Period Reach
        {
            get
            {
                var margin = IsPartial ? CalmNanos / 2 : WindowNanos / 4;
                return new Period(Period.From - margin, Period.Until + margin);
            }
        }
    }
}
