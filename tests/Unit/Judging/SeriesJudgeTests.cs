using CsCheck;
using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Tests.Unit.Judging;

public sealed class SeriesJudgeTests
{
    private const int Seed = 1;
    private const string Degraded = "degraded_read_latency_p50_us";

    private static readonly ComparisonRules Rules = new(0.02, 0.1) { MinUnansweredPairs = 4 };

    private static readonly (string Name, string Round, Direction? Direction)[] Deciding =
    [
        .. SimulatedGate.Template.Metrics.Select(metric => (metric.Key, metric.Round, (Direction?)metric.Direction)),
        .. SimulatedGate.Template.Checks.Select(check => (check.Name, check.Round, check.Rule?.Direction)),
    ];

    public static TheoryData<string> KindsOfGate =>
        [.. RoundKinds.OfGate.Where(kind => !kind.IsTrial).Select(kind => kind.Name)];

    [Fact]
    public void Every_deciding_metric_and_check_can_fail_a_gate_of_four_minutes()
    {
        // A leak round only informs a check of the soak rounds.
        string[] others = [.. RoundKinds.OfGate.Select(kind => kind.Name).Except(Deciding.Select(each => each.Round))];
        Assert.Equal(["trial", "leak"], others);
        Assert.Equal(GateVerdict.Passed, Gate("nothing", "main", 1));
        Assert.All(Deciding, each => Assert.Equal(GateVerdict.Regression, Gate(each.Name, each.Round, 3)));
    }

    [Theory]
    [InlineData(2.0, 3.0, 4.0)]
    [InlineData(1.5, 6.0, 2.0)]
    [InlineData(1.3, 1.2, 1.4)]
    public void Kill_rounds_continue_while_they_look_worse(params double[] factors) =>
        Assert.Equal(GateVerdict.Regression, Gate(Degraded, "kill", factors));

    [Theory]
    [InlineData(5, GateVerdict.Passed)]
    [InlineData(50, GateVerdict.Undecided)]
    public void Two_soak_rounds_with_a_stall_do_not_convict(double factor, GateVerdict verdict) =>
        Assert.Equal(verdict, Gate(GateChecks.Stall, "soak", factor, factor, 1, 1, 1, 1));

    [Fact]
    public void A_gate_that_saw_a_failover_take_many_times_longer_does_not_pass()
    {
        double[] choices = [0.6, 1, 50];
        Gen.Select(Gen.Int[0, 2].Select(i => choices[i]).Array[0, 11], Gen.Int[0, 1]).Sample(
            (others, position) =>
            {
                double[] factors = [.. others.Take(position), 50, .. others.Skip(position)];

                Assert.NotEqual(GateVerdict.Passed, Gate(GateChecks.LeaderStall, "leader_kill", factors));
            },
            iter: 30);
    }

    [Fact]
    public void A_regression_is_found_although_its_first_soak_round_stayed_within_the_limit() =>
        Assert.Equal(GateVerdict.Regression, Gate("memory", "soak", 1.15, 1.3, 1.3, 1.3));

    [Fact]
    public void A_required_second_soak_runs_although_the_budget_is_spent()
    {
        RoundShare soak = ShareOf("soak") with { Done = 1, Required = 2 };

        Assert.Equal(new Decision("soak") { IsRequired = true }, DecideAtEnd([100, 100, 100, 100], soak));
    }

    [Theory]
    [InlineData(new[] { 100.0, 100, 100 }, GateDoubt.TooFewRounds)]
    [InlineData(new[] { 80.0, 120, 90, 110 }, GateDoubt.Noise)]
    [InlineData(new[] { 150.0, 600, 200, 900 }, GateDoubt.Suspicion)]
    [InlineData(new[] { 100.0, 101, 99, 100 }, null)]
    public void A_pass_needs_four_rounds_whose_interval_ends_within_the_margin(double[] candidate, GateDoubt? doubt) =>
        Assert.Equal(doubt, DecideAtEnd(candidate).Doubt);

    [Theory]
    [InlineData("saturation", 1.3, 60, false)]
    [InlineData("saturation", 1.3, 6_000, true)]
    [InlineData("main", 1.3, 60, true)]
    [InlineData("main", 1.12, 10, false)]
    public void A_noisy_metric_gets_more_rounds_if_they_can_reach_its_margin_or_a_main_metric_leaves_a_quarter_open(
        string kind, double noise, int secondsLeft, bool continues)
    {
        RoundShare main = new("main", Weight: 1) { Done = 8, Seconds = 48 };
        double[] values = [.. Enumerable.Range(0, 8).Select(pair => pair % 2 == 0 ? 100 * noise : 100 / noise)];
        PairedMetric noisy = MetricOf(values) with { IsSteady = true, Round = kind };
        PairedSamples samples = new([MetricOf([100, 101, 99, 100, 100, 101, 99, 100]), noisy], []);
        SeriesState state = new(Rules, [main, main with { Kind = "saturation" }], [samples], secondsLeft);

        Assert.Equal(continues ? kind : null, SeriesJudge.DecideGate(state).Next);
    }

    [Theory]
    [InlineData("main")]
    [InlineData("kill")]
    [InlineData("leader_kill")]
    [InlineData("saturation")]
    [InlineData("soak")]
    public void A_suspicion_is_settled_before_any_other_kind_of_round_is_begun(string suspect)
    {
        PairedCheck check = new("check", suspect, new(Direction.LowerIsBetter, 0.5, 5), [new(100, 200, 0)]);

        Assert.Equal(suspect, NextAfterFirstPair(check));
        Assert.NotEqual(suspect, NextAfterFirstPair(check with { IsInAllRounds = true }));
    }

    [Fact]
    public void Every_check_that_is_over_halfway_to_its_limit_is_repeated_first()
    {
        IReadOnlyList<PairedCheck> checks = SimulatedGate.Template.Checks;
        Assert.All(checks.Where(check => check is { Rule: not null, IsInAllRounds: false }), check =>
        {
            double candidate = 100 + (0.6 * (check.Rule!.Limit(100, floor: 5) - 100));

            Assert.Equal(check.Round, NextAfterFirstPair(check with { Pairs = [new(100, candidate, Floor: 5)] }));
        });
    }

    [Fact]
    public void A_gate_that_had_no_time_to_try_a_kind_of_round_does_not_pass()
    {
        RoundShare untried = ShareOf("saturation");

        Assert.Equal(GateDoubt.TooFewRounds, DecideAtEnd([100, 101, 99, 100], untried).Doubt);
    }

    [Fact]
    public void A_slow_failover_is_found_although_the_first_election_was_lucky() =>
        Assert.Equal(GateVerdict.Regression, Gate(GateChecks.LeaderStall, "leader_kill", 1.3, 2, 2, 2, 2, 2));

    [Theory]
    [InlineData(1, 4, false)]
    [InlineData(2, 11, true)]
    [InlineData(2, 12, false)]
    public void Outages_miss_a_threshold_if_they_recur_and_are_not_rare(int missed, int runs, bool isMissed) =>
        Assert.Equal(isMissed, new GateThreshold("downtime < 1s", missed, runs) { IsOfIncidents = true }.IsMissed);

    [Theory]
    [InlineData(1, null)]
    [InlineData(2, null)]
    [InlineData(3, GateVerdict.Passed)]
    public void One_unlucky_election_is_repeated_although_the_budget_is_spent(int pairs, GateVerdict? verdict)
    {
        FlooredPair[] stalls = [new(100, 500, 0), new(100, 100, 0), new(100, 100, 0)];
        PairedCheck check = new("stall", "leader_kill", new(Direction.LowerIsBetter, 0.5, 5), stalls[..pairs]);
        RoundShare[] rounds = [new("main", 1) { Done = 4 }, ShareOf("leader_kill") with { Done = pairs }];
        PairedSamples samples = new([MetricOf([100, 101, 99, 100])], [check]);

        Assert.Equal(verdict, SeriesJudge.DecideGate(new(Rules, rounds, [samples], SecondsLeft: 0)).Verdict);
    }

    [Fact]
    public void A_single_pair_that_is_twice_as_slow_forbids_a_pass()
    {
        RoundShare main = new("main", Weight: 1) { Done = 4 };
        PairedMetric[] metrics = [MetricOf([100, 101, 99, 100]), MetricOf([200]) with { Round = "kill" }];

        Decision decision = SeriesJudge.DecideGate(new(Rules, [main], [new(metrics, [])], SecondsLeft: 0));

        Assert.Equal(GateVerdict.Undecided, decision.Verdict);
    }

    [Theory]
    [InlineData(3, GateVerdict.Undecided)]
    [InlineData(4, GateVerdict.Regression)]
    public void Infinite_percentiles_fail_a_gate_after_four_pairs(int pairs, GateVerdict verdict) =>
        Assert.Equal(verdict, DecideAtEnd([.. Enumerable.Repeat(double.PositiveInfinity, pairs)]).Verdict);

    [Fact]
    public void The_side_that_hogs_the_CPUs_is_blamed_if_both_are_late() => Assert.Equal(
        new EventCount(CandidateOnly: 1, Baseline: 0, Pairs: 2),
        GateAssessment.BlameDiscards([new(new(true, 100), new(true, 900)), new(new(true, 100), new(true, 110))]));

    [Fact]
    public void The_printed_interval_is_the_one_that_decides()
    {
        Random random = new(Seed);
        for (int i = 0; i < 500; i++)
        {
            int low = random.Next(90, 140);
            double[] candidate =
                [.. Enumerable.Range(0, random.Next(3, 9)).Select(_ => low + (9 * random.NextDouble()))];
            MetricOutcome outcome = GateAssessment.Compare([MetricOf(candidate)], Rules)[0];
            Interval interval = outcome.DecidingInterval!.Value;

            Assert.Equal(interval.Low > 1 && outcome.Ratio >= 1.1, outcome.Verdict == MetricVerdict.Worse);
            Assert.Equal(interval.High <= 1.1, outcome.RulesOutRegression);
        }
    }

    [Theory]
    [InlineData(false, new[] { 130.0, 260, 150, 260 })]
    [InlineData(true, new[] { 300.0, 3000, 500, 2000 })]
    [InlineData(true, new[] { 100.0, 3000, 500, 2000 })]
    [InlineData(true, new[] { 400.0, 120, 120, 120 })]
    [InlineData(false, new[] { 109.0, 250, 115, 115, 115, 115 })]
    public void Bad_pairs_forbid_a_pass_however_much_they_vary(bool isTail, double[] candidate) =>
        Assert.False(PassesWith(candidate, isTail));

    [Fact]
    public void A_pair_that_is_worse_than_the_mean_never_leads_to_a_pass() =>
        Gen.Select(Gen.Int[100, 170], Gen.Int[0, 20].Array[1, 10], Gen.Int[1, 300], Gen.Bool).Sample(
            (level, noise, excess, isTail) =>
            {
                double[] before = [.. noise.Select(each => (double)(level + each))];
                Assert.True(PassesWith(before, isTail) || !PassesWith([.. before, before.Average() + excess], isTail));
            },
            iter: 2_000);

    [Fact]
    public void Making_any_pair_worse_never_leads_to_a_pass() =>
        Gen.Select(Gen.Int[95, 130], Gen.Int[0, 20].Array[1, 10], Gen.Int[0, 9], Gen.Int[1, 300], Gen.Bool).Sample(
            (level, noise, pair, excess, isTail) =>
            {
                double[] before = [.. noise.Select(each => (double)(level + each))];
                double[] after = [.. before.Select((value, i) => i == pair % before.Length ? value + excess : value)];
                Assert.True(PassesWith(before, isTail) || !PassesWith(after, isTail));
            },
            iter: 2_000);

    [Fact]
    public void Past_the_budget_the_judge_asks_only_for_rounds_that_it_requires() =>
        Gen.Select(
            Gen.Int[0, RoundKinds.OfGate.Count - 1].Select(i => RoundKinds.OfGate[i].Name),
            Gen.Int[0, 5], Gen.Int[0, 2], Gen.Bool).Sample(
            (kind, done, required, looksWorse) =>
            {
                RoundShare share = ShareOf(kind) with { Done = done, Required = required };
                RoundShare[] rounds = kind == "main" ? [share] : [new("main", 1) { Done = 4 }, share];
                PairedMetric metric = MetricOf([looksWorse ? 300 : 100]) with { Round = kind };

                Decision decision = SeriesJudge.DecideGate(new(Rules, rounds, [new([metric], [])], SecondsLeft: 0));

                Assert.Equal(decision.Next is not null, decision.IsRequired);
                Assert.True(done < PairedComparison.MinPairs || decision.Next is null);
            });

    [Theory]
    [MemberData(nameof(KindsOfGate))]
    public void A_wrong_answer_in_one_round_of_any_kind_is_settled_by_more_rounds_of_that_kind(string kind)
    {
        int rounds = 0;
        PairedSamples samples = new([MetricOf([100, 101, 99, 100])], []);
        Decision decision;
        do
        {
            rounds++;
            FlooredPair[] pairs =
                [.. Enumerable.Range(0, rounds).Select(pair => new FlooredPair(0, pair == 0 ? 1 : 0, 0))];
            RoundShare share = ShareOf(kind) with { Done = Math.Max(rounds, SeriesJudge.MinGateRounds), Seconds = 30 };
            RoundShare[] shares = share.IsMain ? [share] : [ShareOf("main") with { Done = 4, Seconds = 20 }, share];
            PairedCheck check = new("wrong-answers", kind, Rule: null, pairs);
            decision =
                SeriesJudge.DecideGate(new(Rules, shares, [samples with { Checks = [check] }], SecondsLeft: 3_600));
        }
        while (decision.Next == kind && rounds < 10);

        Assert.Equal((6, GateVerdict.Passed), (rounds, decision.Verdict));
    }

    [Theory]
    [MemberData(nameof(KindsOfGate))]
    public void Discards_that_blame_the_candidate_in_any_kind_of_round_ask_for_more_of_that_kind(string kind)
    {
        DiscardedPair late = new(new(IsLate: false, 100), new(IsLate: true, 100), kind);
        RoundShare share = ShareOf(kind) with { Done = 4, Seconds = 30 };
        RoundShare[] shares = share.IsMain ? [share] : [ShareOf("main") with { Done = 4, Seconds = 20 }, share];
        PairedSamples samples = new([MetricOf([100, 101, 99, 100])], []) { Discarded = [late, late] };

        Assert.Equal(kind, SeriesJudge.DecideGate(new(Rules, shares, [samples], SecondsLeft: 3_600)).Next);
    }

    private static RoundShare ShareOf(string kind) =>
        RoundKinds.OfGate.Single(each => each.Name == kind).Share with { Weight = 1, Required = 0 };

    private static string? NextAfterFirstPair(PairedCheck check)
    {
        List<RoundShare> rounds = [];
        foreach (string kind in Deciding.Select(each => each.Round).Distinct())
        {
            int done = kind == "main" || kind == check.Round ? 1 : 0;
            rounds.Add(ShareOf(kind) with { Done = done, Seconds = 5 * done });
        }

        return SeriesJudge.DecideGate(new(Rules, rounds, [new([], [check])], SecondsLeft: 200)).Next;
    }

    private static bool PassesWith(double[] candidate, bool isTail)
    {
        RoundShare main = new("main", Weight: 1) { Done = 4 };
        PairedMetric[] metrics = [MetricOf([100, 101, 99, 100]), MetricOf(candidate) with { IsTail = isTail }];
        return SeriesJudge.DecideGate(new(Rules, [main], [new(metrics, [])], SecondsLeft: 0)).Verdict
            == GateVerdict.Passed;
    }

    private static PairedMetric MetricOf(double[] candidate) =>
        new("m", "m", Direction.LowerIsBetter, [.. candidate.Select(_ => 100.0)], [.. candidate], NoiseRatio: null);

    private static Decision DecideAtEnd(double[] candidate, params RoundShare[] more)
    {
        RoundShare main = new("main", Weight: 1) { Done = candidate.Length };
        return SeriesJudge.DecideGate(new(Rules, [main, .. more], [new([MetricOf(candidate)], [])], SecondsLeft: 0));
    }

    /// <summary>Runs a gate with 2 % of noise, in which one metric is worse by the given factors in turn.</summary>
    private static GateVerdict Gate(string name, string round, params double[] factors)
    {
        Random random = new(Seed);
        int turn = 0;
        return SimulatedGate.Run(240, kind => [.. Deciding.Where(each => each.Round == kind).Select(Row)]).Verdict;

        GateRoundRow Row((string Name, string Round, Direction? Direction) metric)
        {
            double factor = metric.Name == name && metric.Round == round ? factors[turn++ % factors.Length] : 1;
            double usual = 99 + (2 * random.NextDouble());
            (double baseline, double candidate) = metric.Direction switch
            {
                Direction.LowerIsBetter => (100, usual * factor),
                Direction.HigherIsBetter => (100, usual / factor),
                _ => (0, factor - 1),
            };
            double seconds = metric.Round == "soak" ? 35 : 5;

            // A heap that grows by many floors would need more soak rounds.
            double floor = metric.Name == "memory-growth" ? 60 : 5;
            return new GateRoundRow(0, "", IsDiscarded: false, seconds, metric.Name, baseline, candidate, floor);
        }
    }
}
