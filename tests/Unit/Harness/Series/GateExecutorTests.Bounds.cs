using CsCheck;
using Testbed.Evaluation;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Series.Gate;
using Testbed.Results;

namespace Testbed.Tests.Unit.Series;

// Every gate ends, and none passes on worse evidence. An attempt at a round takes 20 s.
public sealed partial class GateExecutorTests
{
    /// <summary>The round in progress, two soak rounds and three kills of the leader.</summary>
    private const int MaxRoundsPastBudget = 6;

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task A_percentile_that_the_baseline_never_has_is_not_measured(int candidateLacksEvery)
    {
        ChangeP99(run => !IsCandidate(run) || AttemptOf(run) % candidateLacksEvery == 0 ? null : 1000);

        Assert.Equal(ExitCodes.Ok, await GateAsync(WithoutCounters, _ => [], "--kill=0", "--soak=0s"));
        Assert.Matches(@"not measured:(\n  - .*)+p99 \(too many operations failed\)", Read("gate.md"));
    }

    [Fact]
    public async Task A_load_that_stays_late_after_a_suspicious_election_ends_the_gate()
    {
        Assert.Equal(ExitCodes.Void, await BoundedGateAsync(budgetSeconds: 170, Causes));

        CauseKind[] Causes(RunRequest run) => run.Context.Round.Name != "leader_kill" || !IsCandidate(run) ? []
            : [AttemptOf(run) == 0 ? CauseKind.AllowedAnomaly : CauseKind.LoadLate];
    }

    [Fact]
    public async Task Healthy_rounds_do_not_dilute_the_kill_rounds_that_the_candidate_spoils()
    {
        Assert.Equal(ExitCodes.Undecided, await BoundedGateAsync(budgetSeconds: 900, Causes));

        CauseKind[] Causes(RunRequest run) =>
            run.Context.Round.Name == "kill" && IsCandidate(run) && AttemptOf(run) % 2 == 0
                ? [CauseKind.LoadLate] : [];
    }

    [Fact]
    public Task Every_gate_ends_within_six_rounds_of_its_budget() =>
        Gen.Select(
            Gen.Int[1, 400], Gen.Int[0, RoundKinds.OfGate.Count - 1], Gen.Int[0, 2].Array[1, 5], Gen.Bool).SampleAsync(
            async (budgetSeconds, troubled, script, isOnlyCandidate) =>
            {
                CauseKind[][] troubles = [[], [CauseKind.AllowedAnomaly], [CauseKind.LoadLate]];
                using var gate = new GateExecutorTests();

                // The script's last entry repeats for ever.
                await gate.BoundedGateAsync(budgetSeconds, run =>
                    RoundKinds.OfGate.Take(troubled).Contains(run.Context.Round)
                    || (isOnlyCandidate && !IsCandidate(run)) ? []
                        : troubles[script[Math.Min(gate.AttemptOf(run), script.Length - 1)]]);
            },
            iter: 12, threads: 1);

    [Fact]
    public Task A_candidate_that_is_worse_in_every_pair_cannot_pass_by_being_much_worse_in_some() =>
        Gen.Select(Gen.Int[1, 300], Gen.Int[0, 3].Select(step => 1.2 * Math.Pow(3, step)).Array[2, 5]).SampleAsync(
            async (budgetSeconds, factors) =>
            {
                using var gate = new GateExecutorTests();
                gate.ChangeP99(run => 1000 * (IsCandidate(run) ? factors[gate.AttemptOf(run) % factors.Length] : 1));

                var exitCode = await gate.GateAsync(WithoutCounters, _ => [], "--kill=0", "--soak=0s", $"--budget={budgetSeconds}s");

                Assert.True(exitCode is ExitCodes.Missed or ExitCodes.Undecided, gate._runs.Output);
            },
            iter: 8, threads: 1);

    private int AttemptOf(RunRequest run) =>
        (_runs.Made.Count(each => each.Context.Round.Name == run.Context.Round.Name) - 1) / 2;

    /// <summary>Makes all runs alike except for their p99. Null means that too many operations failed.</summary>
    private void ChangeP99(Func<RunRequest, double?> micros)
    {
        Summary? first = null;
        _runs.Change = summary =>
        {
            first ??= summary;
            var p99 = micros(_runs.Made[^1]);
            return first with { Operations = [.. first.Operations.Select(Change)] };

            OperationSummary Change(OperationSummary each) =>
                each with { OfferedP99Us = p99, Failed = p99 is null ? 1 + (each.Offered / 20) : 0 };
        };
    }

    private async Task<int> BoundedGateAsync(int budgetSeconds, Func<RunRequest, CauseKind[]> causesOf)
    {
        var maxRuns = 2 * ((budgetSeconds / 20) + (MaxRoundsPastBudget * LagLimit.Attempts));
        MakeRunsAlike();
        return await GateAsync(WithoutCounters, Causes, "--strategy=raft", $"--budget={budgetSeconds}s");

        CauseKind[] Causes(RunRequest run)
        {
            Assert.InRange(_runs.Made.Count, 0, maxRuns);
            return causesOf(run);
        }
    }
}
