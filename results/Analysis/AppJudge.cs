namespace Testbed.Results;

/// <summary>A fault, from its start until the cluster was complete again.</summary>
public sealed record AppIncident(int FaultId, Period Time);

/// <summary>Relates the outages of the user's application to the faults, and to the database's outages.</summary>
public static class AppJudge
{
    /// <summary>An application that is down for less than this beyond the database came back with it.</summary>
    public const long LaterNanos = Outage.CalmNanos;

    /// <param name="calls">See <see cref="AppLog"/>.</param>
    /// <param name="plansFaults">True if the run was meant to have faults, even if it made none.</param>
    public static AppMetrics Of(
        string request, IReadOnlyList<AppCall> calls, int rate, long endNanos, IReadOnlyList<AppIncident> faults,
        IReadOnlyList<Outage> database, bool plansFaults)
    {
        List<Part> causes =
        [
            .. faults.Select(fault => new Part(fault.Time) { FaultId = fault.FaultId }),
            .. database.Select(outage => new Part(TimeOf(outage)) { Database = outage }),
        ];
        var calmUntil = causes.Where(part => part.Database is not { IsStall: true })
            .Min(part => (long?)part.Time.From) ?? endNanos;
        var log = new AppLog(calls, calmUntil, endNanos, rate);
        var own = OutagesOf(log, database, [.. causes.Select(part => part.Time.From)]);
        var effects = own.Select(outage => new Part(new Period(outage.StartNs, outage.EndNs)) { App = outage });
        var episodes = Episodes(causes.Concat(effects), log.SlowNanos);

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

        var recoveries = episodes.Select(parts => Describe(parts, log, gaps, IsOpen(parts) ? health : null));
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
            var before = faults.Min(fault => fault.Time.From) - log.SlowNanos;
            return own[^1].StartNs < before && calls.Where(call => call.SentNanos < before).ToList() is [_, ..] early
                && new AppLog(early, calmUntil, before, rate).Health is not (AppHealth.Steady or AppHealth.Serving);
        }

        // The application cannot be blamed until it has had the time to notice that the database is back.
        bool IsTooRecent(Outage outage) => !outage.IsStall
            && (!outage.HasEnded || outage.EndNs + ServiceRules.RecoveryNanos - LaterNanos > endNanos);

        bool IsOpen(List<Part> parts) => parts.Exists(part => part.App?.EndNs >= endNanos);
    }

    private static Period TimeOf(Outage outage) => new(outage.StartNs, outage.EndNs);

    private static List<AppOutage> OutagesOf(AppLog log, IReadOnlyList<Outage> database, List<long> causeStarts)
    {
        // A brief stall while the database serves is the application's ordinary latency.
        var down = Period.Union(database.Select(TimeOf));
        var found = log.Outages()
            .Where(each => !each.IsStall || each.LengthNs >= log.SlowNanos || TimeOf(each).Among(down).Any())
            .Select(each => new AppOutage(each.StartNs, each.EndNs, each.IsPartial)).ToList();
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
                joined[^1] = new(last.StartNs, Math.Max(last.EndNs, next.EndNs), last.IsPartial || next.IsPartial);
            }
            else
            {
                joined.Add(next);
            }
        }

        return joined;
    }

    /// <summary>
    /// Groups the parts. A fault begins a new group unless something is still down, and an outage does so if all has
    /// been calm for a while.
    /// </summary>
    /// <param name="leadNanos">An outage may begin this long before its fault, with a request in flight.</param>
    private static List<List<Part>> Episodes(IEnumerable<Part> parts, long leadNanos)
    {
        List<List<Part>> episodes = [];
        foreach (var next in parts.OrderBy(part => part.Time.From + (part.FaultId is null ? leadNanos : 0)))
        {
            var margin = next.FaultId is null ? OutageCauses.AfterHealNanos : 0;
            if (episodes is [.., var last] && last.Exists(part => part.Time.Until + margin > next.Time.From))
            {
                last.Add(next);
            }
            else
            {
                episodes.Add([next]);
            }
        }

        return episodes.FindAll(episode => episode.Exists(part => part.Database is not { IsStall: true }));
    }

    /// <param name="health">The application's state at the end, or null if its outages had ended by then.</param>
    private static AppRecovery Describe(List<Part> parts, AppLog log, List<Period> gaps, AppHealth? health)
    {
        var outages = parts.Select(part => part.App).OfType<AppOutage>().ToList();
        var database = parts.Select(part => part.Database).OfType<Outage>().ToList();
        var down = outages.Sum(outage => outage.EndNs - outage.StartNs);
        var databaseDown = database.Sum(outage => outage.WriteNs > 0 ? outage.WriteTotalNs : outage.LengthNs);
        var wasSeen = database.TrueForAll(outage => outage.HasEnded) && !parts.Exists(IsUnseen);
        var outcome = health switch
        {
            AppHealth.Down => AppOutcome.NotBack,
            AppHealth.Partial => AppOutcome.InPart,
            _ when health is not null || !wasSeen => AppOutcome.Unknown,
            _ => down - databaseDown > LaterNanos ? AppOutcome.Later : AppOutcome.WithDatabase,
        };
        var failed = outages.Sum(each => log.FailedIn(new Period(each.StartNs - log.IntervalNanos, each.EndNs)));
        int[] faultIds = [.. parts.Select(part => part.FaultId).OfType<int>()];
        return new AppRecovery(parts[0].Time.From, faultIds, outcome, down, databaseDown, failed, outages);

        bool IsUnseen(Part part) =>
            part.FaultId is null && (part.Time with { Until = part.Time.Until + LaterNanos }).Among(gaps).Any();
    }

    /// <summary>A fault, an outage of the database, or one of the application.</summary>
    private sealed record Part(Period Time)
    {
        public int? FaultId { get; init; }

        public Outage? Database { get; init; }

        public AppOutage? App { get; init; }
    }
}
