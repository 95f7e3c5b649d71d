using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores.External;
using Testbed.Harness.Stores.Redaction;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Planning;

/// <summary>Checks and plans the options <c>--failovers</c>, <c>--failover-by</c> and <c>--trigger</c>.</summary>
internal static class FailoverPlan
{
    public const long PauseNanos = FailoverAnalysis.PauseNanos;

    /// <summary>The time to plan for one failover and its pause.</summary>
    public const long TypicalNanos = 3 * PauseNanos;

    private const long StartedWaitNanos = 30_000_000_000;

    /// <summary>Patroni and Sentinel wait 30 s by default before they act, and clouds may take longer.</summary>
    private const long AttachedWaitNanos = 120_000_000_000;

    public static FaultKind Trigger { get; } = FaultKinds.Action("trigger");

    public static long DefaultWaitNanos(StoreSetup store) =>
        Math.Max(store.IsAttached ? AttachedWaitNanos : StartedWaitNanos, store.System.MaxFailoverNanos ?? 0);

    public static long DefaultDurationNanos(int failovers) => PauseNanos + (failovers * TypicalNanos);

    /// <summary>Checks what needs no facts about the store.</summary>
    public static void Check(
        FaultSettings faults, LoadSettings load, WorkloadSpec workload, StoreSetup store, Placement place)
    {
        ThrowIf(faults.Trigger is not null && faults.Failovers == 0,
            "--trigger needs at least one failover; omit --failovers 0", Flags.Trigger, Flags.Failovers);
        ThrowIf(faults.IsFailoverByMeant && faults.Trigger is not null,
            "--trigger causes the failovers itself; omit --failover-by", Flags.FailoverBy, Flags.Trigger);
        ThrowIf(faults.IsFailoverByMeant && faults.Failovers == 0,
            "--failover-by only chooses the fault of --failovers; add --failovers N", Flags.FailoverBy);
        if (faults.Failovers == 0)
        {
            return;
        }

        ThrowIf(!faults.Request.IsEmpty || faults.Chaos is not null || faults.UpgradeTo is not null,
            "--failovers and --trigger schedule their own faults; omit --kill, --pause, --fault, --chaos and --upgrade-to",
            Flags.Schedule);
        ThrowIf(load.UntilInterrupted || load.OperationCount is not null,
            "--failovers ends the run after the last failover; omit --until-interrupted and operationcount", Flags.Failovers);
        ThrowIf(faults.FailoverWaitNanos == 0, "--failovers needs a --failover-wait above 0", Flags.FailoverWait);
        var writes = Enum.GetValues<OperationType>().Where(type => OperationNames.IsWrite(OperationNames.Of(type)));
        ThrowIf(writes.All(type => workload.Weights[(int)type] == 0),
            $"--failovers measures how long writes are down, but {workload.Name} has none; omit --workload", Flags.Workload);
        if (faults.Trigger is { } command)
        {
            _ = Passwords.ExpandCommand(command);
        }
        else if (!place.HasService && FaultSupport.WhyNot(faults.FailoverBy, store, place) is { } why)
        {
            throw new UsageException(
                $"--failovers cannot {faults.FailoverBy} the primary: {why}; or give a command that causes a failover with --trigger",
                Flags.Failovers);
        }
    }

    /// <summary>Returns the rounds as a sequence of steps. Their times are only estimates.</summary>
    public static FaultPlan Compile(FaultSettings faults, LoadSettings load, StoreFacts store, ulong seed)
    {
        var isTriggered = faults.Trigger is not null;
        ThrowIf(isTriggered && !HasRoles(store) && PrimaryProbe.Of(store.System, store.AttachTo) is null,
            $"--trigger: the run could not tell whether another node of {store.System.Name} took over; "
            + "it needs the address of each node, and a 'leader' probe in the store description", Flags.Trigger);

        var count = faults.Failovers;
        var step = load.DurationNanos / ((3 * count) + 1);
        var planned = Enumerable.Range(0, count).Select(i => new PlannedFault
        {
            Id = i + 1, Kind = isTriggered ? Trigger : faults.FailoverBy, Target = FaultTarget.Leader,
            AtNanos = ((3 * i) + 1) * step, HealAtNanos = ((3 * i) + 3) * step,
        });
        return new FaultPlan { Seed = seed, Faults = [.. planned], IsSequence = true };
    }

    /// <summary>Returns true if the harness can ask each node for its role.</summary>
    public static bool HasRoles(StoreFacts store)
    {
        var canAsk = store.IsAttached ? store.System.CanAskRoles(store.AttachTo) : store.System.Facts.HasLeader;
        return canAsk && store.Nodes > 1;
    }

    /// <summary>Returns the longest measurement: the user's duration, or else all waits of each failover.</summary>
    public static long LimitNanos(FaultSettings faults, LoadSettings load)
    {
        var waits = (faults.HasApp ? 3 : 2) * faults.Failovers;
        return load.DurationNanos + (load.IsDurationChosen ? 0 : waits * faults.FailoverWaitNanos);
    }

    public static string Describe(FaultSettings faults, LoadSettings load, StoreFacts store)
    {
        var limit = $"the measurement takes at most {DurationText.Format(LimitNanos(faults, load))}";
        if (faults.Trigger is null && store.Nodes == 1)
        {
            return $"no other node can take over, so the run measures {Units.Count(faults.Failovers, "restart")} "
                + $"after a {faults.FailoverBy}; {limit}";
        }

        var subject = faults.Failovers == 1 ? "it" : "each";
        return $"{Units.Count(faults.Failovers, "failover")}: {subject} {Action(faults, store)}, and waits up to "
            + $"{DurationText.Format(faults.FailoverWaitNanos)} for another node to take over, and again for the "
            + $"old one to rejoin, if that can be seen (--failover-wait); {limit}";
    }

    /// <summary>Returns a clause without a subject that says what the run does to the store, and how often.</summary>
    public static string Harm(FaultSettings faults, StoreFacts store)
    {
        var times = faults.Failovers == 1 ? "once" : Units.Count(faults.Failovers, "time");
        return Action(faults, store, " " + times);
    }

    private static string VictimOf(StoreFacts store)
    {
        if (HasRoles(store))
        {
            return "the primary";
        }

        if (store.Nodes == 1)
        {
            return "the only node";
        }

        var hasService = store.Containers is { Pods: not null, Entrance: not null };
        return (hasService ? "a node behind the Service" : "the next node") + " (no primary is known)";
    }

    private static string Action(FaultSettings faults, StoreFacts store, string times = "")
    {
        if (faults.Trigger is not null)
        {
            return $"runs the command of --trigger{times}";
        }

        var victim = VictimOf(store);
        if (faults.FailoverBy == FaultKinds.Delete)
        {
            return $"deletes the Pod of {victim}{times}";
        }

        if (faults.FailoverBy != FaultKinds.Partition)
        {
            return $"{faults.FailoverBy}s {victim}{times}";
        }

        var managers = store.Containers?.Others.Where(each => store.Containers.Coordinators.Contains(each.Id)) ?? [];
        var names = string.Join(", ", managers.Select(each => each.ShortName)
            .Concat(store.Containers?.Pods is null ? [] : ["every server that it uses, such as the API server"]));
        return $"cuts {victim} off{times} from the other nodes" + (names.Length == 0 ? "" : " and from " + names);
    }
}
