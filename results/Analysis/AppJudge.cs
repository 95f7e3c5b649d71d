namespace Testbed.Results;

/// <summary>Relates the outages of the user's application to the faults, and to the database's outages.</summary>
public static class AppJudge
{
    /// <summary>An application that is down for less than this beyond the database came back with it.</summary>
    public const long LaterNanos = Outage.CalmNanos;

    /// <param name="calls">See <see cref="AppLog"/>.</param>
    /// <param name="stalls">See <see cref="AppLog"/>.</param>
    /// <param name="plansFaults">True if the run was meant to have faults, even if it made none.</param>
    public static AppMetrics Of(
        string request, IReadOnlyList<AppCall> calls, int rate, long endNanos, IReadOnlyList<AppliedFault> faults,
        IReadOnlyList<Outage> database, bool plansFaults, List<Period>? stalls = null)
    {
        List<long> starts = [.. faults.Select(fault => fault.StartNs)];
        var calmUntil = starts.Concat(database.Where(outage => !outage.IsStall).Select(outage => outage.StartNs))
            .Append(endNanos).Min();
        var log = new AppLog(calls, calmUntil, endNanos, rate, stalls);
        var own = OutagesOf(log, database, [.. starts, .. database.Select(outage => outage.StartNs)]);
        var incidents = Incidents.Group(faults, database, own, log.SlowNanos)
            .Where(each => each.Faults.Count + each.AppOutages.Count > 0 || each.Outages.Any(one => !one.IsStall));

        var health = log.Health;
        if (health is AppHealth.Partial or AppHealth.Down && plansFaults && (faults.Count == 0 || WasFailingBefore()))
        {
            health = AppHealth.FailedBeforeFault;
        }
        else if (health is AppHealth.Partial or AppHealth.Down && database.Any(IsTooRecent))
        {
            health = AppHealth.Unclear;
        }

        var gaps = log.Gaps.FindAll(gap => gap.Length >= Outage.CalmNanos);
        if (health == AppHealth.Refusing)
        {
            gaps.Add(new Period(log.LastJudgedNanos, endNanos));
        }

        var recoveries = incidents.Select(each => Describe(each, log, gaps, IsOpen(each) ? health : null));
        return new AppMetrics(request, health, endNanos, [.. recoveries])
        {
            RequestsPerSecond = rate,
            Sent = calls.Count,
            Succeeded = calls.Count(call => call.IsOk),
            RateLimited = calls.Count(call => call.Reply == AppReply.RateLimited),
            LastFailure = log.LastFailure,
            FailingShare = log.FailingShare,
        };

        bool WasFailingBefore()
        {
            var before = starts.Min() - log.SlowNanos;
            return own[^1].StartNs < before && calls.Where(call => call.SentNanos < before).ToList() is [_, ..] early
                && new AppLog(early, calmUntil, before, rate, stalls).Health
                    is not (AppHealth.Steady or AppHealth.Serving);
        }

        // The application cannot be blamed until it has had the time to notice that the database is back.
        bool IsTooRecent(Outage outage) => !outage.IsStall
            && (!outage.HasEnded || outage.EndNs + ServiceRules.RecoveryNanos - LaterNanos > endNanos);

        bool IsOpen(Incident incident) => incident.AppOutages.Any(outage => outage.EndNs >= endNanos);
    }

    private static List<AppOutage> OutagesOf(AppLog log, IReadOnlyList<Outage> database, List<long> causeStarts)
    {
        // A brief stall while the database serves is the application's ordinary latency.
        var down = Period.Union(database.Select(Period.Of));
        var found = log.Outages()
            .Where(each => !each.IsStall || each.LengthNs >= log.SlowNanos || Period.Of(each).Among(down).Any())
            .Select(each => new AppOutage(each.StartNs, each.EndNs, each.IsPartial)
            {
                IsPartlyHidden = each.HiddenNs > 0,
            }).ToList();
        if (log.Health is AppHealth.Partial or AppHealth.Down)
        {
            var since = Math.Min(causeStarts.Append(log.FailingSince()).Max(), log.Within.Until);
            found.Add(new AppOutage(since, log.Within.Until, log.Health == AppHealth.Partial));
        }

        // At this rate, chance splits a partial outage into pieces.
        List<AppOutage> joined = [];
        foreach (var next in found.OrderBy(each => each.StartNs))
        {
            var isFresh = causeStarts.Exists(start => start > joined.LastOrDefault()?.EndNs && start < next.EndNs);
            var reach = next.IsPartial && !isFresh ? ServiceRules.RecoveryNanos - LaterNanos : 0;
            if (joined is [.., var last] && next.StartNs <= last.EndNs + reach)
            {
                joined[^1] = new(last.StartNs, Math.Max(last.EndNs, next.EndNs), last.IsPartial || next.IsPartial)
                {
                    IsPartlyHidden = last.IsPartlyHidden || next.IsPartlyHidden,
                };
            }
            else
            {
                joined.Add(next);
            }
        }

        return joined;
    }

    /// <param name="health">The application's state at the end, or null if its outages had ended by then.</param>
    private static AppRecovery Describe(Incident incident, AppLog log, List<Period> gaps, AppHealth? health)
    {
        var (_, faults, database) = incident;
        var outages = incident.AppOutages;
        var down = outages.Sum(outage => outage.EndNs - outage.StartNs);
        var databaseDown = database.Sum(outage => outage.WriteNs > 0 ? outage.WriteTotalNs : outage.LengthNs);
        var times = database.Select(Period.Of).Concat(outages.Select(each => new Period(each.StartNs, each.EndNs)));
        var wasSeen = database.All(outage => outage.HasEnded) && !times.Any(IsUnseen)
            && !outages.Any(outage => outage.IsPartlyHidden);
        var outcome = health switch
        {
            AppHealth.Down => AppOutcome.NotBack,
            AppHealth.Partial => AppOutcome.InPart,
            _ when health is not null || !wasSeen => AppOutcome.Unknown,
            _ => down - databaseDown > LaterNanos ? AppOutcome.Later : AppOutcome.WithDatabase,
        };
        var failed = outages.Sum(each => log.FailedIn(new Period(each.StartNs - log.IntervalNanos, each.EndNs)));
        int[] faultIds = [.. faults.Select(fault => fault.Id)];
        return new AppRecovery(incident.StartNs, faultIds, outcome, down, databaseDown, failed, outages);

        bool IsUnseen(Period time) => (time with { Until = time.Until + LaterNanos }).Among(gaps).Any();
    }
}
