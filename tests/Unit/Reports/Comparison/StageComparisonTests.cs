using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Documents;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Compares two servers that handle 200 and 100 requests per second.</summary>
[Slow]
public sealed class StageComparisonTests
{
    [Fact]
    public void A_spike_is_compared_stage_by_stage_and_by_its_recovery_in_every_output()
    {
        PairedRuns model = Compare(VirtualRuns.Spike);

        // The backlogs of 100 and 200 requests drain at 150 and 50 per second.
        Dictionary<string, ComparisonRow> rows = ComparisonFiles.Rows(model).ToDictionary(row => row.Metric);
        Assert.Equal(200, rows["stage2_goodput_per_s"].Baseline!.Value, tolerance: 5);
        Assert.Equal(100, rows["stage2_goodput_per_s"].Candidate!.Value, tolerance: 5);
        Assert.Equal(2e6, rows["stage2_latency_p99_us"].Candidate!.Value, tolerance: 1e5);
        Assert.Equal(0.67e6, rows["recovery_us"].Baseline!.Value, tolerance: 1e6);
        Assert.Equal(4e6, rows["recovery_us"].Candidate!.Value, tolerance: 1e6);
        Assert.DoesNotContain("capacity_per_s", rows.Keys);

        Document whole = PairReport.Whole(model);
        string screen = PlainWriter.Write(PairReport.Short(model));
        Assert.StartsWith("After the spike, baseline recovers within ", whole.Answer, StringComparison.Ordinal);
        Assert.DoesNotContain("reads p99", screen, StringComparison.Ordinal);
        foreach (string output in new[] { screen, PlainWriter.Write(whole), HtmlWriter.Write(whole) })
        {
            Assert.All(["time to recover", "stage 1 goodput", "stage 3 p99"],
                label => Assert.Contains(label, output, StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData(300, @"^The capacity is (1[89]\d|2[01]\d)/s with baseline, and (8\d|9\d|10\d|11\d)/s with candidate\.", true)]
    [InlineData(160, @"^The capacity is at least 15\d/s with baseline, and (9\d|10\d)/s with candidate\.", false)]
    public void A_capacity_is_compared_only_if_the_ramp_found_it(int peak, string opening, bool hasRatio)
    {
        PairedRuns model = Compare($"--rate=0..{peak} for 20s");

        Assert.Matches(opening, PairReport.Answer(model));
        Assert.Equal(hasRatio, model.Find(StageFigures.Capacity)?.Ratio is not null);
    }

    private static PairedRuns Compare(string rate) =>
        new([VirtualRuns.OfQueue(5, 1, rate)], [VirtualRuns.OfQueue(10, 1, rate)], new ComparisonRules());
}
