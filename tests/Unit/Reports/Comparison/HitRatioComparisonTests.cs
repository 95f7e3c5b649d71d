using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class HitRatioComparisonTests
{
    [Fact]
    public void A_lower_hit_ratio_is_worse_and_is_among_the_metrics_that_decide()
    {
        PairedRuns model = new(Runs(800), Runs(600), new ComparisonRules());
        MetricOutcome outcome = model.Find(Metrics.HitRatio)!;

        Assert.Equal(MetricVerdict.Worse, outcome.Verdict);
        Assert.True(outcome.Metric is { IsPrimary: true, IsSteady: true });
        Assert.Equal(FailState.Failed, FailRule.Parse("hit-ratio<-20%")!.Judge(outcome));
    }

    private static RunData[] Runs(int hits) => [.. Enumerable.Range(0, 6).Select(seed =>
    {
        RunData run = new FakeRun(seed) { Seconds = 3, Kills = 0, Rate = 100 }.Build();
        OperationSummary[] operations =
            [.. run.Summary.Operations.Select(each => each with { Ok = hits + seed, NotFound = 1000 - hits })];
        return run with
        {
            Manifest = run.Manifest with { Seed = (ulong)seed },
            Summary = run.Summary with { Operations = operations, Cache = CacheMetrics.Of(operations) },
        };
    })];
}
