using CsCheck;
using Testbed.Checker;
using Testbed.Faults;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs.Chaos;
using Testbed.Harness.Series.Shrinking;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>The fewest faults that still show what a run showed.</summary>
public sealed class ShrinkTests
{
    private const long Second = 1_000_000_000;

    [Fact]
    public Task Whatever_faults_it_takes_they_are_found_and_no_other() =>
        Gen.Select(Gen.Int[1, 24], Gen.Int[1, 24].Array[0, 3]).SampleAsync(async (count, picked) =>
        {
            var needed = picked.Where(id => id <= count).Distinct().Order().ToList();
            var shrinker = new PlanShrinker(1, faults => Shows(
                needed.TrueForAll(id => faults.Any(fault => fault.Id == id))));
            var best = await shrinker.ShrinkAsync(Plan(count));
            Assert.Equal(needed, best.Faults.Select(fault => fault.Id));
            Assert.False(shrinker.WasStopped);
        }, iter: 200, threads: 1);

    [Fact]
    public async Task What_shows_now_and_then_is_tried_several_times_and_the_result_says_how_often()
    {
        var turn = 0;
        var shrinker = new PlanShrinker(4, faults => Shows(
            faults.Any(fault => fault.Id == 5) && ++turn % 2 == 0));
        var best = await shrinker.ShrinkAsync(Plan(8));
        Assert.Equal((5, 4, 2), (Assert.Single(best.Faults).Id, best.Runs, best.Shown));
    }

    [Fact]
    public async Task What_never_shows_again_comes_back_whole_and_what_takes_too_long_as_small_as_it_got()
    {
        var never = await new PlanShrinker(3, _ => Shows(false)).ShrinkAsync(Plan(4));
        Assert.Equal((4, 3, 0), (never.Faults.Count, never.Runs, never.Shown));

        var left = 3;
        var late = new PlanShrinker(
            1, faults => left-- == 0 ? Task.FromResult(TryOutcome.Stopped) : Shows(faults.Count > 0));
        Assert.Equal(2, (await late.ShrinkAsync(Plan(4))).Faults.Count);
        Assert.True(late.WasStopped);
    }

    [Fact]
    public void A_run_with_fewer_faults_takes_no_longer_than_they_do_and_can_be_made_again()
    {
        var run = new TestRun
        {
            Faults = new FaultRequest { Kill = 2, NoRestart = true }, RatePerSecond = 300,
            DurationNanos = 600 * Second, FailFast = true,
        }.Resolve();
        var made = Shortened([Fault(9, 100, 102), Fault(12, 110, 111)]);
        Assert.Equal(
            "run --rate 300 --duration 19s --fail-fast --fault kill:n1@3s for 2s --fault kill:n1@13s for 1s",
            string.Join(' ', made.Output.Arguments));
        Assert.Equal(19 * Second, made.Load.DurationNanos);
        Assert.Equal([3 * Second, 13 * Second], made.CompileFaults().Faults.Select(fault => fault.AtNanos));

        Assert.Equal(30 * Second, Shortened([]).Load.DurationNanos);
        var open = Fault(1, 100, 101) with { HealAtNanos = null };
        Assert.Equal(503 * Second, Shortened([open]).Load.DurationNanos);

        RunRequest Shortened(PlannedFault[] faults) =>
            run.With(ShortRun.Of(run.Load, run.Faults.FailoverWaitNanos, faults).ApplyTo(run.Spec));
    }

    [Fact]
    public void The_gravest_cause_of_a_run_is_looked_for_and_only_the_same_cause_shows_it()
    {
        var calm = Sample.Summary("r", complete: true);
        Assert.Null(Symptom.Of(calm));
        Assert.Null(Symptom.Of(calm.WithCauses(new Cause(CauseKind.LoadLate, ""))));
        Cause[] causes =
        [
            new(CauseKind.CorruptRead, ""),
            new(CauseKind.PromiseBroken, "") { Promise = Promise.Linearizable },
            new(CauseKind.PromiseBroken, "") { Promise = Promise.Converges },
            new(CauseKind.Crashed, ""),
            new(CauseKind.KeysUnanswered, ""),
            new(CauseKind.CheckUndecided, ""),
            new(CauseKind.AllowedAnomaly, ""),
            new(CauseKind.ThresholdMissed, "") { Threshold = "read.p99 < 20ms" },
            new(CauseKind.ThresholdMissed, "") { Threshold = "write.p99 < 20ms" },
        ];
        foreach (var (place, cause) in causes.Index())
        {
            var symptom = Symptom.Of(calm.WithCauses(causes[place..]))!;
            Assert.Equal([cause], causes.Where(other => symptom.IsIn(calm.WithCauses(other with { Node = "n2" }))));
        }
    }

    [Fact]
    public void Only_a_fault_that_had_to_come_makes_a_run_void_where_it_had_no_effect()
    {
        var (strict, possible) = (Fault(1, 1, 2), Fault(2, 1, 2) with { IfPossible = true });
        Wording.Hold(FaultEffects.Missing([Record(strict, false)]).Select(cause => cause.Detail));
        FaultRecord[] some = [Record(possible, true), Record(possible with { Id = 3 }, false)];
        Assert.Empty(FaultEffects.Missing(some));
        Wording.Hold(FaultEffects.Note(some));
        Wording.Hold(FaultEffects.Missing([Record(possible, false)]).Select(cause => cause.Detail));
        Assert.Null(FaultEffects.Note([Record(strict, true)]));
    }

    private static FaultRecord Record(PlannedFault fault, bool tookEffect) => new()
    {
        Fault = fault, State = tookEffect ? FaultState.Healed : FaultState.NotApplied, RequestedNanos = 0,
        Evidence = "why",
    };

    private static Task<TryOutcome> Shows(bool isShown) =>
        Task.FromResult(isShown ? TryOutcome.Shown : TryOutcome.NotShown);

    private static PlannedFault[] Plan(int count) =>
        [.. Enumerable.Range(1, count).Select(id => Fault(id, id, id + 1))];

    private static PlannedFault Fault(int id, long at, long heal) => new()
    {
        Id = id, Kind = FaultKinds.Kill, Target = FaultTarget.Node(1), AtNanos = at * Second,
        HealAtNanos = heal * Second,
    };
}
