using Testbed.Operations;

namespace Testbed.Results;

public enum AppReply : byte
{
    /// <summary>No response has arrived yet.</summary>
    Pending,
    Ok,
    Failed,

    /// <summary>The application asked for a login.</summary>
    Denied,
    RateLimited,
}

/// <summary>One request to the user's application.</summary>
/// <param name="Words">The application's reaction, as in <see cref="AppMetrics.LastFailure"/>.</param>
public readonly record struct AppCall(long SentNanos, long TookNanos, AppReply Reply, string Words = "")
{
    public bool IsOk => Reply == AppReply.Ok;
}

/// <summary>The requests to the application, reduced to those that show whether it could serve.</summary>
public sealed class AppLog
{
    /// <summary>The rate for an application that sustains it.</summary>
    public const int RequestsPerSecond = 20;

    private const long BaselineNanos = 10_000_000_000;

    /// <summary>The time over which failures must recur for the application to count as back in part.</summary>
    private const long PartialNanos = 15_000_000_000;

    private const int FewestFailures = 5;

    /// <summary>Failures count as more frequent than before the first fault if chance explains them less.</summary>
    private const double MaxChance = 0.01;

    private readonly long _usualNanos;
    private readonly List<Period> _stalls;
    private readonly List<AppCall> _ended;
    private readonly List<AppCall> _baseline;
    private readonly List<AppCall> _judged;
    private readonly List<AppCall> _recent;
    private readonly AppCall[] _refusals;

    /// <param name="calls">The requests in the order of sending, from the time when the application served.</param>
    /// <param name="calmUntilNanos">The time of the first fault or outage of the database.</param>
    /// <param name="rate">The requests per second.</param>
    /// <param name="stalls">The periods in which the harness's relay carried nothing, disjoint and in order.</param>
    public AppLog(
        IReadOnlyList<AppCall> calls, long calmUntilNanos, long nowNanos, int rate, List<Period>? stalls = null)
    {
        _stalls = stalls ?? [];
        IntervalNanos = 1_000_000_000 / rate;
        Within = new Period(calls[0].SentNanos, nowNanos);
        var baselineEnd = Math.Min(Within.From + BaselineNanos, calmUntilNanos);
        var usual = calls.TakeWhile(call => call.SentNanos < baselineEnd).Where(call => call.IsOk)
            .Select(call => call.TookNanos).Order().ToList();
        _usualNanos = usual.ElementAtOrDefault(usual.Count / 2);
        SlowNanos = Math.Max(Outage.CalmNanos, 3 * usual.ElementAtOrDefault(usual.Count * 9 / 10));
        _ended = [.. Judged(calls)];

        // The application's health is judged without the requests that a stall may have failed or delayed.
        _judged = _ended.FindAll(call =>
            !new Period(call.SentNanos, call.SentNanos + call.TookNanos).Among(_stalls).Any());
        _baseline = [.. _judged.TakeWhile(call => call.SentNanos + call.TookNanos < baselineEnd)];

        var recentFrom = nowNanos - Math.Max(ServiceRules.RecoveryNanos, 2 * SlowNanos);
        _recent = SentIn(new Period(recentFrom, nowNanos));
        _refusals = [.. calls.Where(call => call.SentNanos >= recentFrom && call.Reply >= AppReply.Denied)];
        Health = Assess(hasAnswered: _judged.Exists(
            call => call.IsOk && call.SentNanos + call.TookNanos >= recentFrom));
    }

    public Period Within { get; }

    /// <summary>The time between two requests.</summary>
    public long IntervalNanos { get; }

    /// <summary>True if few of the recent requests failed or were slow.</summary>
    public bool IsMostlyServing => ServiceRules.IsServing(_recent.Count, Affected);

    /// <summary>True if the latest answers took much longer than the first ones, as when a queue grows.</summary>
    public bool IsFallingBehind
    {
        get
        {
            const int Count = 10;
            var times = _judged.Where(call => call.IsOk).Select(call => call.TookNanos).ToList();
            return times.Count >= 2 * Count
                && times.TakeLast(Count).Min() > times.Take(Count).Order().ElementAt(Count / 2) + Outage.CalmNanos;
        }
    }

    /// <summary>The latency above which a request has waited for something unusual.</summary>
    public long SlowNanos { get; }

    public AppHealth Health { get; }

    public long LastJudgedNanos => _judged.LastOrDefault().SentNanos;

    public double FailingShare => (double)_recent.Count(call => !call.IsOk) / Math.Max(1, _recent.Count);

    /// <inheritdoc cref="AppMetrics.LastFailure"/>
    public string? LastFailure
    {
        get
        {
            if (Health == AppHealth.Refusing)
            {
                return _refusals[^1].Words;
            }

            // An error says more than the requests that are still waiting for theirs.
            var failures = _judged.FindAll(call => !call.IsOk);
            var latest = failures.OrderBy(call => (call.Reply != AppReply.Pending && IsFresh(call), call.SentNanos));
            return failures.Count == 0 ? null : latest.Last().Words;

            bool IsFresh(AppCall call) => call.SentNanos + call.TookNanos >= Within.Until - ServiceRules.RecoveryNanos;
        }
    }

    /// <summary>The periods in which the harness paused, was refused, or its relay stalled.</summary>
    public List<Period> Gaps => Period.Union(_stalls.Concat(
        from pair in _ended.Zip(_ended.Skip(1))
        where pair.Second.SentNanos - pair.First.SentNanos > 5 * IntervalNanos
        let answered = pair.Second.IsOk && pair.Second.TookNanos < SlowNanos ? pair.Second.TookNanos : 0
        select new Period(pair.First.SentNanos + IntervalNanos, pair.Second.SentNanos + answered)));

    private int Affected => _recent.Count(call => !call.IsOk || call.TookNanos >= SlowNanos);

    public long FailedIn(Period period) => SentIn(period).Count(call => !call.IsOk);

    /// <summary>Finds the outages by the rules for a store's, without the failures that were usual before.</summary>
    public IEnumerable<Outage> Outages()
    {
        var log = new ServiceLog();
        foreach (var call in _ended)
        {
            // A request is affected only from when its answer was due, or a slow application's outage would begin
            // too early.
            var isAffected = !call.IsOk || call.TookNanos >= SlowNanos;
            var delay = isAffected ? Math.Min(call.TookNanos, _usualNanos) : 0;
            var outcome = call.IsOk ? Outcome.Ok : Outcome.Unknown;
            log.Add(outcome, call.SentNanos + delay, call.TookNanos - delay, isUsual: call.TookNanos < SlowNanos / 3);
        }

        return OutageFinder.Find(log, Gaps, Within).Where(outage => !outage.IsPartial || IsUnusual(outage));

        bool IsUnusual(Outage outage)
        {
            var calls = SentIn(new Period(outage.StartNs - IntervalNanos, outage.EndNs));
            var affected = calls.Count(call => !call.IsOk || call.TookNanos >= SlowNanos);
            return IsBeyondChance(affected, calls.Count, _baseline.Count(call => !call.IsOk), _baseline.Count);
        }
    }

    /// <summary>Returns the start of the failures that have recurred until now.</summary>
    public long FailingSince()
    {
        var since = Within.Until;
        foreach (var call in Enumerable.Reverse(_judged).Where(call => !call.IsOk))
        {
            if (since - call.SentNanos > ServiceRules.RecoveryNanos + SlowNanos)
            {
                break;
            }

            since = call.SentNanos;
        }

        return since;
    }

    /// <summary>Returns the numbers of successes before, between and after the runs of failures.</summary>
    private static List<int> Streaks(List<AppCall> calls)
    {
        List<int> streaks = [0];
        foreach (var call in calls)
        {
            if (call.IsOk)
            {
                streaks[^1]++;
            }
            else if (streaks[^1] > 0)
            {
                streaks.Add(0);
            }
        }

        return streaks;
    }

    /// <summary>Tests whether events are more frequent than in the baseline, with the binomial distribution.</summary>
    private static bool IsBeyondChance(int events, int trials, int eventsBefore, int trialsBefore)
    {
        var all = events + eventsBefore;
        var share = (double)trials / Math.Max(1, trials + trialsBefore);
        var term = Math.Pow(share, all);
        var chance = term;
        for (var earlier = 1; earlier <= eventsBefore; earlier++)
        {
            term *= (all - earlier + 1.0) / earlier * (1 - share) / share;
            chance += term;
        }

        return events >= FewestFailures && chance < MaxChance;
    }

    private IEnumerable<AppCall> Judged(IReadOnlyList<AppCall> calls)
    {
        var successes = calls.Where(call => call.IsOk).DefaultIfEmpty().ToList();
        var lastSent = successes[^1].SentNanos;
        var lastAnswered = successes.Max(call => call.SentNanos + call.TookNanos);
        foreach (var call in calls)
        {
            // A token that works again had not expired, so the application had failed to look it up.
            var isOvertaken = call.SentNanos < lastSent;
            var waited = Within.Until - call.SentNanos;
            if (call.Reply is AppReply.Ok or AppReply.Failed || (call.Reply == AppReply.Denied && isOvertaken))
            {
                yield return call;
            }
            else if (call.Reply == AppReply.Pending && waited >= SlowNanos
                && (isOvertaken || Within.Until - lastAnswered >= SlowNanos))
            {
                yield return call with { TookNanos = waited, Words = "gives no answer" };
            }
        }
    }

    private AppHealth Assess(bool hasAnswered)
    {
        var failed = _recent.Count(call => !call.IsOk);
        if (!hasAnswered && failed >= FewestFailures)
        {
            return AppHealth.Down;
        }

        if (!hasAnswered)
        {
            return _refusals.Length > 0 ? AppHealth.Refusing : AppHealth.Unclear;
        }

        if (failed > 0 && DoFailuresRecur())
        {
            return AppHealth.Partial;
        }

        // A rate limit that has let nothing pass for a while may not do so again.
        if (_recent is not [.., { IsOk: true } last] || _refusals.Any(
            call => call.SentNanos > last.SentNanos + (call.Reply == AppReply.Denied ? 0 : Outage.CalmNanos)))
        {
            return AppHealth.Unclear;
        }

        // Stray failures are normal only for an application that had some before.
        var isAsBefore = _baseline.Exists(call => !call.IsOk) && IsMostlyServing;
        return Affected == 0 || isAsBefore ? AppHealth.Steady : AppHealth.Serving;
    }

    /// <summary>Counts runs of failures, so that an outage which has just ended counts only once.</summary>
    private bool DoFailuresRecur()
    {
        var streaks = Streaks(SentIn(new Period(Within.Until - PartialNanos, Within.Until)));
        var before = Streaks(_baseline);
        return IsBeyondChance(streaks.Count - 1, streaks.Sum(), before.Count - 1, before.Sum())
            && streaks[^1] <= 3 * streaks.Skip(1).SkipLast(1).Max();
    }

    private List<AppCall> SentIn(Period period) =>
        _judged.FindAll(call => call.SentNanos >= period.From && call.SentNanos <= period.Until);
}
