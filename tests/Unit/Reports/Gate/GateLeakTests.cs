using CsCheck;
using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports.Gate;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Gates of five nodes that hold 380 MB after loading, and grow in their soak rounds.</summary>
public sealed class GateLeakTests
{
    private const long Mega = 1_000_000;
    private const long Loaded = 380 * Mega;

    private static readonly RunData Plain = new FakeRun { Kills = 0, Seconds = 6, WriteShare = 0.5 }.Build();

    [Theory]
    [InlineData(220, 310, 1, FailState.Open)]
    [InlineData(220, 310, 3, FailState.Failed)]
    [InlineData(2_000, 2_090, 3, FailState.Open)]
    [InlineData(220, 245, 1, FailState.Open)]
    [InlineData(220, 245, 3, FailState.Kept)]
    [InlineData(220, 230, 2, FailState.Open)]
    [InlineData(220, 230, 3, FailState.Kept)]
    [InlineData(20, 30, 1, FailState.Kept)]
    public void A_leak_beside_a_growing_heap_is_repeated_and_fails_if_it_is_large_for_that_heap(
        int baseline, int candidate, int soaks, FailState state) =>
        Assert.Equal(state, Growth(Series(new(0.1), baseline, candidate, soaks)).State);

    [Fact]
    public void No_growth_of_the_baseline_and_no_margin_of_other_metrics_hides_a_leak() =>
        Gen.Select(Gen.Int[0, 5_000], Gen.Int[40, 400], Gen.Int[1, 4], Gen.Int[1, 50]).Sample(
            (warmUp, leak, soaks, percent) =>
            {
                CheckOutcome growth = Growth(Series(new(percent / 100.0), warmUp, warmUp + leak, soaks));

                Assert.True(growth.State > FailState.Kept);
                Assert.Equal(Loaded / 10, growth.Limit - growth.Baseline);
            },
            iter: 10);

    [Theory]
    [InlineData(0.5, FailState.Kept)]
    [InlineData(0.1, FailState.Failed)]
    public void A_margin_that_the_user_gives_is_a_share_of_the_baseline(double margin, FailState state)
    {
        GateSeries series = new(0.1) { Margins = new Dictionary<string, double> { ["memory-growth"] = margin } };

        Assert.Equal(state, Growth(Series(series, 500, 600, soaks: 3)).State);
    }

    [Fact]
    public void Equal_heaps_that_vary_by_more_than_the_limit_fail_at_most_one_gate_in_a_hundred()
    {
        const int seed = 1;
        Random random = new(seed);
        RepeatRule rule = GrowthRule();

        int failed = Enumerable.Range(0, 2_000).Count(_ => Gate() == FailState.Failed);

        Assert.True(failed <= 20, $"seed {seed}: {failed} of 2,000");

        FailState Gate()
        {
            List<FlooredPair> pairs = [];
            do
            {
                pairs.Add(new FlooredPair(random.Next(400, 600), random.Next(400, 600), Floor: 12));
            }
            while (pairs.Count < 12 && rule.Judge(pairs) == FailState.Open);

            return rule.Judge(pairs);
        }
    }

    /// <summary>Of 49,000 writes, 10,000 load the records, and about 1,000 follow the reading of the memory.</summary>
    [Fact]
    public void A_pass_gives_the_size_of_the_leak_that_it_ruled_out()
    {
        GateCoverage coverage = GateCoverage.From(Gate(GateVerdict.Passed, Series(new(0.1), 220, 220, soaks: 3)));

        Assert.Matches(@"growth under load \+38.0 MB \(about (99\d B|1.00 kB) per write\)", string.Concat(coverage.RuledOut));
        Wording.Hold(string.Join('\n', coverage.RuledOut));
    }

    [Fact]
    public void A_pass_gives_the_leak_that_a_varying_heap_could_hide()
    {
        GateSeries series = Series(Series(Series(new(0.1), 200, 240, 1), 240, 220, 1), 220, 200, 1);

        GateCoverage coverage = GateCoverage.From(Gate(GateVerdict.Passed, series));

        // Both sides have a mean of 220 MB and a deviation of 20 MB, so the bound is 2.601 * 20 MB * sqrt(2 / 3).
        Assert.Equal(FailState.Kept, Growth(series).State);
        Assert.Contains(coverage.NotRuledOut, doubt => doubt.StartsWith("a leak of up to +42.5 MB", StringComparison.Ordinal));
        Assert.DoesNotContain("growth under load +38.0 MB", string.Concat(coverage.RuledOut), StringComparison.Ordinal);
    }

    /// <summary>A soak round makes 38,000 writes until its memory is read, and the floor is 38 MB.</summary>
    [Theory]
    [InlineData(240, 240, 400_000, 1, FailState.Kept)]
    [InlineData(240, 1_400, 400_000, 1, FailState.Open)]
    [InlineData(240, 1_400, 400_000, 3, FailState.Open)]
    [InlineData(2_200, 2_200, 400_000, 1, FailState.Open)]
    [InlineData(2_200, 2_200, 400_000, 3, FailState.Kept)]
    [InlineData(0, 0, 60_000, 1, FailState.Open)]
    public void A_leak_round_clears_a_heap_that_levels_off_and_keeps_a_leak_from_passing(
        int baseline, int candidate, int writes, int soaks, FailState state)
    {
        GateSeries series = Series(new(0.1), 220, 220, soaks);
        series.Add(new(Grown("leak", baseline, writes), Grown("leak", candidate, writes)));

        Assert.Equal(state, Growth(series).State);
    }

    [Theory]
    [InlineData(1, FailState.Open, "1.40 GB against 240 MB in 1 leak round with 10 times the writes")]
    [InlineData(3, FailState.Failed, "1.40 GB against 240 MB in 3 leak rounds with 10 times the writes")]
    public void A_leak_that_the_free_space_of_a_heap_absorbs_in_soak_rounds_fails_by_its_leak_rounds(
        int rounds, FailState state, string words)
    {
        GateSeries series = Series(new(0.1), 220, 220, soaks: 3);
        Assert.True(Growth(series).Samples is { State: FailState.Kept, NeedsLeakRound: true });

        for (int i = 0; i < rounds; i++)
        {
            series.Add(new(Grown("leak", 240, 400_000), Grown("leak", 1_400, 400_000)));
        }

        CheckOutcome growth = Growth(series);
        Assert.Equal((state, rounds < 3), (growth.State, growth.Samples.NeedsLeakRound));
        Assert.Contains(words, growth.Sentence, StringComparison.Ordinal);
        Assert.Equal("leak", growth.Example.Candidate.Run.Manifest.Round);
    }

    [Fact]
    public void A_pass_by_a_leak_round_does_not_rule_out_a_leak_that_grows_with_time()
    {
        GateSeries series = Series(new(0.1), 220, 220, soaks: 1);
        series.Add(new(Grown("leak", 240, 400_000), Grown("leak", 240, 400_000)));

        GateCoverage coverage = GateCoverage.From(Gate(GateVerdict.Passed, series));

        Assert.Contains("a leak of up to +220 MB that grows with time, and not with the writes", coverage.NotRuledOut);
    }

    [Fact]
    public void An_undecided_gate_says_how_close_or_how_far_the_candidate_was()
    {
        GateSeries once = Series(Series(new(0.1), 20, 20, soaks: 3), 20, 900, soaks: 1);
        GateSeries equal = Series(new(0.1), 220, 220, soaks: 1);
        foreach (GateSeries series in new[] { Series(new(0.1), 220, 245, soaks: 1), once, equal })
        {
            GateResult gate = Gate(GateVerdict.Undecided, series) with { Doubt = GateDoubt.Suspicion };

            Wording.Hold(GateHeadline.Sentence(gate));
            Assert.Contains(Growth(series).Sentence, GateCoverage.From(gate).NotRuledOut);
            Assert.Equal("inconclusive", Growth(series).Word);
            Assert.NotEmpty(GateDocument.Page(gate, series.Model!).Blocks);
        }
    }

    /// <summary>Returns the rule by which a default gate judges the growth of memory.</summary>
    internal static RepeatRule GrowthRule() => Growth(Series(new(0.1), 0, 0, soaks: 1)).Samples.Rule!;

    private static CheckOutcome Growth(GateSeries series) =>
        series.Checks.Single(check => check.Metric.Name == "memory-growth");

    /// <summary>Adds a main round, and soak rounds in which the sides grow by the given megabytes.</summary>
    private static GateSeries Series(GateSeries series, int baseline, int candidate, int soaks)
    {
        series.Add(new(Plain, Plain));
        for (int soak = 0; soak < soaks; soak++)
        {
            series.Add(new(Grown("soak", baseline, 49_000), Grown("soak", candidate, 49_000)));
        }

        return series;
    }

    private static RunData Grown(string round, int grownMegabytes, int writes) => Plain with
    {
        Manifest = Plain.Manifest with
        {
            Round = round, WorkloadProperties = new Dictionary<string, string> { ["recordcount"] = "10000" },
        },
        Summary = Plain.Summary with
        {
            Footprint = new Footprint(1) { LoadedRssBytes = Loaded },
            Check = Plain.Summary.Check with { AcknowledgedWrites = writes },
        },
        Nodes = [.. Plain.Nodes.Select(row => row with { RssBytes = (Loaded + (grownMegabytes * Mega)) / 5 })],
    };

    private static GateResult Gate(GateVerdict verdict, GateSeries series) => new()
    {
        Verdict = verdict, Series = series, Baseline = new("old", "", ""), Candidate = new("new", "", ""),
        Allowed = 0.1, Seconds = 1, BudgetSeconds = 1,
    };
}
