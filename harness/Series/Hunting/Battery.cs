using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// The fixed tests with which every hunt begins, and their results. Each test injects one kind of fault into a healthy
/// cluster under steady writes. Performs no I/O.
/// </summary>
internal sealed class Battery(HuntScope scope)
{
    private const long Milli = 1_000_000;
    private const long Second = 1_000 * Milli;
    private const long UsualElectionNanos = 3_700 * Milli;
    private const long SlowElectionNanos = 15 * Second;

    /// <summary>The further wait for a successor if the store declares none. Patroni's defaults need 40 s.</summary>
    private const long DefaultWaitNanos = 30 * Second;

    /// <summary>Optional faults start no later, so a slow store gets fewer faults instead of a very long run.</summary>
    private const long LastStartNanos = 11 * Second;

    /// <summary>The number of further search runs before each new attempt at a test that stays inconclusive.</summary>
    private const int RunsPerBackOff = 4;

    // The tests also measure the store for those that follow: the first its failover time, the third its restart time.
    private readonly Test[] _tests =
    [
        Plan(scope.Clusters[0], FaultKinds.Partition, HuntLoad.Contended, "partition"),
        Plan(scope.Clusters[0], FaultKinds.Pause, HuntLoad.ReadMostly, "pause"),
        Plan(scope.Clusters[0], FaultKinds.Kill, HuntLoad.Inserts, "kill"),
        Plan(scope.Clusters[0], FaultKinds.PowerOff, HuntLoad.Inserts, "power failure"),
    ];

    private int _runs;

    public IReadOnlyList<BatteryResult> Results => [.. _tests.Select(test => test.Result)];

    private HuntCluster Cluster => scope.Clusters[0];

    private long WaitNanos => Cluster.MaxFailoverNanos ?? DefaultWaitNanos;

    /// <summary>Returns the run of the next test that is due, or null if the search may use this run.</summary>
    public Trial? Next(StoreKnowledge known, ulong seed)
    {
        _runs++;
        if (Array.Find(_tests, each => each.DueAtRun <= _runs) is not { } test)
        {
            return null;
        }

        test.DueAtRun = null;
        var allowsOutage = test.Kind.EndsNode || Cluster.Limits.Tolerance == 0 || Cluster.SurvivesOutage;
        var limits = Cluster.Limits with { DurationNanos = 3_600 * Second, AllowOutage = allowsOutage };
        var schedule = new Schedule(limits, [test.Kind], new FaultRandom(seed));
        var end = test.Kind.EndsNode ? AddOutages(schedule, test.Kind, known) : AddAbsences(schedule, test.Kind, known);

        // The store must keep up even while its writes are intercepted, and a failed attempt may have overloaded it.
        const double MinRate = 20, MaxRate = 1_000, Share = 0.3;
        var rate = Math.Min(MaxRate, known.Goodput * Share / scope.Jobs ?? MaxRate) / (1 + test.InconclusiveRuns);
        var load = scope.LoadLike(test.Load);
        return new Trial(Cluster, load, scope.PreferredMode(load), seed)
        {
            Faults = schedule.Faults,
            DurationNanos = end / Milli * Milli,
            AllowsOutage = allowsOutage,
            FailoverWaitNanos = !test.Kind.EndsNode && AwaitsSuccessor(known) ? WaitNanos : null,
            Shape = LoadShape.Of(Math.Max(MinRate, Math.Round(rate / 10) * 10)),
            Theme = test.Result.Name,
            BatteryFault = test.Kind,
        };
    }

    /// <summary>Records the result of a run, and schedules its test again if the run did not decide it.</summary>
    /// <param name="counted">The run's row if it passed or showed a confirmed failure, and otherwise null.</param>
    /// <param name="known">The knowledge of the store, including this run.</param>
    public void Record(Trial trial, Summary run, HuntRow? counted, StoreKnowledge known)
    {
        if (Array.Find(_tests, each => each.Kind == trial.BatteryFault) is not { } test)
        {
            return;
        }

        var isCounted = counted is not null;
        var isElectionDue = !test.Kind.EndsNode && Cluster.HasElections;

        // A leader that was elected only after the fault had been healed does not count.
        var lacksElection = isElectionDue && (counted?.LeaderChanges is null or 0 || known.Failovers.NeedLongerFault);
        if (isCounted && Suspects.In(run).Any())
        {
            test.End(BatteryState.Failed);
        }
        else if (!isCounted)
        {
            Retry(test, ObstacleIn(run));
        }
        else if (MostNodesHitAtOnce(run) < (test.Kind.EndsNode ? Cluster.Limits.Nodes : 1))
        {
            Retry(test, ObstacleIn(run) ?? "the fault did not hit all of its nodes at once");
        }
        else if (lacksElection && NeedsSlowElection(known) && trial.DurationNanos < SlowElectionNanos)
        {
            test.DueAtRun = _runs;
        }
        else
        {
            var limitations = LimitationsOf(run, lacksElection).ToList();
            test.End(BatteryState.Passed, limitations.Count == 0 ? null : string.Join("; ", limitations));
        }
    }

    private static int MostNodesHitAtOnce(Summary run)
    {
        var faults = HuntRow.WholeFaults(run).ToList();
        return faults.Select(fault => NodesHitAt(fault.AppliedNs)).DefaultIfEmpty().Max();

        int NodesHitAt(long? nanos) => faults
            .Where(fault => fault.AppliedNs <= nanos && nanos < (fault.HealedNs ?? long.MaxValue))
            .DistinctBy(fault => fault.Node).Count();
    }

    /// <summary>Returns the reason why a fault could not be injected, or null if the run names none.</summary>
    private static string? ObstacleIn(Summary run) => run.Causes.FirstOrDefault(cause => cause
        is { Kind: CauseKind.FaultHadNoEffect } or { Kind: CauseKind.FaultNotAsPlanned, Fault: not null })?.Detail;

    private static IEnumerable<string> LimitationsOf(Summary run, bool lacksElection)
    {
        if (run.Causes.Any(cause => cause.Kind == CauseKind.AllowedAnomaly))
        {
            yield return "with anomalies that break no promise";
        }

        if (run.Causes.Any(cause => cause.Kind == CauseKind.PartlyJudged))
        {
            yield return "not every promise could be checked";
        }

        if (run.Faults.Count - HuntRow.WholeFaults(run).Count() is > 0 and var missing)
        {
            yield return FormattableString.Invariant($"{missing} of {run.Faults.Count} faults were not injected");
        }

        if (!run.Operations.Any(each => each.Phase == PhaseNames.Measured && OperationNames.IsWrite(each.Operation)))
        {
            yield return "the workload has no writes";
        }

        if (lacksElection)
        {
            yield return "no new primary was seen";
        }
    }

    private static Test Plan(HuntCluster cluster, FaultKind kind, HuntLoad load, string noun)
    {
        var target = cluster.Limits switch
        {
            { Nodes: <= 1 } => "the node",
            _ when kind.EndsNode => "all nodes",
            { HasLeader: true } => "the primary",
            _ => "a node",
        };
        var test = new Test(kind, load) { Result = new($"{noun} of {target}", BatteryState.Unfinished, null) };
        if (cluster.WhyNot(kind) is { } why)
        {
            test.End(BatteryState.Skipped, why);
        }
        else if (kind.EndsNode && !cluster.HasFiles)
        {
            test.End(BatteryState.Skipped, "the store does not promise to survive an outage");
        }

        return test;
    }

    private static bool NeedsSlowElection(StoreKnowledge known) =>
        known.Failovers is { NeedLongerFault: true, LongestVacancyNanos: < SlowElectionNanos / 2 };

    /// <summary>Returns true if the failover time is unknown, and the store has shown or declared a long one.</summary>
    private bool AwaitsSuccessor(StoreKnowledge known)
    {
        var isUntried = known.Failovers is { MedianNanos: null, LongestVacancyNanos: null };
        var isDeclaredSlow = Cluster.MaxFailoverNanos > SlowElectionNanos;
        return Cluster.HasElections && (NeedsSlowElection(known) || (isUntried && isDeclaredSlow));
    }

    private void Retry(Test test, string? obstacle)
    {
        test.Result = test.Result with { Remark = obstacle };
        test.DueAtRun = _runs + 1 + (test.InconclusiveRuns * RunsPerBackOff);
        test.InconclusiveRuns++;
    }

    /// <summary>
    /// Makes the leader unavailable repeatedly, and returns the run's duration. The first absence outlasts an
    /// election. The others are shorter, so that the leader may return before its clients or its own timers give up.
    /// </summary>
    private long AddAbsences(Schedule schedule, FaultKind kind, StoreKnowledge known)
    {
        var failover = Pace.Of(known, Cluster).FailoverNanos;
        long[] lengths = [(2 * failover) + (Second / 2), 3 * failover / 2];
        if (AwaitsSuccessor(known))
        {
            lengths = [SlowElectionNanos];
        }
        else if (Cluster.HasElections && known.Failovers.MedianNanos is null)
        {
            lengths = [UsualElectionNanos, UsualElectionNanos / 3, UsualElectionNanos / 7];
        }

        var at = Second / 2;
        foreach (var length in lengths.TakeWhile(_ => at < LastStartNanos))
        {
            schedule.Add(kind, "primary", at, length);
            at += length + (Second / 2) + (failover / 2);
        }

        return at;
    }

    /// <summary>
    /// Crashes all nodes several times, and returns the run's duration. The first outage makes the old leader discard
    /// part of its log, and the next shows whether it did so on disk. So even a slow store gets two.
    /// </summary>
    private long AddOutages(Schedule schedule, FaultKind kind, StoreKnowledge known)
    {
        LastToFail[] outages = kind == FaultKinds.PowerOff
            ? [LastToFail.Leader, LastToFail.None, LastToFail.Leader]
            : [LastToFail.Leader, LastToFail.Leader, LastToFail.None];
        if (Cluster.NeedsOperator)
        {
            // The bootstrap step applies only if all nodes are down at once.
            outages = [LastToFail.None];
        }

        var pace = Pace.Of(known, Cluster);
        var episodes = new Episodes(schedule, pace);

        // Restart times vary, and an outage finds nothing unless all nodes have caught up and writes have resumed.
        var healthyNanos = (700 * Milli) + (pace.RestartNanos / 2);
        var at = Second;
        foreach (var last in outages.TakeWhile((_, index) => index < 2 || at < LastStartNanos))
        {
            at = episodes.Outage(kind, last, at) + healthyNanos;
        }

        return at;
    }

    private sealed class Test(FaultKind kind, HuntLoad load)
    {
        public FaultKind Kind => kind;

        public HuntLoad Load => load;

        public required BatteryResult Result { get; set; }

        /// <summary>The earliest run for the next attempt. Null while the test runs, and after it has ended.</summary>
        public int? DueAtRun { get; set; } = 0;

        public int InconclusiveRuns { get; set; }

        public void End(BatteryState state, string? remark = null)
        {
            Result = Result with { State = state, Remark = remark };
            DueAtRun = null;
        }
    }
}
