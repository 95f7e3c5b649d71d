using Testbed.Faults;
using static System.FormattableString;
using static Testbed.Faults.FaultKinds;
using static Testbed.Harness.Series.Hunting.Schedule;

namespace Testbed.Harness.Series.Hunting;

/// <summary>Adds a group of related faults, starting at the given time. Returns the time at which they end.</summary>
internal delegate long Episode(long atNanos);

/// <summary>
/// The fault patterns from which a hunt builds its schedules. Their times scale with the store's failover and restart
/// times, so a fast store gets many faults and a slow store gets long ones. Performs no I/O.
/// </summary>
/// <param name="nextKind">Supplies the kind of each standalone fault, cycling through all kinds.</param>
internal sealed class Episodes(Schedule schedule, long failoverNanos, long restartNanos, Func<FaultKind?> nextKind)
{
    private const long Milli = 1_000_000;

    public long Single(long atNanos)
    {
        var kind = nextKind();
        string[] targets = kind?.WordBetween is null || schedule.Limits.Nodes < 3
            ? ["leader", "leader", "follower"] : ["leader", "leader", "follower", "halves", "bridge", "ring"];
        var lasts = schedule.OneIn(3) ? Failovers(0.1, 0.8) : Failovers(1.2, 3);
        schedule.Add(kind, schedule.Any(targets), atNanos, lasts, ArgumentsOf(kind));
        return atNanos + (kind is { EndsAtOnce: true } ? 0 : lasts);
    }

    /// <summary>Adds a fault too short to cause an election. It only delays, drops or reorders some messages.</summary>
    public long Glitch(long atNanos)
    {
        var kind = schedule.AnyKind(Pause, Reset, Reset, Partition, SlowLink, Starve, SlowDisk);
        var role = schedule.Any("leader", "follower");
        var lasts = Math.Min(Failovers(0.1, 0.4), 400 * Milli);
        var isOnLinks = kind?.WordBetween is not null && schedule.Limits.Nodes > 1;
        schedule.Add(kind, isOnLinks ? role + "|others" : role, atNanos, lasts, ArgumentsOf(kind));
        return atNanos + lasts;
    }

    /// <summary>
    /// Isolates the leader, which keeps accepting writes that it cannot commit while the others elect a new one.
    /// </summary>
    public long DeposedLeader(long atNanos)
    {
        var lasts = Failovers(1.5, 3.5);
        TakeAway(schedule.AnyKind(Partition, Partition, PartitionIn, PartitionOut, Pause), "leader", atNanos, lasts);
        return atNanos + lasts;
    }

    /// <summary>Fails each new leader before it has finished taking over, as in figure 8 of the Raft paper.</summary>
    public long FailingLeaders(long atNanos)
    {
        var lasts = Failovers(1.2, 2.5);
        TakeAway(schedule.AnyKind(Partition, Kill, Pause), "leader", atNanos, lasts);
        var successors = schedule.Any(1, 2, 3);
        for (var nth = 1; nth <= successors; nth++)
        {
            var after = schedule.OneIn(2) ? "" : " after " + Time(Failovers(0.01, 0.5));
            var wait = Invariant($"on new-leader nth {nth}{after} within {Time(2 * nth * failoverNanos)}");
            TakeAway(schedule.AnyKind(Partition, Kill, Pause, PowerOff), "same", atNanos, Failovers(1, 2), wait);
        }

        return atNanos + lasts + (successors * failoverNanos);
    }

    /// <summary>
    /// Isolates successive leaders, so that each accepts writes that it cannot commit. A majority then exists only when
    /// a deposed leader returns, and that node may restart and lead again. Some successors get enough time to repair
    /// the logs.
    /// </summary>
    public long DivergingLogs(long atNanos)
    {
        const int Successors = 3;
        var cut = schedule.AnyKind(Partition) ?? schedule.AnyKind(Pause, Kill);
        TakeAway(cut, "leader", atNanos, Failovers(1.2, 2.2));
        var lasts = failoverNanos;
        for (var nth = 1; nth <= Successors; nth++)
        {
            var term = schedule.OneIn(3) ? Failovers(1, 2) : schedule.Any(0, Failovers(0, 0.6));
            lasts += term + failoverNanos;
            var within = Time(lasts + failoverNanos);
            var wait = Invariant($"on new-leader nth {nth} after {Time(term)} within {within}");
            TakeAway(cut, "same", atNanos, Failovers(1.2, 2.2), wait);
            if (schedule.OneIn(3))
            {
                var back = Invariant($"on end-of {cut} nth {nth} after {Time(Failovers(0, 1))} within {within}");
                schedule.Add(schedule.AnyKind(Kill, PowerOff), "same", atNanos, 50 * Milli, back);
                lasts += restartNanos;
            }
        }

        return atNanos + lasts + failoverNanos;
    }

    /// <summary>
    /// Slows every link slightly, so that a fault can hit between two steps of a new leader's takeover.
    /// </summary>
    public void SlowAllLinks()
    {
        // Keep the delay small: it is applied at both ends of each link, and writes must still complete within their
        // timeout.
        var delay = "delay " + Time(Math.Min(Failovers(0.02, 0.05), 50 * Milli));
        for (var node = 0; node < schedule.Limits.Nodes; node++)
        {
            var links = FaultTarget.Apart(node, schedule.Limits.Nodes).ToString();
            schedule.Add(schedule.AnyKind(SlowLink), links, 0, schedule.Limits.DurationNanos, delay);
        }
    }

    /// <summary>
    /// Restarts a node soon after the trigger event occurs on it. Then isolates or pauses the leader, so that the
    /// restarted node can be elected.
    /// </summary>
    public void FollowUp(FaultTrigger trigger)
    {
        foreach (var nth in (int[])[1, 3])
        {
            var restart = trigger with { Nth = nth, AfterNanos = schedule.Any(0, Failovers(0, 1) / Milli * Milli) };
            schedule.Add(schedule.AnyKind(Kill, PowerOff), "same", CalmNanos, 50 * Milli, restart.ToString());
            var election = restart with { AfterNanos = restart.AfterNanos + (restartNanos / Milli * Milli) };
            TakeAway(schedule.AnyKind(Partition, Pause), "leader", CalmNanos, Failovers(1.2, 2.2), election.ToString());
        }
    }

    /// <summary>
    /// Makes a follower fall far behind. The leader may then fail around the time of the follower's return.
    /// </summary>
    public long LaggingFollower(long atNanos)
    {
        var kind = schedule.AnyKind(Kill, Kill, Partition, Pause);
        var lasts = Failovers(1.5, 4);
        TakeAway(kind, "follower", atNanos, lasts);
        if (kind is null || schedule.OneIn(3))
        {
            return atNanos + lasts + restartNanos;
        }

        // If the leader fails before the follower returns, the follower votes with a stale log. If it fails afterwards,
        // it interrupts the catch-up.
        var back = atNanos + lasts + (kind.EndsNode ? restartNanos / 2 : 0);
        var next = back + Failovers(-0.3, 0.5);
        var nextLasts = Failovers(1, 2.5);
        TakeAway(schedule.AnyKind(Kill, Partition, Pause, PowerOff), "leader", next, nextLasts);
        return next + nextLasts;
    }

    /// <summary>
    /// Crashes all nodes at once and restarts them at different times. Sometimes one node is partitioned first, so that
    /// the logs differ.
    /// </summary>
    public long Blackout(long atNanos)
    {
        var kind = schedule.AnyKind(PowerOff, PowerOff, Kill);
        var from = atNanos;
        if (schedule.Limits.Nodes > 1 && schedule.OneIn(2))
        {
            from += Failovers(0.5, 3);
            var role = schedule.Any("leader", "follower");
            TakeAway(schedule.AnyKind(Partition), role, atNanos, from - atNanos + (50 * Milli));
        }

        var longest = 0L;
        var arguments = ArgumentsOf(kind);
        for (var node = 0; node < schedule.Limits.Nodes; node++)
        {
            var isLate = schedule.Limits.Nodes > 1 && schedule.OneIn(3);
            var lasts = isLate ? restartNanos + Failovers(1, 3) : 50 * Milli;
            schedule.Add(kind, Invariant($"n{node}"), from, lasts, arguments);
            longest = Math.Max(longest, lasts);
        }

        return from + longest + restartNanos + failoverNanos;
    }

    /// <summary>
    /// Cuts the power during a blocked sync. Until then, the node's other threads keep running and may acknowledge the
    /// unsynced write.
    /// </summary>
    public long LostSync(long atNanos)
    {
        var wait = Invariant($"on sync * nth {schedule.Any(1, 2, 5)} within {Time(failoverNanos + restartNanos)} {Losing()}");
        schedule.Add(schedule.AnyKind(PowerOff), "same", atNanos, 50 * Milli, wait);
        return atNanos + restartNanos + failoverNanos;
    }

    /// <summary>Crashes a node, and crashes it again during its recovery.</summary>
    public long InterruptedRecovery(long atNanos)
    {
        var lasts = Failovers(0.1, 1.5);
        schedule.Add(schedule.AnyKind(Kill, PowerOff), schedule.Any("leader", "follower"), atNanos, lasts);
        var after = schedule.Between(0.2, 1.3, restartNanos);
        var wait = $"on node-start after {Time(after)} within {Time(lasts + failoverNanos)}";
        schedule.Add(schedule.AnyKind(Kill, PowerOff), "same", atNanos, 50 * Milli, wait);
        return atNanos + lasts + (2 * restartNanos);
    }

    /// <summary>
    /// Slows the leader's links in two steps and then pauses it. When it resumes, it receives responses from its old
    /// term, although the others have elected a new leader.
    /// </summary>
    public long LateAnswers(long atNanos)
    {
        var delay = Failovers(0.38, 0.58);
        var slower = atNanos + schedule.Between(1.1, 2.2, delay);
        var paused = slower + Failovers(0.1, 0.3);
        var pause = Failovers(1.5, 2.1);
        var end = paused + pause + Failovers(0.5, 0.8);

        // Choose the second delay so that, added to the first, it makes the delayed responses arrive just after the
        // pause ends.
        var longerDelay = paused + pause + Failovers(0, 0.25) - slower - delay;
        schedule.Add(schedule.AnyKind(SlowLink), "leader|others", atNanos, end - atNanos, "delay " + Time(delay));
        schedule.Add(schedule.AnyKind(SlowLink), "leader|others", slower, end - slower, "delay " + Time(longerDelay));
        schedule.Add(schedule.AnyKind(Pause), "leader", paused, pause);
        return end;
    }

    /// <summary>
    /// Injects a fault into the node on which an event occurs, at most once in each third of the run.
    /// </summary>
    public void AimAt(FaultTrigger trigger, long fromNanos)
    {
        var kind = trigger.Kind.IsOnFile()
            ? schedule.AnyKind(Kill, PowerOff) : schedule.AnyKind(Kill, Kill, PowerOff, Pause, Partition);
        var lasts = kind is { EndsNode: true } ? 50 * Milli : Failovers(0.5, 2);
        var every = Math.Max(lasts + Milli, (schedule.Limits.DurationNanos - fromNanos) / 3);

        // The vulnerable moment often comes shortly after the event, so sometimes delay the fault.
        var after = schedule.OneIn(3) ? schedule.Between(1, 30, Milli) / Milli * Milli : 0;
        var losing = kind == PowerOff ? " " + Losing() : "";
        var wait = trigger with { Nth = schedule.Any(1, 1, 2, 3), AfterNanos = after };
        var first = fromNanos + schedule.Between(0, 0.5, every);
        TakeAway(kind, "same", first, lasts, $"{wait} every {Time(every)}{losing}");
    }

    /// <summary>
    /// Makes a node unavailable. If outages are allowed, a partition targets the node's links, so that the node itself
    /// can receive further faults.
    /// </summary>
    private void TakeAway(FaultKind? kind, string role, long atNanos, long lastsNanos, string words = "")
    {
        var target = kind == Partition && schedule.Limits.AllowOutage ? role + "|others" : role;
        schedule.Add(kind, target, atNanos, lastsNanos, words);
    }

    /// <summary>
    /// Chooses the arguments of an event-triggered power-off. Half of these faults tear writes, because a write is
    /// likely to be in progress when the event occurs.
    /// </summary>
    private string Losing() => schedule.Any("losing 50ms", "losing 50ms tearing 50%");

    private string ArgumentsOf(FaultKind? kind)
    {
        if (kind == PowerOff)
        {
            return schedule.Any("", "losing 20ms", "tearing 50%");
        }

        return kind?.Arguments.Contains(Delay) == true ? "delay " + Time(Failovers(0.05, 0.6)) : "";
    }

    private long Failovers(double min, double max) => schedule.Between(min, max, failoverNanos);
}
