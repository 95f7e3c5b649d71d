using Testbed.Faults;
using static System.FormattableString;
using static Testbed.Faults.FaultKinds;
using static Testbed.Harness.Series.Hunting.Schedule;

namespace Testbed.Harness.Series.Hunting;

/// <summary>Adds a group of related faults, starting at the given time. Returns the time at which they end.</summary>
internal delegate long Episode(long atNanos);

/// <summary>The node that fails shortly after the others in an outage.</summary>
internal enum LastToFail
{
    None,
    Leader,
    AnyNode,
}

/// <summary>
/// The fault patterns from which a hunt builds its schedules. Their times scale with the store's failover and restart
/// times, so a fast store gets many faults and a slow store gets long ones. Performs no I/O.
/// </summary>
internal sealed class Episodes(Schedule schedule, Pace pace)
{
    private const long Milli = 1_000_000;
    private const long DownNanos = 300 * Milli;

    /// <summary>Fills the schedule with the given episodes in turn. Skips those that add no fault.</summary>
    public void Repeat(params Episode[] episodes)
    {
        var turn = 0;
        for (var at = CalmNanos; at < schedule.Limits.DurationNanos - (2 * pace.FailoverNanos); turn++)
        {
            var before = schedule.Faults.Count;
            var end = episodes[turn % episodes.Length](at);
            at = schedule.Faults.Count > before ? end + Failovers(0.3, 1) : at + (100 * Milli);
        }
    }

    public long Single(FaultKind? kind, long atNanos)
    {
        string[] targets = kind?.WordBetween is null || schedule.Limits.Nodes < 3
            ? ["primary", "primary", "replica"] : ["primary", "primary", "replica", "halves", "bridge", "ring"];
        var lasts = schedule.OneIn(3) ? Failovers(0.1, 0.8) : Failovers(1.2, 3);
        Add(kind, schedule.Any(targets), atNanos, lasts, ArgumentsOf(kind));
        return atNanos + (kind is { EndsAtOnce: true } ? 0 : lasts);
    }

    /// <summary>Repeats a pair of faults at varying moments, in turn in sequence and overlapping.</summary>
    /// <returns>The pair with its start times, and the time at which it ends.</returns>
    public (OrderedPair Pair, long EndNanos) RepeatPair(OrderedPair pair, long minNanos)
    {
        // An overlapping fault must not wait for a successor, because the second fault may have removed it.
        var unheld = new Episodes(schedule, pace with { FailoverWaitNanos = 0 });
        List<(long FirstNanos, long SecondNanos)> starts = [];
        var at = CalmNanos;
        while (at < minNanos || starts.Count % 2 == 1)
        {
            // For each timing, the moments come from the middle, the first and the last third of the range in turn.
            var third = (4 - (starts.Count / 2 % 3)) % 3;
            var moment = schedule.Between(third, third + 1, 100) / 300.0;
            var overlaps = pair.CanOverlap && starts.Count % 2 == 1;
            var (second, end) = overlaps ? unheld.Overlapping(pair, at, moment) : InSequence(pair, at, moment);
            starts.Add((at, second / Milli * Milli));
            at = (end + Failovers(0.5, 1)) / Milli * Milli;
        }

        SlowAllLinks(starts[^Math.Max(1, starts.Count / 3)].FirstNanos, at);
        return (pair with { Starts = starts }, at);
    }

    /// <summary>Slows every link slightly, so that a fault can hit between two steps of a takeover.</summary>
    public void SlowAllLinks(long fromNanos, long untilNanos)
    {
        // Keep the delay small: it is applied at both ends of each link, and writes must still complete within their
        // timeout.
        var delay = "delay " + Time(Math.Min(Failovers(0.02, 0.05), 50 * Milli));
        for (var node = 0; node < schedule.Limits.Nodes; node++)
        {
            var links = FaultTarget.Apart(node, schedule.Limits.Nodes).ToString();
            schedule.Add(schedule.AnyKind(SlowLink), links, fromNanos, untilNanos - fromNanos, delay);
        }
    }

    /// <summary>
    /// Makes a follower fall far behind, while the leader may run an action such as a compaction. Then either the
    /// follower restarts from the state that it has just received, or the leader fails around its return.
    /// </summary>
    public long LaggingFollower(long atNanos)
    {
        if (schedule.AnyKind(Kill, Partition, Partition, Pause) is not { } kind)
        {
            return atNanos;
        }

        var lasts = Failovers(1.5, 4);
        TakeAway(kind, "replica", atNanos, lasts);
        var action = schedule.AnyKind([.. schedule.Kinds.Where(each => each.IsAction)]);
        schedule.Add(action, "primary", atNanos + (3 * lasts / 4), 0);
        if (schedule.OneIn(2))
        {
            var after = Failovers(0.2, 1.2);
            var wait = $"on end-of {kind} after {Time(after)} within {Time(lasts + (2 * pace.RestartNanos))}";
            schedule.Add(schedule.AnyKind(Kill, PowerOff), "same", atNanos + (lasts / 2), 50 * Milli, wait);
            return atNanos + lasts + after + ((kind.EndsNode ? 2 : 1) * pace.RestartNanos);
        }

        // If the leader fails before the follower returns, the follower votes with a stale log. If it fails afterwards,
        // it interrupts the catch-up.
        var back = atNanos + lasts + (kind.EndsNode ? pace.RestartNanos / 2 : 0);
        var next = back + Failovers(-0.3, 0.5);
        var nextLasts = Failovers(1, 2.5);
        TakeAway(schedule.AnyKind(Kill, Partition, Pause, PowerOff), "primary", next, nextLasts);
        return next + nextLasts;
    }

    /// <summary>Adds an outage of a random kind, if the store must survive one.</summary>
    public long Blackout(long atNanos)
    {
        var kind = schedule.Limits.AllowOutage ? schedule.AnyKind(PowerOff, PowerOff, Kill) : null;
        return Outage(kind, schedule.Any(Enum.GetValues<LastToFail>()), atNanos, ArgumentsOf(kind));
    }

    /// <summary>
    /// Crashes all nodes. If they fail and return together, the node with the longest log can hide what the others
    /// lost. So one node may fail a moment later, and stay down until the others have elected a leader without it.
    /// </summary>
    public long Outage(FaultKind? kind, LastToFail last, long atNanos, string arguments = "")
    {
        var nodes = schedule.Limits.Nodes;
        if (last == LastToFail.None || schedule.Limits.Tolerance == 0)
        {
            schedule.Add(kind, "all", atNanos, DownNanos, arguments);
            return atNanos + DownNanos + pace.RestartNanos + pace.FailoverNanos;
        }

        var usesRoles = last == LastToFail.Leader && schedule.Limits.HasLeader;
        for (var others = 1; others < nodes; others++)
        {
            schedule.Add(kind, usesRoles ? "replica" : "any", atNanos, DownNanos, arguments);
        }

        var lasts = (3 * DownNanos) + (3 * pace.FailoverNanos / 2) + (pace.RestartNanos / 2);
        Add(kind, usesRoles ? "primary" : "any", atNanos + (DownNanos / 2), lasts, arguments);
        return atNanos + (DownNanos / 2) + lasts + pace.RestartNanos;
    }

    /// <summary>
    /// Cuts the power during a blocked sync. Until then, the node's other threads keep running and may acknowledge the
    /// unsynced write.
    /// </summary>
    public long LostSync(long atNanos)
    {
        var wait = Invariant($"on sync * nth {schedule.Any(1, 2, 5)} within {Time(pace.FailoverNanos + pace.RestartNanos)} {Losing()}");
        schedule.Add(schedule.AnyKind(PowerOff), "same", atNanos, 50 * Milli, wait);
        return atNanos + pace.RestartNanos + pace.FailoverNanos;
    }

    /// <summary>Crashes a node, and crashes it again during its recovery.</summary>
    public long InterruptedRecovery(long atNanos)
    {
        var lasts = Failovers(0.1, 1.5);
        Add(schedule.AnyKind(Kill, PowerOff), schedule.Any("primary", "replica"), atNanos, lasts, "");
        var after = schedule.Between(0.2, 1.3, pace.RestartNanos);
        var wait = $"on node-start after {Time(after)} within {Time(lasts + pace.FailoverNanos)}";
        schedule.Add(schedule.AnyKind(Kill, PowerOff), "same", atNanos, 50 * Milli, wait);
        return atNanos + lasts + (2 * pace.RestartNanos);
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
        schedule.Add(schedule.AnyKind(SlowLink), "primary|others", atNanos, end - atNanos, "delay " + Time(delay));
        schedule.Add(schedule.AnyKind(SlowLink), "primary|others", slower, end - slower, "delay " + Time(longerDelay));
        schedule.Add(schedule.AnyKind(Pause), "primary", paused, pause);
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

    /// <summary>Starts the second fault during or just after the cluster's recovery from the first.</summary>
    /// <param name="moment">The position of the second fault within its range of times, from 0 to 1.</param>
    private (long SecondNanos, long EndNanos) InSequence(OrderedPair pair, long atNanos, double moment)
    {
        var back = AddHalf(pair.First, atNanos, Failovers(1.3, 1.8));
        var second = back + (long)(2 * moment * pace.FailoverNanos);
        return (second, AddHalf(pair.Second, second, Failovers(1.3, 1.8)));
    }

    /// <summary>Starts the second fault soon after the first one's failover, and lets it outlast the first.</summary>
    private (long SecondNanos, long EndNanos) Overlapping(OrderedPair pair, long atNanos, double moment)
    {
        var lasts = Failovers(2, 2.6);
        var back = AddHalf(pair.First, atNanos, lasts);
        var elected = atNanos + pace.FailoverNanos;

        // A new leader's first steps follow each other closely, so early moments are tried more densely.
        var after = (long)(moment * moment * pace.FailoverNanos / 2);
        var secondLasts = back - elected + Failovers(1.2, 1.6);
        if (pair.First.Target != "primary")
        {
            return (elected + after, AddHalf(pair.Second, elected + after, secondLasts));
        }

        // Elections vary too much to hit their end by the clock. The wait begins once the first fault is in place.
        var from = atNanos + (pace.FailoverNanos / 10);
        var second = pair.Second.Target == "primary" ? pair.Second with { Target = "same" } : pair.Second;
        var end = AddHalf(second, from, secondLasts, $"on new-primary after {Time(after)} within {Time(lasts)}");

        // The link proxy would deliver a dead successor's messages after the partition, and so repair the old leader.
        var isHeld = pair.First.Kind == Partition && second == new PairedFault(Kill, "same");
        var reset = isHeld ? schedule.AnyKind(Reset) : null;
        schedule.Add(reset, "same|others", from, 0, $"on start-of {Kill} within {Time(lasts + after)}");
        return (from, Math.Max(back, end + (elected - from) + after));
    }

    /// <summary>Adds one fault of a pair. Returns the time at which its nodes are expected back.</summary>
    private long AddHalf(PairedFault fault, long atNanos, long lastsNanos, string words = "")
    {
        // The schedule replaces a role by an arbitrary node if the store has no leader.
        var lasts = fault.HitsAll ? DownNanos : lastsNanos;
        TakeAway(fault.Kind, fault.Target == "any" ? "replica" : fault.Target, atNanos, lasts, words);
        return atNanos + lasts + (fault.Kind.EndsNode ? pace.RestartNanos : 0);
    }

    /// <summary>
    /// Makes a node unavailable. If outages are allowed, a partition targets the node's links, so that the node itself
    /// can receive further faults.
    /// </summary>
    private void TakeAway(FaultKind? kind, string role, long atNanos, long lastsNanos, string words = "")
    {
        var target = kind == Partition && schedule.Limits.AllowOutage ? role + "|others" : role;
        Add(kind, target, atNanos, lastsNanos, words);
    }

    /// <summary>
    /// Adds a fault. A crashed leader stays down until it has a successor, unless the fault is meant to be shorter than
    /// a failover, to test a leader that returns before the others have noticed.
    /// </summary>
    private void Add(FaultKind? kind, string target, long atNanos, long lastsNanos, string words)
    {
        var crashesLeader = target == "primary" && kind is { EndsNode: true, EndsAtOnce: false };
        if (crashesLeader && pace.FailoverWaitNanos > 0 && lastsNanos >= pace.FailoverNanos)
        {
            words = $"{words} failover-wait {Time(pace.FailoverWaitNanos)}".TrimStart();
        }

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

    private long Failovers(double min, double max) => schedule.Between(min, max, pace.FailoverNanos);
}
