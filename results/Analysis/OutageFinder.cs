namespace Testbed.Results;

/// <summary>An outage, with the periods of it that count as downtime of reads, of writes, and of either.</summary>
internal sealed record FoundOutage(Outage Outage, List<Period> Reads, List<Period> Writes, List<Period> Either);

/// <summary>Finds the outages in a history. It knows nothing of faults, so it also finds those from outside.</summary>
/// <param name="pauses">The periods in which the harness did not run, disjoint and in order.</param>
/// <param name="within">The time of the load, including the warm-up.</param>
/// <param name="isClosedLoop">True if each client waits for its answer before it sends again.</param>
internal sealed class OutageFinder(
    ServiceLog reads, ServiceLog writes, List<Period> pauses, Period within, bool isClosedLoop)
{
    private const long CalmNanos = Outage.CalmNanos;
    private const long WindowNanos = ServiceLog.WindowNanos;

    // A partial outage needs this share and number of requests, sent over this time. Anything less is stray errors.
    private const double SmallestShare = 0.05;
    private const int FewestAffected = 5;
    private const long ShortestPartialNanos = 2 * WindowNanos;

    /// <summary>An outage is total if nothing of one kind succeeded for this share of its length.</summary>
    private const double TotalShare = 0.9;

    /// <summary>This many unaffected requests on each side show that an outage is not part of a longer one.</summary>
    private const int CalmRequests = 100;

    /// <summary>Finds the outages in the log of one kind of request that is sent at a fixed rate.</summary>
    public static IEnumerable<Outage> Find(ServiceLog log, List<Period> pauses, Period within) =>
        new OutageFinder(new ServiceLog(), log, pauses, within, isClosedLoop: false).Find().Select(each => each.Outage);

    public List<FoundOutage> Find()
    {
        List<FoundOutage> outages = [];
        var countedUntil = within.From;
        foreach (var group in Chains(Parts()))
        {
            var whole = Hull(group);
            var counted = new Period(Math.Max(countedUntil, whole.From - WindowNanos), whole.Until);
            countedUntil = whole.Until + WindowNanos - 1;
            outages.Add(Describe(group, FailedIn(reads, counted) + FailedIn(writes, counted)));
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

    private static bool IsTotal(List<Part> chain) =>
        chain.Where(part => !part.IsPartial).Sum(part => part.Period.Length) >= TotalShare * Hull(chain).Length;

    private FoundOutage Describe(List<Part> group, long failed)
    {
        // Two short gaps in reads do not become a long one because writes were down in between.
        var ofOneKind = group.GroupBy(part => part.Log).SelectMany(Chains).ToList();
        var longest = ofOneKind.MaxBy(chain => Hull(chain).Length)!;
        var whole = Hull(group);
        var lastStart = group.Where(part => part.IsEvident).Max(part => part.Period.From);
        var isPartial = !IsTotal(longest) || group.Exists(part => part.HasTimedOut && part.Period.Until <= lastStart);
        var proven = new Period(group.Min(part => part.Proven.From), group.Max(part => part.Proven.Until));
        var untrimmed = new Period(group.Min(part => part.Untrimmed.From), group.Max(part => part.Untrimmed.Until));
        var outage = new Outage(whole.From, whole.Until, LengthOf(reads), LengthOf(writes))
        {
            WriteTotalNs = ofOneKind.Where(chain => chain[0].Log == writes).Sum(chain => Hull(chain).Length),
            WasUnderWay = !HasAnswerBefore(whole.From),
            HasEnded = untrimmed.Until < within.Until,
            IsPartial = isPartial,
            HiddenNs = untrimmed.Length - whole.Length,
            UnobservedNs = longest.MaxBy(part => part.Period.Until)!.UnobservedNanos,
            MinLengthNs = Math.Clamp(proven.Length, 0, whole.Length),
            Failed = failed,
        };
        if (outage is { WasUnderWay: false, HasEnded: true, IsPartial: false })
        {
            outage = outage with { MaxLengthNs = MaxLength(group) };
        }

        var either = isPartial ? Period.Union([.. Down(reads), .. Down(writes)]) : [whole];
        return new FoundOutage(outage, Down(reads), Down(writes), either);

        long LengthOf(ServiceLog log) => ofOneKind.Max(chain => chain[0].Log == log ? Hull(chain).Length : 0);

        List<Period> Down(ServiceLog log) => [.. ofOneKind.Where(chain => chain[0].Log == log).SelectMany(Silent)];

        IEnumerable<Period> Silent(List<Part> chain) => !isPartial && IsTotal(chain)
            ? [Hull(chain)] : chain.Where(part => !part.IsPartial).Select(part => part.Period);
    }

    /// <summary>Returns the upper bound of an outage's length, or null if the requests around it give none.</summary>
    private long? MaxLength(List<Part> group)
    {
        if (group.Exists(part => part.Possible is null))
        {
            return null;
        }

        var from = group.Min(part => part.Possible!.Value.From);
        var until = group.Max(part => part.Possible!.Value.Until);
        var isAlone = IsCalm((from / WindowNanos) - 1, step: -1) && IsCalm((until / WindowNanos) + 1, step: 1);
        return isAlone ? until - from : null;
    }

    private bool IsCalm(long window, int step)
    {
        var sent = 0;
        for (; sent < CalmRequests && window >= within.From / WindowNanos; window += step)
        {
            var start = window * WindowNanos;
            if (start >= within.Until)
            {
                break;
            }

            var troubles = reads.Troubles(start, start + 1).Concat(writes.Troubles(start, start + 1));
            if (troubles.Any(trouble => trouble.Failed + trouble.Stuck > 0))
            {
                return false;
            }

            sent += reads.SentIn(window) + writes.SentIn(window);
        }

        return true;
    }

    private bool HasAnswerBefore(long nanos)
    {
        for (var window = nanos / WindowNanos; window >= within.From / WindowNanos; window--)
        {
            if (IsBefore(reads.AnswersIn(window)) || IsBefore(writes.AnswersIn(window)))
            {
                return true;
            }
        }

        return false;

        bool IsBefore(ServiceLog.Answers? answers) => answers?.FirstNanos <= nanos;
    }

    private List<Part> Parts()
    {
        List<Silence> ofReads = [.. Silences.Of(reads, pauses, within)];
        List<Silence> ofWrites = [.. Silences.Of(writes, pauses, within)];
        var evident = Period.Union(ofReads.Concat(ofWrites).Where(each => each.IsEvident).Select(each => each.Period));
        return [.. Parts(reads, ofReads, evident), .. Parts(writes, ofWrites, evident)];
    }

    /// <param name="evident">The evident silences of both kinds. They confirm a rare kind's silence at that time.</param>
    private IEnumerable<Part> Parts(ServiceLog log, List<Silence> silences, List<Period> evident)
    {
        List<Part> total = [];
        foreach (var silence in silences)
        {
            var confirmed = silence.Period.Among(evident).Select(silence.Period.Within);
            total.AddRange(confirmed.Select(period => new Part(log, period, silence.Proven.Within(period))
            {
                IsEvident = silence.IsEvident,
                Possible = silence.Possible,
                Untrimmed = silence.IsEvident ? silence.Untrimmed : period,
                UnobservedNanos = silence.UnobservedNanos,
                HasTimedOut = isClosedLoop && silence.HasTimedOut,
            }));
        }

        var explained = Period.Union([.. total.Select(part => part.Period), .. pauses]);
        return total.Concat(Partial(log, explained));
    }

    /// <summary>Finds the periods in which only some requests were served, as when one shard is down.</summary>
    private IEnumerable<Part> Partial(ServiceLog log, List<Period> explained)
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
            var period = new Period(first.FirstSentNanos, hasEnded ? until : within.Until).Within(within);

            // A window's first and last slow request may be ordinary ones, if the usual latency is high.
            var blur = Math.Min(Fastest(first), WindowNanos) + (2 * Fastest(first));
            var proven = new Period(first.FirstSentNanos + blur, until - blur).Within(within);
            yield return new Part(log, period, proven) { IsPartial = true };
        }

        // If all requests are slow, the store is overloaded or is clearing a backlog.
        long Affected(ServiceLog.Trouble trouble)
        {
            var longest = trouble.UnservedNanos - trouble.FirstSentNanos;
            var isOvertaken = longest >= Silences.TimesUsualLatency * Fastest(trouble);
            return trouble.Failed + (isOvertaken ? trouble.Stuck : 0);
        }

        long Fastest(ServiceLog.Trouble trouble) => log.FastestSentIn(trouble.Index) ?? WindowNanos;

        static Period After(ServiceLog.Trouble trouble, long nanos) =>
            new(trouble.FirstSentNanos, trouble.FirstSentNanos + nanos);
    }

    private sealed record Part(ServiceLog Log, Period Period, Period Proven)
    {
        public bool IsPartial { get; init; }

        /// <summary>False if it counts only because the other kind of request was down at the same time.</summary>
        public bool IsEvident { get; init; } = true;

        public Period? Possible { get; init; }

        /// <inheritdoc cref="Silence.Untrimmed"/>
        public Period Untrimmed { get; init; } = Period;

        public long UnobservedNanos { get; init; }

        /// <summary>
        /// True if it ended because the clients of a closed loop gave up waiting. If a shard is down, they then get a
        /// few answers from the others, until they all wait again.
        /// </summary>
        public bool HasTimedOut { get; init; }

        /// <summary>Parts whose reaches overlap are one outage, so that a stray success does not split it.</summary>
        public Period Reach
        {
            get
            {
                var margin = IsPartial ? CalmNanos / 2 : WindowNanos / 4;
                return new Period(Period.From - margin, Period.Until + (HasTimedOut ? CalmNanos : margin));
            }
        }
    }
}
