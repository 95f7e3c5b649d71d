using Testbed.Faults;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// Generates schedules that mix single faults, crashes, maintenance actions and event-triggered faults. It remembers
/// the choices made for earlier runs, so that every fault kind and event is eventually covered. Performs no I/O.
/// </summary>
internal sealed class DenseSchedules(HuntScope scope, FaultRandom random)
{
    private readonly Dictionary<FaultTrigger, int> _timesAimed = [];

    private readonly Deck<FaultKind> _kinds =
        new([.. scope.Clusters.SelectMany(cluster => cluster.Kinds).Distinct().Where(KeepsData)], random);

    /// <summary>
    /// Returns true if the fault destroys no data, so a correct store must survive any number of them.
    /// </summary>
    public static bool KeepsData(FaultKind kind) =>
        kind is { Harm: not DataHarm.Damages, Empties: false, RunsOut: false };

    /// <summary>Fills a schedule with a mix of faults. Leaves it empty if the cluster supports none of them.</summary>
    public void Fill(Schedule schedule, Pace pace, StoreKnowledge known, bool hasFiles)
    {
        var episodes = new Episodes(schedule, pace);
        Episode single = at => episodes.Single(NextKind(schedule), at);
        Episode crash = schedule.Any<Episode>(episodes.Blackout, episodes.InterruptedRecovery);
        var losesSyncs = schedule.Limits.Nodes == 1 && scope.Events.Contains(EventKind.Sync);
        Episode frequent = losesSyncs ? episodes.LostSync : single;
        episodes.Repeat(frequent, single, frequent, crash);
        if (schedule.Faults.Count > 0)
        {
            AddActions(schedule, pace);
            NextAims(known, hasFiles).ForEach(trigger => episodes.AimAt(trigger, Schedule.CalmNanos));
        }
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
            schedule.Add(action, schedule.Any("primary", "replica"), first, 0, "every " + Schedule.Time(every));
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
