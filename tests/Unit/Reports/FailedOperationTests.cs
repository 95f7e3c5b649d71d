using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Operations;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Operations without success show in every answer, by one rule.</summary>
public sealed class FailedOperationTests
{
    private const long Ms = 1_000_000;

    [Fact]
    public void A_kind_of_operation_that_never_succeeds_proves_nothing()
    {
        Assert.Null(SuccessRule.WhyNoProof([("read", 9, 1), ("scan", 0, 0)]));
        Assert.Equal(
            "no update succeeded (1,475 tried)",
            SuccessRule.WhyNoProof([("read", 9, 9), ("update", 1475, 0)]));
        Assert.Equal(new RunStatus("VALID, NO SUCCESS", Look.Open), RunStatus.Of(Run(1, refused: 1).Summary));
    }

    [Fact]
    public void One_line_names_the_share_that_failed_and_no_latency_of_the_rest() =>
        Wording.Hold(SummaryLine.Of(Run(1, refused: 0.96)));

    [Theory]
    [InlineData(new[] { 0.0 }, new[] { 0.96 }, FailState.Open, GateVerdict.Undecided)]
    [InlineData(new[] { 0.0, 0, 0, 0 }, new[] { 0.02, 0.02, 0.02, 0.02 }, FailState.Failed, GateVerdict.Regression)]
    [InlineData(new[] { 0.0, 0, 0, 0 }, new[] { 0.0, 0, 0, 0.02 }, FailState.Open, GateVerdict.Undecided)]
    [InlineData(new[] { 0.1, 0.1, 0.1, 0.1 }, new[] { 0.1, 0.1, 0.1, 0.1 }, FailState.Open, GateVerdict.Passed)]
    [InlineData(new[] { 0.1, 0.1, 0.1, 0.1 }, new[] { 0.0, 0, 0, 0 }, FailState.Kept, GateVerdict.Passed)]
    [InlineData(new[] { 0.0, 0, 0, 0 }, new[] { 0.005, 0, 0, 0 }, FailState.Kept, GateVerdict.Passed)]
    [InlineData(new[] { 0.02, 0, 0, 0 }, new[] { 0.0, 0, 0, 0 }, FailState.Open, GateVerdict.Passed)]
    [InlineData(new[] { 0.0, 0, 0, 0, 0, 0 }, new[] { 0.02, 0, 0, 0, 0, 0 }, FailState.Open, GateVerdict.Passed)]
    public void Failures_count_against_latency_in_rules_and_gates_as_they_do_in_limits(
        double[] baseline, double[] candidate, FailState rule, GateVerdict gate)
    {
        PairedRuns model = Compare(baseline, candidate, "write-p99>+1000%");

        Assert.Equal(rule, Assert.Single(model.Fails).State);
        PairedSamples samples = new([.. model.Samples.Metrics.Where(metric => metric.IsPrimary)], []);
        RoundShare main = new("main", Weight: 1) { Done = model.Pairs };
        ComparisonRules rules = model.Rules with { MinUnansweredPairs = 4 };
        Assert.Equal(gate, SeriesJudge.DecideGate(new(rules, [main], [samples], 0)).Verdict);
        Assert.DoesNotContain(model.Outcomes, o => o.CandidateMedian is double.NaN);
    }

    [Fact]
    public void A_rise_from_no_failures_to_some_is_beyond_every_rule() =>
        Assert.NotEqual(FailState.Kept, Compare([0], [0.5], "not-ok-share>+10%").Fails[0].State);

    [Fact]
    public void Count_and_p99_of_a_stretch_of_time_are_of_the_same_operations()
    {
        OperationTimes times = new();
        for (int at = 0; at < 6000; at += 10)
        {
            times.Add(OperationType.Read, at * Ms, (at is >= 1000 and < 2200 ? 300 : 1) * Ms);
            times.Add(OperationType.Update, at * Ms, Ms, isAnswered: at is < 3900 or >= 4000);
        }

        Assert.Equal(
            [new SpanMetrics("read", 300, 300, 300_000), new SpanMetrics("update", 300, 290, null)],
            times.Within(1000 * Ms, 4000 * Ms));
    }

    [Fact]
    public void A_hot_key_counts_once_in_the_share_of_keys_and_a_short_last_second_joins_the_one_before()
    {
        // Of four keys, the one that gets most requests fails in the second second; another fails at the very end.
        List<HistoryOperation> history = [Write(1, 3_100, Outcome.Failed), Write(2, 3_300, Outcome.Failed)];
        for (int at = 0; at < 3_000; at += 10)
        {
            history.Add(Write(0, at, at is >= 1_000 and < 2_000 ? Outcome.Unknown : Outcome.Ok));
            history.AddRange(at % 500 > 0 ? [] : [.. Enumerable.Range(1, 3).Select(key => Write(key, at, Outcome.Ok))]);
        }

        KeyAvailability keys = KeyShares.Of([history], 0, 3_200 * Ms)!;
        Assert.Equal([new KeySecond(1_000 * Ms, 4, 3), new KeySecond(2_000 * Ms, 4, 3)], keys.Seconds);
        Assert.Equal((2.5 / 3, 0.75), (keys.MeanShare, keys.LowestShare));
        Assert.Null(KeyShares.Of([history], 9_000 * Ms, 10_000 * Ms));

        static HistoryOperation Write(long key, long at, Outcome outcome) =>
            new(1, HistoryKind.Write, key, 0, at * Ms, (at + 1) * Ms, outcome);
    }

    [Fact]
    public void A_dead_shard_is_as_long_an_outage_as_its_keys_have_and_two_outages_are_not_one()
    {
        Outage[] outages =
        [
            new(0, 20_000 * Ms, 20_000 * Ms, 20_000 * Ms),
            new(31_000 * Ms, 41_000 * Ms, 10_000 * Ms, 0) { IsPartial = true },
            new(50_000 * Ms, 52_000 * Ms, 2_000 * Ms, 1_000 * Ms),
        ];

        Assert.Equal(new KeyOutageMetrics(10_000 * Ms, 1_000 * Ms), KeyOutageMetrics.Of(outages, 30_000 * Ms));
        Assert.Equal(new KeyOutageMetrics(0, 0), KeyOutageMetrics.Of(outages, 60_000 * Ms));
    }

    [Fact]
    public void A_write_that_nobody_saw_while_an_older_value_was_read_misses_a_limit_on_lost_writes()
    {
        Summary run = Run(1, 0).Summary;
        Threshold[] none = [Threshold.Of("lost", "<=", 0, "0%")];

        ThresholdFinding blind = ThresholdCheck.Judge(run with { Check = run.Check with { UnreadWrites = 9 } }, none)
            .Limits[0];
        Assert.Equal(true, blind.IsMet);
        Wording.Hold(blind.Found);
        Assert.False(ThresholdCheck.Judge(run with { Check = run.Check with { SuspectWrites = 1 } }, none)
            .Limits[0].IsMet);
    }

    private static PairedRuns Compare(double[] baseline, double[] candidate, string rule) => new(
        [.. baseline.Select((share, i) => Run(i, share))], [.. candidate.Select((share, i) => Run(i, share))],
        new ComparisonRules { FailOn = [FailRule.Parse(rule)!] });

    /// <summary>A share of its 1,000 updates is refused; the others take a millisecond.</summary>
    private static RunData Run(int seed, double refused)
    {
        RunData run = new FakeRun(seed) { Seconds = 3, Kills = 0 }.Build();
        long failed = (long)(1000 * refused);
        return run with
        {
            Manifest = run.Manifest with { Seed = (ulong)seed },
            Summary = run.Summary with
            {
                Operations = [.. run.Summary.Operations.Select(o => o.Operation != "update" ? o : o with
                {
                    Ok = 1000 - failed, Failed = failed, GoodputPerSecond = 100, OfferedP50Us = 1000,
                    OfferedP99Us = 1000,
                })],
            },
        };
    }
}
