using Testbed.Faults;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// Generates dense fault schedules from episodes (multi-fault scenarios), maintenance actions, event-triggered faults
/// and brief disruptions. It remembers the choices made for earlier runs, so that every option is eventually covered.
/// Performs no I/O.
/// </summary>
internal sealed class DenseSchedules(HuntScope scope, FaultRandom random)
{
    private const long Second = 1_000_000_000;

    private readonly Dictionary<FaultTrigger, int> _timesAimed = [];

    private readonly Deck<FaultKind> _kinds =
        new([.. scope.Clusters.SelectMany(cluster => cluster.Kinds).Distinct().Where(KeepsData)], random);

    private readonly Deck<Func<Episodes, Episode>> _patterns = new(
        [
            all => all.DeposedLeader, all => all.FailingLeaders, all => all.LaggingFollower, all => all.Blackout,
            all => all.InterruptedRecovery, all => all.LateAnswers,
        ],
        random);

    /// <summary>
    /// Returns true if the fault destroys no data, so a correct store must survive any number of them.
    /// </summary>
    public static bool KeepsData(FaultKind kind) =>
        kind is { Harm: not DataHarm.Damages, Empties: false, RunsOut: false };

    /// <summary>
    /// Fills a schedule with a mix of faults. Returns false if none of the fault scenarios could be added.
    /// </summary>
    public bool Fill(Schedule schedule, Pace pace, StoreKnowledge known, bool hasFiles)
    {
        var episodes = new Episodes(schedule, pace.FailoverNanos, pace.RestartNanos, () => NextKind(schedule));
        AddEpisodes(schedule, pace, episodes);
        var hasEpisodes = schedule.Faults.Count > 0;
        AddActions(schedule, pace);

        // In one third of the runs, add no further faults, because they would disturb timing-sensitive scenarios.
        if (schedule.OneIn(3))
        {
            return hasEpisodes;
        }

        NextAims(known, hasFiles).ForEach(trigger => episodes.AimAt(trigger, Schedule.CalmNanos));
        if (!schedule.OneIn(4) && schedule.Limits.Nodes > 1)
        {
            for (var at = Schedule.CalmNanos; at < pace.RunNanos;)
            {
                at = episodes.Glitch(at) + schedule.Between(0.1, 0.6, Second);
            }
        }

        return hasEpisodes;
    }

    /// <summary>
    /// Fills a schedule by repeating the <c>LateAnswers</c> scenario. No other faults are added, because they would
    /// disturb its timing.
    /// </summary>
    public static void FillWithLateAnswers(Schedule schedule, Pace pace)
    {
        var episodes = new Episodes(schedule, pace.FailoverNanos, pace.RestartNanos, () => null);
        for (var at = Schedule.CalmNanos; at < schedule.Limits.DurationNanos - (3 * pace.FailoverNanos);)
        {
            at = episodes.LateAnswers(at) + pace.FailoverNanos;
        }
    }

    /// <summary>
    /// Fills a schedule by repeating the <c>DivergingLogs</c> scenario. Occasionally all nodes are crashed at once, to
    /// reveal which log entries were persisted.
    /// </summary>
    public static void FillWithDivergingLogs(Schedule schedule, Pace pace)
    {
        var episodes = new Episodes(schedule, pace.FailoverNanos, pace.RestartNanos, () => null);
        for (var at = Schedule.CalmNanos; at < schedule.Limits.DurationNanos - (3 * pace.FailoverNanos);)
        {
            at = episodes.DivergingLogs(at);
            if (schedule.OneIn(3))
            {
                at = episodes.Blackout(at - pace.FailoverNanos);
            }
        }

        if (schedule.Faults.Count > 0 && !schedule.OneIn(4))
        {
            episodes.SlowAllLinks();
        }
    }

    /// <summary>
    /// Reuses most faults of a run that produced a given log line, and adds faults triggered by that line.
    /// </summary>
    public static void FillWithVariation(Schedule schedule, Pace pace, IEnumerable<string> faults, FaultTrigger line)
    {
        foreach (var fault in faults.Where(_ => !schedule.OneIn(6)))
        {
            schedule.Add(fault);
        }

        new Episodes(schedule, pace.FailoverNanos, pace.RestartNanos, () => null).FollowUp(line);
    }

    /// <summary>Draws the next fault kind that this run supports. Returns null if there is none.</summary>
    public FaultKind? NextKind(Schedule schedule)
    {
        if (!schedule.Kinds.Any(kind => KeepsData(kind) && !kind.IsAction))
        {
            return null;
        }

        while (true)
        {
            var kind = _kinds.Deal();
            if (schedule.Kinds.Contains(kind))
            {
                return kind;
            }
        }
    }

    private static void AddActions(Schedule schedule, Pace pace)
    {
        foreach (var action in schedule.Kinds.Where(kind => kind.IsAction && schedule.OneIn(2)).ToList())
        {
            var every = schedule.Between(0.15, 0.4, pace.RunNanos);
            var first = schedule.Between(0.2, 1, every);
            schedule.Add(action, schedule.Any("leader", "follower"), first, 0, "every " + Schedule.Time(every));
        }
    }

    /// <summary>
    /// Adds fault scenarios chosen from a small random subset, so that the same few interact many times in one run
    /// (swarm testing, Groce et al.).
    /// </summary>
    private void AddEpisodes(Schedule schedule, Pace pace, Episodes episodes)
    {
        Episode lostSync = scope.Events.Contains(EventKind.Sync) ? episodes.LostSync : episodes.Blackout;
        Episode[] patterns = schedule.Limits.Nodes == 1
            ? [lostSync, episodes.Blackout, lostSync, episodes.InterruptedRecovery]
            : [.. Enumerable.Range(0, 3).Select(_ => _patterns.Deal()(episodes))];
        Episode[] swarm = [.. patterns, episodes.Single];
        var turn = random.Below(swarm.Length);
        for (var at = Schedule.CalmNanos; at < pace.RunNanos - pace.FailoverNanos; turn++)
        {
            var before = schedule.Faults.Count;
            var end = swarm[turn % swarm.Length](at);
            if (schedule.Faults.Count == before)
            {
                end = episodes.Single(at);
            }

            at = end + schedule.Between(0.2, 1, pace.FailoverNanos);
        }
    }

    /// <summary>
    /// Chooses the file events and log lines that will trigger faults. Events that have been used least often as
    /// triggers come first, and ties go to the event that occurs most rarely.
    /// </summary>
    private List<FaultTrigger> NextAims(StoreKnowledge known, bool hasFiles)
    {
        // Files are watched only in runs with a file trigger, so wildcard triggers are needed to discover events.
        FaultTrigger[] anyFile = [new(EventKind.Rename, "*"), new(EventKind.Removal, "*")];
        var ranked = known.Events.Keys.Concat(anyFile).Distinct()
            .Where(trigger => scope.Events.Contains(trigger.Kind) && (hasFiles || !trigger.Kind.IsOnFile()))
            .OrderBy(_timesAimed.GetValueOrDefault)
            .ThenBy(known.Events.GetValueOrDefault)
            .ThenBy(trigger => trigger.Event, StringComparer.Ordinal)
            .ToList();

        // A store with many kinds of events gets more triggers per run, because each kind occurs less often.
        var aims = ranked.GroupBy(trigger => trigger.Kind.IsOnFile())
            .SelectMany(alike => alike.Take(Math.Clamp(alike.Count() / 6, 2, 6)))
            .ToList();
        aims.ForEach(trigger => _timesAimed[trigger] = _timesAimed.GetValueOrDefault(trigger) + 1);
        return aims;
    }
}
