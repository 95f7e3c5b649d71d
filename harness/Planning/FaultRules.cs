using Testbed.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Planning;

/// <summary>Validates a run's faults, and fills in the options that they imply.</summary>
internal static class FaultRules
{
    private const long DiskToFillBytes = 128L << 20;

    /// <summary>Checks what needs no facts about the store: the syntax, and whether the kinds are supported.</summary>
    public static void CheckSyntax(RunRequest run)
    {
        UsageException.ThrowIf(run.Faults.FailoverWaitNanos > FaultPlan.MaxFailoverWaitNanos,
            "--failover-wait must be at most 1h", Flags.FailoverWait);
        RandomFaults.CheckAlone(run.Faults, run.Store, run.Place);
        RunResolver.Blaming(run, Flags.Schedule, each => FaultPlanCompiler.CheckSyntax(
            each.Faults.Request, FaultSupport.DescribedOf(each.Store, each.Place),
            kind => FaultSupport.WhyNot(kind, each.Store, each.Place), each.Spec.Get(Flags.Sites)));
    }

    /// <summary>Draws the random faults, and checks the schedule against the store.</summary>
    /// <param name="found">The result of the survey, or null if the request needs none.</param>
    public static RunRequest Resolve(RunRequest run, StoreFacts? found)
    {
        var store = found ?? run.KnownStore;
        if (run.Faults.Chaos is { } level)
        {
            run = Apply(run, RandomFaults.Of(level, run.Store, run.Place, LimitsOf(run, store!), run.Seed));
        }

        var plan = RunResolver.Blaming(run, [Flags.Duration, .. Flags.Schedule], each => each.CompileFaults(store));
        var refusal = plan.Faults.Select(fault => FaultSupport.WhyNot(fault, run.Store, run.Place))
            .OfType<string>().FirstOrDefault();
        UsageException.ThrowIf(refusal is not null, $"--fault: {refusal}", Flags.Fault);
        RunRules.CheckThresholds(run, plan);
        if (store is null)
        {
            return run;
        }

        CheckContainers(run, store, plan);
        run = Apply(run, SlowFailover.Resolve(run.Faults, store, plan));
        run = Apply(run, SlowFailover.OfGracePeriod(run.Faults, store));
        if (run.Place.NodeDiskBytes is null && plan.Faults.Any(fault => fault.Kind == FaultKinds.DiskFull))
        {
            run = run.With(run.Spec.Derive(Flags.NodeDisk, DiskToFillBytes));
        }

        return run;
    }

    public static FaultPlan Compile(RunRequest run, StoreFacts store)
    {
        if (run.Faults.Failovers == 0)
        {
            var schedule = FaultPlanCompiler.Compile(run.Faults.Request, LimitsOf(run, store), run.Seed);
            return SlowFailover.WithReadyWaits(schedule, run.Faults, store);
        }

        // A user may not know that a project has no replica, and its restarts are worth measuring too.
        var measuresRestarts = store.Containers is not null && run.Faults.FailoverBy.EndsNode;
        var isTooSmall = store.IsAttached ? store.Nodes == 1 && !measuresRestarts : store.Tolerance == 0;
        if (isTooSmall && run.Faults.Trigger is null)
        {
            throw new UsageException(WithoutSuccessor(run, store), Flags.Failovers);
        }

        return FailoverPlan.Compile(run.Faults, run.Load, store, run.Seed);
    }

    /// <summary>Draws the faults of a run with default options, whichever tools this machine has.</summary>
    public static FaultPlan DrawForDefaults(ChaosLevel level, SystemDescription system, ulong seed)
    {
        var run = new RunRequest(RunSpec.Empty.With(Flags.Strategy, system), RunContext.None);
        var limits = LimitsOf(run, run.KnownStore!) with
        {
            WhyNot = kind => FaultSupport.WhyNot(kind, run.System, run.Place.Kind, run.Store.Level),
        };
        var faults = RandomFaults.Draw(level, run.Store, run.Place, limits, seed);
        return FaultPlanCompiler.Compile(new() { Faults = faults }, limits, seed);
    }

    public static FaultLimits LimitsOf(RunRequest run, StoreFacts store) => new()
    {
        Strategy = store.System.Name,
        HasLeader = store.System.Facts.HasLeader,
        LeaderAdvice = store.System.Source.Path is null ? "" : ", or add a 'leader' probe to the store description",
        Described = FaultSupport.DescribedOf(run.Store, run.Place),
        WhyNot = kind => FaultSupport.WhyNot(kind, run.Store, run.Place),
        Nodes = store.Nodes,
        Sites = run.Spec.Get(Flags.Sites),
        Tolerance = store.MaxDown,
        IsToleranceKnown = store.Tolerance == store.MaxDown,
        DurationNanos = run.Load.DurationNanos,
        WarmupNanos = run.Load.WarmupNanos,
        AllowOutage = run.Faults.AllowOutage,
        ClusterName = store.Name,
    };

    private static RunRequest Apply(RunRequest run, Adjustment? adjustment)
    {
        if (adjustment is null)
        {
            return run;
        }

        var spec = adjustment.Change?.Invoke(run.Spec) ?? run.Spec;
        return run.With(spec.WithNotes([.. run.Spec.Notes, adjustment.Note]));
    }

    private static string WithoutSuccessor(RunRequest run, StoreFacts store)
    {
        var restart = run.Spec.Said.Without(Flags.Failovers, Flags.FailoverBy, Flags.FailoverWait, Flags.DryRun)
            .With(Flags.Workload, run.Data.WorkloadName).With(Flags.Kill, 1).With(Flags.AllowOutage, true);
        if (run.Place.HasService)
        {
            restart = run.Spec.Said.Without(Flags.FailoverBy, Flags.DryRun);
        }

        return $"--failovers: {store.Name} has no node that could take over; to measure a restart instead, run: "
            + $"harness run {restart}";
    }

    private static void CheckContainers(RunRequest run, StoreFacts store, FaultPlan plan)
    {
        if (store.Containers is not { } found)
        {
            return;
        }

        var needsRoles = run.Faults.Failovers == 0
            && plan.Faults.Any(fault => fault.Target.Kind is TargetKind.Leader or TargetKind.Follower);
        UsageException.ThrowIf(needsRoles && !found.HasLeader,
            $"no single node says that it is the primary; name a node by its number, as in --fault {(found.Pods is null ? "kill" : "delete")}:0@10s for the first of these {found.Describe()}",
            Flags.Schedule);

        var deletions = plan.Faults.Where(fault => fault.Kind == FaultKinds.Delete);
        UsageException.ThrowIf(!plan.IsSequence && deletions.Any(fault => fault.HealAtNanos - fault.AtNanos > 1),
            "--fault: Kubernetes replaces a deleted Pod at once, so delete has no duration; omit 'for'", Flags.Fault);

        var needsReplica = plan.Faults.Any(fault => fault is { Target.Kind: TargetKind.Follower, IfPossible: false });
        if (needsReplica && store.Nodes == 1)
        {
            UsageException.ThrowIf(found.Pods is not null, $"{store.Name} has no replica; name its only node n0 instead", Flags.Fault);
            var kill = run.Spec.Said.Without(Flags.KillRole, Flags.Fault, Flags.DryRun)
                .With(Flags.Kill, 1).With(Flags.AllowOutage, true);
            throw new UsageException($"{store.Name} has no replica; to kill its only node instead, run: harness run {kill}");
        }
    }
}
