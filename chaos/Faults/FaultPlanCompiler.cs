namespace Testbed.Faults;

/// <summary>Validates the requested faults and compiles them into a plan.</summary>
public static class FaultPlanCompiler
{
    private const long SpacingNanos = 1_000_000_000;
    private const long RoundingNanos = 1_000_000;

    /// <summary>
    /// Compiles a request. The same request, limits and seed give the same plan on any machine. Throws
    /// <see cref="FaultPlanException"/> if the request is invalid.
    /// </summary>
    public static FaultPlan Compile(FaultRequest request, FaultLimits limits, ulong seed)
    {
        if (PhasedPlan.Split(request, limits) is { Count: > 1 } phases)
        {
            return PhasedPlan.Join(
                seed, phases.Select((phase, i) => Compile(phase, limits, seed + (ulong)i)));
        }

        CheckCombination(request);
        var random = new FaultRandom(seed);
        var drafts = new List<Draft>();
        AddSeries(drafts, limits, FaultKinds.Kill, request.Kill, request.KillRole, request.KillAtNanos,
            "--restart-at", request.RestartAtNanos, request.NoRestart);
        AddSeries(drafts, limits, FaultKinds.Pause, request.Pause, "any", request.PauseAtNanos,
            "--resume-at", request.ResumeAtNanos);
        drafts.AddRange(
            from text in request.Faults
            let written = FaultText.Parse(text, limits.Described, limits.Sites)
            from fault in written.Series(limits)
            from target in written.SiteTargets ?? Each(fault.Target, limits)
            let origin = fault.Phase == FaultPhase.WarmUp ? -limits.WarmupNanos : 0
            select new Draft(fault with { Target = target }, $"--fault \"{text}\"", origin));
        foreach (var draft in drafts.DistinctBy(draft => draft.Fault.Kind))
        {
            var why = limits.WhyNot(draft.Fault.Kind);
            Refuse(why is not null, $"{draft.Source}: {why}");
        }

        Refuse(drafts.Count > FaultPlan.MaxFaults, FormattableString.Invariant($"a plan cannot have more than {FaultPlan.MaxFaults} faults"));
        foreach (var draft in drafts)
        {
            CheckAlone(draft, limits);
        }

        DrawGroups(drafts, limits, random);

        // Group the faults by trigger. Overlaps can only be detected in advance between faults that have the same
        // trigger, or no trigger.
        var atOnce = drafts.Where(draft => !draft.Fault.Kind.IsAction)
            .GroupBy(draft => draft.Fault.Trigger is { } trigger ? (trigger, draft.FromNanos) : default)
            .Select(group => group.ToList()).ToList();
        atOnce.ForEach(group => CheckTogether(group, limits));
        DrawNodes(drafts, limits.Nodes, random);
        atOnce.ForEach(CheckOverlap);
        return new FaultPlan
        {
            Seed = seed,
            Faults = [.. drafts.OrderBy(d => d.FromNanos).Select((d, i) => d.Fault with { Id = i + 1 })],
        };
    }

    /// <summary>
    /// Checks what does not depend on the cluster, and returns the requested kinds of fault. Throws
    /// <see cref="FaultPlanException"/> if the request is invalid for every cluster.
    /// </summary>
    /// <param name="described">See <see cref="FaultLimits.Described"/>.</param>
    /// <param name="whyNot">See <see cref="FaultLimits.WhyNot"/>.</param>
    /// <param name="sites">See <see cref="FaultLimits.Sites"/>.</param>
    public static IReadOnlyList<FaultKind> CheckSyntax(
        FaultRequest request, IReadOnlyList<FaultKind> described, Func<FaultKind, string?> whyNot,
        SiteMap? sites = null)
    {
        var asked = request.Faults.Select(text => (FaultText.Parse(text, described, sites).First.Kind, $"--fault \"{text}\""))
            .ToList<(FaultKind Kind, string Source)>();
        CheckCombination(request);
        AddCounted(FaultKinds.Pause, request.Pause);
        AddCounted(FaultKinds.Kill, request.Kill);
        foreach (var (kind, source) in asked)
        {
            var why = whyNot(kind);
            Refuse(why is not null, $"{source}: {why}");
        }

        return asked.ConvertAll(each => each.Kind);

        void AddCounted(FaultKind kind, int count)
        {
            if (count > 0)
            {
                asked.Insert(0, (kind, FormattableString.Invariant($"--{kind} {count}")));
            }
        }
    }

    /// <summary>
    /// Expands the target <c>all</c> into one target per node. The target is left unchanged for a simulated cluster,
    /// whose size is chosen later, and for a cluster without nodes, so that the fault is rejected rather than silently
    /// dropped.
    /// </summary>
    private static IEnumerable<FaultTarget> Each(FaultTarget target, FaultLimits limits) =>
        target != FaultTarget.All || limits.IsSimulated || limits.Nodes == 0 ? [target]
            : Enumerable.Range(0, limits.Nodes).Select(FaultTarget.Node);

    private static void CheckCombination(FaultRequest request)
    {
        Refuse(request.Kill == 0 && request.KillAtNanos is not null, "--kill-at needs --kill N");
        Refuse(request.Kill == 0 && request.RestartAtNanos is not null, "--restart-at needs --kill N");
        Refuse(request.Kill == 0 && request.NoRestart, "--no-restart needs --kill N");
        Refuse(request.Kill == 0 && request.KillRole != "any", "--kill-role needs --kill N");
        Refuse(request.NoRestart && request.RestartAtNanos is not null,
            "--restart-at and --no-restart cannot be used together");
        Refuse(request.Pause == 0 && request.PauseAtNanos is not null, "--pause-at needs --pause N");
        Refuse(request.Pause == 0 && request.ResumeAtNanos is not null, "--resume-at needs --pause N");
    }

    /// <summary>
    /// Adds a series of faults at most 1 s apart, healed in the same order and with the same spacing. By default,
    /// healing starts halfway between the first fault and the end of the measurement phase. With the default start
    /// time, this divides the phase into thirds: before, during and after the faults.
    /// </summary>
    private static void AddSeries(
        List<Draft> drafts, FaultLimits limits, FaultKind kind, int count, string role, long? atNanos,
        string healOption, long? healAtNanos, bool neverHealed = false)
    {
        Refuse(count < 0, $"--{kind} cannot be negative");
        if (count > 0 && limits.WhyNot(kind) is { } why)
        {
            throw new FaultPlanException(FormattableString.Invariant($"--{kind} {count}: {why}"));
        }

        Refuse(count > limits.Nodes, FormattableString.Invariant(
            $"--{kind} {count}: the cluster has only {limits.Nodes} nodes"));
        if (count == 0)
        {
            return;
        }

        var target = role switch
        {
            "any" => FaultTarget.Any,
            "primary" => FaultTarget.Leader,
            "replica" => FaultTarget.Follower,
            _ => throw new FaultPlanException($"--kill-role must be 'any', 'primary' or 'replica'; got '{role}'"),
        };
        var at = atNanos ?? Round(limits.DurationNanos / 3);
        Refuse(at >= limits.DurationNanos,
            $"--{kind}-at {DurationText.Format(at)} is not within the "
            + DurationText.Format(limits.DurationNanos) + " measurement phase");
        var heal = neverHealed
            ? limits.DurationNanos : healAtNanos ?? Round(at + ((limits.DurationNanos - at) / 2));
        Refuse(heal <= at, $"{healOption} {DurationText.Format(heal)} must be later than --{kind}-at "
            + DurationText.Format(at));
        var spacing = Math.Min(SpacingNanos, (heal - at) / count);
        spacing = neverHealed || count == 1
            ? spacing
            : Math.Min(spacing, Math.Max(0, limits.DurationNanos - heal) / (count - 1));
        for (var i = 0; i < count; i++)
        {
            var offset = i * spacing;
            var fault = new PlannedFault
            {
                Id = 0, Kind = kind, Target = target, AtNanos = at + offset,
                HealAtNanos = neverHealed ? null : heal + offset,
            };
            drafts.Add(new Draft(fault, FormattableString.Invariant($"--{kind} {count}")));
        }
    }

    private static void CheckAlone(Draft draft, FaultLimits limits)
    {
        var (length, span) = FaultPhases.SpanOf(draft.Fault.Phase, limits);
        Refuse(draft.Fault.AtNanos < 0 || draft.Fault.AtNanos >= length,
            $"{draft.Source}: {DurationText.Format(draft.Fault.AtNanos)} is not within {span}");
        var advice = draft.Fault.Phase == FaultPhase.WarmUp
            ? "; without 'for' and 'every', it lasts until the measured time ends" : "";
        Refuse(draft.Fault.HealAtNanos > length,
            $"{draft.Source}: the fault would end at {DurationText.Format(draft.Fault.HealAtNanos ?? 0)}, after {span}"
            + advice);
        Refuse(draft.Fault.HealAtNanos <= draft.Fault.AtNanos, $"{draft.Source}: the fault would end before it begins");
        var target = draft.Target;
        var misfit = target.Misfit(draft.Fault.Kind, limits);
        Refuse(misfit is not null, $"{draft.Source}: {misfit}");
        Refuse(target.Kind is TargetKind.Leader or TargetKind.Follower && !limits.HasLeader,
            $"{draft.Source}: {limits.Strategy} has no primary; use 'any' or a node number" + limits.LeaderAdvice);
        Refuse(target.Kind == TargetKind.Node && target.Index >= limits.Nodes, FormattableString.Invariant(
            $"{draft.Source}: there is no node {target.Index}; the cluster has n0 to n{limits.Nodes - 1}"));
        Refuse(limits.IsSimulated && draft.Fault.NeedsRealNodes,
            $"{draft.Source}: the simulator does not support events, 'failover-wait' or '{FaultTarget.AgainstOthers}' targets; use 'harness run'");
        CheckEvent(draft, limits);
    }

    private static void CheckEvent(Draft draft, FaultLimits limits)
    {
        var trigger = draft.Fault.Trigger;
        Refuse(trigger?.Kind == EventKind.NewLeader && !limits.HasLeader,
            $"{draft.Source}: {limits.Strategy} has no primary; use a different trigger event");
        if (trigger is { Kind: EventKind.FaultStart or EventKind.FaultEnd, Pattern: not "*" })
        {
            Refuse(!limits.Described.Concat(FaultKinds.All).Any(kind => kind.Name == trigger.Pattern),
                $"{draft.Source}: '{trigger.Pattern}' is not a fault kind; use a kind such as 'kill', or '*' to match any fault");
        }
    }

    private static void CheckTogether(List<Draft> drafts, FaultLimits limits)
    {
        foreach (var (draft, active) in WithActive(drafts))
        {
            // Count the nodes that the concurrent faults need. Faults that name the same node count once, and faults on
            // the links between groups do not count. Nor do slow links that the fault may join.
            var met = active.FindAll(d => d.Fault.OccupiesNode && !draft.Follows(d));
            var named = met.FindAll(d => d.Target is { Kind: TargetKind.Node });
            var needed = met.Count - named.Count + named.DistinctBy(d => d.Target).Count();
            Refuse(needed > limits.Nodes, FormattableString.Invariant(
                $"cannot inject {met.Count} faults at once: the cluster has only {limits.Nodes} nodes"));
        }

        if (limits.AllowOutage)
        {
            return;
        }

        foreach (var (draft, active) in WithActive(drafts))
        {
            var away = active.Where(d => d.Fault.Kind.TakesAway)
                .Sum(d => d.Target is { IsGroup: true } group ? group.Away(limits.Nodes).Count : 1);
            var verb = limits.IsToleranceKnown ? "tolerates" : "is assumed to tolerate";
            Refuse(away > limits.Tolerance, FormattableString.Invariant(
                $"{draft.Source}: {away} of {limits.Nodes} nodes would be down at once, but {limits.ClusterName} {verb}")
                + FormattableString.Invariant(
                    $" at most {limits.Tolerance}; use --allow-outage to run it anyway"));
        }
    }

    /// <summary>
    /// Picks a random node for each fault with the target <c>any</c>, avoiding nodes that have another fault at the
    /// same time.
    /// </summary>
    private static void DrawNodes(List<Draft> drafts, int nodes, FaultRandom random)
    {
        foreach (var draft in drafts.Where(d => d.Target == FaultTarget.Any))
        {
            var free = NodesWithout(d => d.Excludes(draft));
            if (free.Count == 0)
            {
                free = NodesWithout(d => d.Excludes(draft) && !draft.Follows(d));
            }

            Refuse(free.Count == 0, $"{draft.Source}: every node already has a fault at that time");
            // Prefer nodes that no other fault targets, so that the plan covers more of the cluster.
            var fresh = free.Where(n => !drafts.Exists(d => d.Target == FaultTarget.Node(n))).ToList();
            var from = fresh.Count > 0 ? fresh : free;
            draft.Target = FaultTarget.Node(from[random.Below(from.Count)]);
        }

        List<int> NodesWithout(Func<Draft, bool> isInTheWay) =>
        [
            .. Enumerable.Range(0, nodes)
                .Where(n => !drafts.Exists(d => d.Target == FaultTarget.Node(n) && isInTheWay(d))),
        ];
    }

    private static void CheckOverlap(List<Draft> drafts)
    {
        foreach (var (draft, active) in WithActive(drafts.FindAll(d => d.Target.Kind == TargetKind.Node)))
        {
            foreach (var earlier in active.TakeWhile(d => d != draft))
            {
                if (draft.Target == earlier.Target && !draft.Follows(earlier)
                    && !FaultPairs.GoTogether(draft.Fault.Kind, earlier.Fault.Kind))
                {
                    throw new FaultPlanException(
                        $"{draft.Source}: {draft.Target.Word} is already affected by {earlier.Source} at that time");
                }
            }
        }
    }

    /// <summary>
    /// Enumerates the faults in the order of their starts, each with the faults that are active at its start, including
    /// itself. The list is in the same order, and is valid only until the next step.
    /// </summary>
    private static IEnumerable<(Draft Draft, List<Draft> Active)> WithActive(List<Draft> drafts)
    {
        var active = new List<Draft>();
        foreach (var starting in drafts.GroupBy(d => d.FromNanos).OrderBy(group => group.Key))
        {
            active.RemoveAll(d => !d.Covers(starting.Key));
            active.AddRange(starting);
            foreach (var draft in starting)
            {
                yield return (draft, active);
            }
        }
    }

    /// <summary>
    /// Picks the members of group targets. The simulator does this itself once it knows the cluster size.
    /// </summary>
    private static void DrawGroups(List<Draft> drafts, FaultLimits limits, FaultRandom random)
    {
        foreach (var draft in drafts.Where(d => d.Target is { IsGroup: true } && !limits.IsSimulated))
        {
            draft.Target = draft.Target.Drawn(limits.Nodes, random);
        }
    }

    private static long Round(long nanos) =>
        nanos < RoundingNanos ? nanos : nanos / RoundingNanos * RoundingNanos;

    private static void Refuse(bool condition, string why)
    {
        if (condition)
        {
            throw new FaultPlanException(why);
        }
    }

    /// <param name="originNanos">The start of the fault's phase, if it shares a plan with a later phase.</param>
    private sealed class Draft(PlannedFault fault, string source, long originNanos = 0)
    {
        public PlannedFault Fault { get; private set; } = fault;

        public FaultTarget Target { get => Fault.Target; set => Fault = Fault with { Target = value }; }

        public string Source => source;

        public long FromNanos => originNanos + Fault.AtNanos;

        public bool Covers(long time) => FromNanos <= time && time < (originNanos + Fault.HealAtNanos ?? long.MaxValue);

        /// <summary>Returns true if both faults target individual nodes and are known to overlap in time.</summary>
        public bool Excludes(Draft other) =>
            Fault.OccupiesNode && other.Fault.OccupiesNode && Fault.Trigger == other.Fault.Trigger && Overlaps(other);

        /// <summary>Returns true if the other fault is an earlier slow link, which this one may join.</summary>
        public bool Follows(Draft other) =>
            other.FromNanos < FromNanos && FaultPairs.FollowsSlowLink(other.Fault.Kind, Fault.Kind);

        public bool Overlaps(Draft other) => Covers(other.FromNanos) || other.Covers(FromNanos);
    }
}
