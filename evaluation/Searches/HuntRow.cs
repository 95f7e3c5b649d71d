using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>A summary of one run of a hunt. It is small because a hunt can have thousands of runs.</summary>
public sealed record HuntRow(string Cluster, string Workload, string Clients)
{
    /// <summary>The version that the store reported, or null if it is unknown.</summary>
    public string? Version { get; private init; }

    public long Operations { get; private init; }

    /// <summary>The kind of each fault that took effect.</summary>
    public IReadOnlyList<string> Faults { get; private init; } = [];

    /// <summary>The name of each action that a node acknowledged.</summary>
    public IReadOnlyList<string> Actions { get; private init; } = [];

    /// <summary>The run's settings, such as <c>snapshot-count=100</c>.</summary>
    public IReadOnlyList<string> Settings { get; private init; } = [];

    /// <summary>The event of each event-triggered fault, and whether the fault was applied.</summary>
    public IReadOnlyList<(string Event, bool Came)> Waits { get; private init; } = [];

    /// <summary>Each repetition of the run's pair of faults in which both faults took effect.</summary>
    public IReadOnlyList<HuntPair> Pairs { get; init; } = [];

    /// <summary>The number of faults that started while a fault of another kind was active.</summary>
    public int OverlappingFaults { get; private init; }

    public int Restarts { get; private init; }

    /// <summary>The number of leader changes, or null if the store has one node or reports no leader.</summary>
    public int? LeaderChanges { get; private init; }

    /// <summary>The number of a leader's kills that waited for a successor in vain.</summary>
    public int KillsWithoutSuccessor { get; private init; }

    /// <summary>The number of times a node caught up from a snapshot. Only the built-in stores report this.</summary>
    public int SnapshotsInstalled { get; private init; }

    /// <summary>The number of writes with an unknown outcome.</summary>
    public long UnknownWrites { get; private init; }

    /// <summary>Problems in the run that violate no guarantee but are still worth reporting.</summary>
    public IReadOnlyList<Cause> Causes { get; private init; } = [];

    public static HuntRow Of(string cluster, string workload, string clients, RunData run)
    {
        ArgumentNullException.ThrowIfNull(run);
        Summary summary = run.Summary;
        IReadOnlyList<PlannedFault> planned = run.PlannedFaults;
        HashSet<int> actions = [.. planned.Where(fault => fault.Kind.IsAction).Select(fault => fault.Id)];
        List<FaultMetrics> done = [.. WholeFaults(summary)];
        List<FaultMetrics> applied = done.FindAll(fault => !actions.Contains(fault.Id));
        return new HuntRow(cluster, workload, clients)
        {
            Version = RunWords.Version(run.Manifest),
            Operations = summary.Check.Operations,
            Faults = [.. applied.Select(fault => fault.Kind)],
            Actions = [.. done.Except(applied).Select(action => action.Kind)],
            Settings = [.. run.Manifest.Spec?.GetValueOrDefault("setting") ?? []],
            Waits =
            [
                .. planned.Where(fault => fault.Trigger is not null)
                    .Select(fault => (fault.Trigger!.Event, done.Exists(each => each.Id == fault.Id))),
            ],
            OverlappingFaults = applied.Count(fault => applied.Exists(other => BeganDuring(fault, other))),
            Restarts = summary.Nodes.Sum(node => node.Restarts),
            LeaderChanges = summary.Nodes.Count > 1 ? run.Roles().Changes : null,
            KillsWithoutSuccessor = LeaderKills.WithoutSuccessor(run)
                .Count(kill => planned.Any(fault => fault.Id == kill.Id && fault.FailoverWaitNanos > 0)),
            SnapshotsInstalled = applied.Count(fault => fault.BySnapshot),
            UnknownWrites = summary.Check.IndefiniteWrites,
            Causes = summary.Verdict == VerdictKind.Invalid ? [] : summary.Causes,
        };
    }

    /// <summary>
    /// Returns the faults that were fully applied. If any connection bypassed a link fault, all link faults are
    /// excluded, because that connection may have bypassed the others too.
    /// </summary>
    public static IEnumerable<FaultMetrics> WholeFaults(Summary run)
    {
        ArgumentNullException.ThrowIfNull(run);
        bool hasBypass = run.Causes.Any(cause => cause is { Kind: CauseKind.FaultNotAsPlanned, Fault: not null });
        return run.Faults.Where(fault =>
            fault.AppliedNs is not null && !(hasBypass && FaultKinds.Find(fault.Kind) is { NeedsLinkProxy: true }));
    }

    private static bool BeganDuring(FaultMetrics fault, FaultMetrics other) => fault.Kind != other.Kind
        && fault.AppliedNs >= other.AppliedNs && fault.AppliedNs < (other.HealedNs ?? long.MaxValue);
}
