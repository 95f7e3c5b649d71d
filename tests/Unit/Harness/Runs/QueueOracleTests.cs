using Testbed.Evaluation;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Compares the capacity and the recoveries of whole runs with the known answers of a queue.</summary>
[Slow]
public sealed class QueueOracleTests
{
    private const long Milli = 1_000_000;
    private const long Second = 1_000_000_000;

    /// <summary>
    /// The longest time without a backlog between the two bounds of a recovery. A lull of 1.5 s proves nothing, and
    /// each bound may be off by a part of a second.
    /// </summary>
    private const long MaxIdleBetweenBounds = 3 * Second;

    /// <summary>The largest share of the recoveries that may get two bounds instead of a time.</summary>
    private const double MaxShareOfBounds = 0.1;

    [Fact]
    public void A_ramp_finds_the_capacity_within_five_percent_and_one_step() =>
        Check(QueueScenario.Ramps, CapacityErrors, cases: 4);

    [Fact]
    public void A_ramp_finds_and_names_a_limit_of_only_the_reads_or_only_the_writes() =>
        Check(QueueScenario.RampsOfOneKind, CapacityErrors, cases: 6);

    [Fact]
    public void A_recovery_is_right_although_only_the_writes_were_overloaded() =>
        Check(QueueScenario.ShapesOfOneKind, RecoveryErrors, cases: 4);

    [Fact]
    public void A_store_that_stays_twenty_times_slower_has_not_recovered() =>
        Check(QueueScenario.Slowdowns, SlowdownErrors, cases: 10);

    [Fact]
    public void The_phases_follow_the_faults_and_not_their_confirmations() =>
        Check(QueueScenario.LateFaults, PhaseErrors, cases: 20);

    [Fact]
    public void Each_recovery_is_right_within_ten_percent_or_a_second() =>
        Check(QueueScenario.Shapes, RecoveryErrors, cases: 10);

    [Fact]
    public void Nine_of_ten_recoveries_get_a_time_and_not_only_bounds()
    {
        // The sample is fixed, since the share among a hundred recoveries varies too much between seeds.
        var random = new CsCheck.PCG(1, 1);
        List<RecoveryMetrics> all = [];
        for (var i = 0; i < 80; i++)
        {
            var scenario = QueueScenario.Shapes.Generate(random, null, out _);
            using var run = new QueueRun(scenario);
            all.AddRange(run.Summary.Recoveries);
        }

        var vague = all.Count(each => each.TookNs is null ? each.UndisturbedNs is not null : WidthOf(each) > Second);
        TestContext.Current.TestOutputHelper?.WriteLine($"{vague} of {all.Count} recoveries have only bounds");
        Assert.True(all.Count >= 50, "too few recoveries for a share");
        Assert.InRange(vague, 0, MaxShareOfBounds * all.Count);
    }

    [Fact]
    public void A_store_that_never_fell_behind_is_not_blamed() => Check(QueueScenario.Harmless, Blame, cases: 4);

    internal static IEnumerable<string> CapacityErrors(QueueScenario scenario, QueueRun run)
    {
        var steps = new StageSteps(run.Summary);
        var tolerance = (0.05 * scenario.Capacity) + steps.All[1].PlannedPerSecond - steps.All[0].PlannedPerSecond;
        if (scenario.Bottleneck.Length > 0)
        {
            // A step cannot count a fraction of an operation, which matters at ten writes per second.
            tolerance += Second / scenario.QueuedShare / (steps.All[0].EndNs - steps.All[0].StartNs);
        }

        var isRight = steps.Capacity is { } found ? Math.Abs(found - scenario.Capacity) <= tolerance
            : scenario.Pause is not null && steps.FirstBehind?.LimitedBy == StageLimits.Harness;
        if (!isRight)
        {
            yield return $"capacity: found {steps.Capacity}";
        }

        if (steps.Capacity is not null && steps.LimitingKind.Kind != scenario.Bottleneck)
        {
            yield return $"kind: found '{steps.LimitingKind.Kind}'";
        }
    }

    internal static IEnumerable<string> SlowdownErrors(QueueScenario scenario, QueueRun run)
    {
        var kind = scenario.Slowdown!.Value.Kind;
        var found = RecoveryMetrics.Worst(run.Summary.Recoveries);
        var addedUs = 19 * (scenario.Turn.TotalMicroseconds + (1000 * scenario.RoundTrip));
        var isRight = found is { State: RecoveryState.LatencyHigh, UndisturbedNs: null, Shortfall: { } shortfall }
            && (kind.Length == 0 || shortfall.Kind == kind)
            && (shortfall.TypicalP99Us - shortfall.BaselineP99Us) / addedUs is > 0.7 and < 1.3;

        // As for any recovery, a pause of the machine may leave the answer open.
        var isOpen = scenario.Pause is not null && found is { State: RecoveryState.Disturbed };
        if (!isRight && !isOpen)
        {
            yield return $"slowdown: {found}";
        }
    }

    internal static IEnumerable<string> PhaseErrors(QueueScenario _, QueueRun run)
    {
        var phases = run.Summary.Phases;
        var steady = phases.Single(phase => phase.Name == PhaseNames.Steady);
        var arrived = run.Arrivals.Count(at => at >= steady.StartNs && at < run.FaultStarts[0]);
        var counted = run.Summary.Operations.Where(each => each.Phase == steady.Name).Sum(each => each.Offered);
        if (steady.EndNs != run.FaultStarts[0] || Math.Abs(counted - arrived) > 2)
        {
            yield return $"steady: {steady} has {counted} operations, not {arrived}";
        }

        // The 1.5 s after a fault belong to "fault", unless some healing has begun.
        foreach (var start in run.FaultStarts)
        {
            var transient = new Period(start, Math.Min(start + (1500 * Milli), run.Measured.Until));
            var healed = run.Summary.Faults.First(fault => fault.AppliedNs == start).HealedNs!.Value;
            var wrong = phases.Where(phase => Overlaps(phase, phase.Name switch
            {
                PhaseNames.Steady or PhaseNames.Degraded => transient,
                PhaseNames.Recovered => new Period(start, healed),
                _ => default,
            }));
            foreach (var phase in wrong)
            {
                yield return $"{phase} contains the fault at {start}";
            }
        }

        foreach (var phase in phases.Where(phase => phase.Name == PhaseNames.Fault))
        {
            if (phase.EndNs > run.FaultStarts.FindLast(start => start <= phase.EndNs) + (1500 * Milli))
            {
                yield return $"{phase} is too long";
            }
        }

        static bool Overlaps(PhaseSpan phase, Period time) =>
            time.Within(new Period(phase.StartNs, phase.EndNs)).Length > 0;
    }

    internal static IEnumerable<string> RecoveryErrors(QueueScenario scenario, QueueRun run)
    {
        var all = run.Summary.Recoveries;
        foreach (var recovery in all.Where(each => each.State == RecoveryState.Recovered))
        {
            var at = recovery.FromNs + recovery.TookNs!.Value;
            if (run.Backlog(at, at + WindowRow.LengthNanos).All(each => each.WorkNanos > 100 * Milli))
            {
                yield return $"recovered while the backlog lasted: {recovery}";
            }
        }

        foreach (var error in BoundErrors(scenario, run))
        {
            yield return error;
        }

        foreach (var end in scenario.OverloadEnds().Select(end => run.Measured.From + end))
        {
            var recovery = all.LastOrDefault(each => each.FaultId is null && each.StartNs < end);
            if (!IsRight(recovery, end, run.DrainedAt(end), scenario, run))
            {
                yield return $"overload: ended at {end}, drained at {run.DrainedAt(end)}, but {recovery}";
            }
        }

        foreach (var fault in run.Summary.Faults)
        {
            var recovery = all.SingleOrDefault(each => each.FaultId == fault.Id);
            var drained = run.DrainedAt(fault.HealedNs!.Value);
            if (!IsRight(recovery, fault.AppliedNs!.Value, drained, scenario, run))
            {
                yield return $"fault: drained at {drained}, but {recovery}";
            }
        }
    }

    internal static IEnumerable<string> Blame(QueueScenario scenario, QueueRun run)
    {
        if (new StageSteps(run.Summary).FirstBehind is { LimitedBy: StageLimits.Store } behind)
        {
            yield return $"behind: {behind}";
        }

        var slow = run.Summary.Recoveries
            .Where(each => (each.UndisturbedNs ?? each.TookNs ?? (each.HasFailed ? long.MaxValue : 0)) > Second);
        foreach (var recovery in slow)
        {
            yield return $"slow recovery: {recovery}";
        }

        foreach (var outage in run.Summary.Outages!)
        {
            yield return $"outage: {outage}";
        }
    }

    /// <summary>Only a real backlog, or a pause of the machine, excuses bounds that are far apart.</summary>
    private static IEnumerable<string> BoundErrors(QueueScenario scenario, QueueRun run)
    {
        foreach (var recovery in run.Summary.Recoveries.Where(each => each.TookNs is not null))
        {
            var width = WidthOf(recovery);
            var until = recovery.FromNs + recovery.TookNs!.Value;
            var busyTurns = run.Backlog(until - width, until).Count(each => each.WorkNanos > 100 * Milli);
            var idle = width - (busyTurns * scenario.Turn.TotalNanoseconds) - (scenario.Pause?.For * Milli ?? 0);
            if (idle > MaxIdleBetweenBounds)
            {
                yield return $"no backlog for {idle / Second:F1} s between the bounds of {recovery}";
            }
        }
    }

    private static long WidthOf(RecoveryMetrics recovery)
    {
        var took = recovery.TookNs!.Value;
        return took - Math.Min(recovery.UndisturbedNs ?? took, recovery.AtLeastNs ?? took);
    }

    private static bool IsRight(RecoveryMetrics? found, long from, long? drained, QueueScenario scenario, QueueRun run)
    {
        if (found is null)
        {
            return false;
        }

        // A run cannot confirm a recovery in its last seconds, nor judge one with a pause of the machine in it.
        var isTooLate = !(drained < run.Measured.Until - (6 * Second));
        if (found.TookNs is not { } took)
        {
            return isTooLate || (scenario.Pause is not null && found.UndisturbedNs is not null);
        }

        if (drained - from is not { } truth)
        {
            return false;
        }

        // A run that cannot tell when the overload ended says so. It must still date the recovery.
        var shift = found.MayBeLonger ? found.FromNs - from : 0;
        var tolerance = Math.Max(Second, truth / 10);
        var least = scenario.Pause is null ? took : found.UndisturbedNs ?? took;

        // A run that gives two bounds says so. BoundErrors limits their distance.
        least = Math.Min(least, found.AtLeastNs ?? least);
        return truth >= shift + least - tolerance && truth <= shift + took + tolerance;
    }

    private static void Check(
        CsCheck.Gen<QueueScenario> scenarios, Func<QueueScenario, QueueRun, IEnumerable<string>> errors, int cases) =>
        scenarios.Sample(
            scenario =>
            {
                using var run = new QueueRun(scenario);
                Assert.Equal(VerdictKind.Valid, run.Summary.Verdict);
                Assert.Empty(errors(scenario, run));
            },
            cases, threads: 1);
}
