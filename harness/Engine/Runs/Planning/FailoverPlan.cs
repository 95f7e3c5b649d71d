using Testbed.Faults;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Systems;
using Testbed.Harness.Systems.External;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Workloads;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Runs.Planning;

/// <summary>Checks and plans the options <c>--failovers</c> and <c>--trigger</c>.</summary>
internal static class FailoverPlan
{
    public const long PauseNanos = FailoverAnalysis.PauseNanos;

    /// <summary>The time to plan for one failover and its pause.</summary>
    public const long TypicalNanos = 3 * PauseNanos;

    private const long StartedWaitNanos = 30_000_000_000;

    /// <summary>Patroni and Sentinel wait 30 s by default before they act, and clouds may take longer.</summary>
    private const long AttachedWaitNanos = 120_000_000_000;

    public static FaultKind Trigger { get; } = FaultKinds.Action("trigger");

    /// <summary>Fills in the defaults that must be known before the workload is read.</summary>
    public static RunRequest WithDefaults(RunRequest run)
    {
        if (run.Faults.Failovers == 0)
        {
            return run;
        }

        var spec = run.Spec;
        var wait = run.Store.IsAttached ? AttachedWaitNanos : StartedWaitNanos;
        Default(Flags.Workload, "set");
        Default(Flags.FailoverWait, Math.Max(wait, run.System.MaxFailoverNanos ?? 0));
        Default(Flags.Duration, PauseNanos + (run.Faults.Failovers * TypicalNanos));
        return run.With(spec);

        void Default<T>(Flag<T> flag, T value) => spec = spec.IsExplicit(flag) ? spec : spec.Derive(flag, value);
    }

    /// <summary>Checks what needs no facts about the store.</summary>
    public static void Check(RunRequest run, WorkloadSpec workload)
    {
        var faults = run.Faults;
        ThrowIf(faults.Trigger is not null && faults.Failovers == 0,
            "--trigger needs at least one failover; omit --failovers 0", Flags.Trigger, Flags.Failovers);
        if (faults.Failovers == 0)
        {
            return;
        }

        ThrowIf(!faults.Request.IsEmpty || faults.Chaos is not null || faults.UpgradeTo is not null,
            "--failovers and --trigger schedule their own faults; omit --kill, --pause, --fault, --chaos and --upgrade-to",
            Flags.Schedule);
        ThrowIf(run.Load.UntilInterrupted || run.Load.OperationCount is not null,
            "--failovers ends the run after the last failover; omit --until-interrupted and operationcount", Flags.Failovers);
        ThrowIf(faults.FailoverWaitNanos == 0, "--failovers needs a --failover-wait above 0", Flags.FailoverWait);
        var writes = Enum.GetValues<OperationType>().Where(type => OperationNames.IsWrite(OperationNames.Of(type)));
        ThrowIf(writes.All(type => workload.Weights[(int)type] == 0),
            $"--failovers measures how long writes are down, but {workload.Name} has none; omit --workload", Flags.Workload);
        if (faults.Trigger is { } command)
        {
            _ = ShellPasswords.Expand(command);
        }
        else if (FaultSupport.WhyNot(FaultKinds.Kill, run) is { } why)
        {
            throw new UsageException(
                $"--failovers cannot kill the primary: {why}; or give a command that causes a failover with --trigger",
                Flags.Failovers);
        }
    }

    /// <summary>Returns the faults. Their times are nominal, since each follows the previous one.</summary>
    public static FaultPlan Compile(RunRequest run, StoreFacts store)
    {
        var isTriggered = run.Faults.Trigger is not null;
        ThrowIf(isTriggered && !HasRoles(store) && !PrimaryProbe.Supports(store.System),
            $"--trigger: the run could not tell whether another node of {store.System.Name} took over; "
            + "it needs the address of each node, and a 'leader' probe in the store description", Flags.Trigger);

        // A user may not know that a project has no replica, and its restarts are worth measuring too.
        var isTooSmall = store.IsAttached ? store is { Nodes: 1, Containers: null } : store.Tolerance == 0;
        if (isTooSmall && !isTriggered)
        {
            throw new UsageException(WithoutSuccessor(run, store), Flags.Failovers);
        }

        var count = run.Faults.Failovers;
        var step = run.Load.DurationNanos / ((3 * count) + 1);
        var faults = Enumerable.Range(0, count).Select(i => new PlannedFault
        {
            Id = i + 1, Kind = isTriggered ? Trigger : FaultKinds.Kill, Target = FaultTarget.Leader,
            AtNanos = ((3 * i) + 1) * step, HealAtNanos = ((3 * i) + 3) * step,
        });
        return new FaultPlan { Seed = run.Seed, Faults = [.. faults] };
    }

    /// <summary>Returns true if the harness can ask each node for its role.</summary>
    public static bool HasRoles(StoreFacts store)
    {
        // The leader probe of NATS, for example, needs a port that is unknown for running nodes.
        var lacksPort = store is { IsAttached: true, System.File: { Leader: { } probe } file }
            && !file.Values(NodePlace.Of(store.AttachTo)).Covers(probe.Texts);
        return store.System.Facts.HasLeader && store.Nodes > 1 && !lacksPort;
    }

    /// <summary>Returns the longest measurement: the user's duration, or else two waits for each failover.</summary>
    public static long LimitNanos(RunRequest run) => run.Spec.IsExplicit(Flags.Duration)
        ? run.Load.DurationNanos
        : run.Load.DurationNanos + (2 * run.Faults.Failovers * run.Faults.FailoverWaitNanos);

    /// <summary>Returns the writes of a run that reaches its limit.</summary>
    public static WritePlan MostWrites(RunRequest run, WorkloadSpec workload, bool sharesRecords) => RunSize.Planned(
        new LoadSettings(run.Spec.Derive(Flags.Duration, LimitNanos(run))), workload, sharesRecords).Writes;

    public static string Describe(RunRequest run, StoreFacts store)
    {
        var limit = $"the measurement takes at most {DurationText.Format(LimitNanos(run))}";
        if (run.Faults.Trigger is null && store.Nodes == 1)
        {
            return $"no other node can take over, so the run measures {Units.Count(run.Faults.Failovers, "restart")} "
                + $"after a kill; {limit}";
        }

        var kill = HasRoles(store) ? "kills the primary" : "kills the next node, since no primary is known";
        var action = run.Faults.Trigger is { } command ? $"runs `{ShellPasswords.Hide(command)}`" : kill;
        return $"{Units.Count(run.Faults.Failovers, "failover")}: each {action}, and waits up to "
            + $"{DurationText.Format(run.Faults.FailoverWaitNanos)} for another node to take over, and again for the "
            + $"old one to rejoin, if that can be seen (--failover-wait); {limit}";
    }

    private static string WithoutSuccessor(RunRequest run, StoreFacts store)
    {
        var restart = run.Spec.Said.Without(Flags.Failovers, Flags.FailoverWait, Flags.DryRun)
            .With(Flags.Workload, run.Data.WorkloadName).With(Flags.Kill, 1).With(Flags.AllowOutage, true);
        return $"--failovers: {store.Name} has no node that could take over; to measure a restart instead, run: "
            + $"harness run {restart}";
    }
}
