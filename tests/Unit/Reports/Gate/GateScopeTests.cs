using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports.Gate;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>A gate judges every kind of operation that it can, and each build's own client.</summary>
public sealed class GateScopeTests
{
    [Theory]
    [InlineData("insert")]
    [InlineData("scan")]
    [InlineData("delete")]
    public void A_rarer_operation_that_gets_three_times_slower_is_a_regression(string operation)
    {
        GateSeries series = Series(new(0.1), (run, factor) => With(run, operation, count: 60, factor));

        MetricOutcome worse = Assert.Single(series.Deciding, outcome => outcome.Verdict == MetricVerdict.Worse);
        Assert.Equal($"{operation}s p50", worse.Metric.Label);
    }

    [Fact]
    public void The_margin_of_writes_holds_for_every_kind_of_write()
    {
        GateSeries lenient = new(0.1) { Margins = new Dictionary<string, double> { ["write-p50"] = 3 } };

        GateSeries series = Series(lenient, (run, factor) => With(run, "insert", count: 60, factor));

        Assert.DoesNotContain(series.Deciding, outcome => outcome.Verdict == MetricVerdict.Worse);
    }

    [Fact]
    public void An_operation_that_is_too_rare_to_judge_is_named_and_nothing_is_ruled_out_for_it()
    {
        GateSeries series = Series(new(0.1), (run, factor) => With(run, "insert", count: 10, factor));

        GateCoverage coverage = GateCoverage.From(new GateResult
        {
            Verdict = GateVerdict.Passed, Baseline = new("old", "", ""), Candidate = new("new", "", ""),
            Series = series, Allowed = 0.1, Seconds = 100, BudgetSeconds = 600,
        });

        Assert.Contains("median latency of reads and updates", coverage.RuledOut[0], StringComparison.Ordinal);
        Assert.Contains("median latency of inserts (too few operations; raise --rate)", coverage.NotMeasured);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_CPU_time_of_the_client_is_judged_only_if_each_build_has_its_own(bool hasOwnClients)
    {
        GateSeries series = Series(new(0.1) { HasOwnClients = hasOwnClients }, (run, factor) => run with
        {
            Instrument = new InstrumentMetrics(10 * factor, null, null),
        });

        IEnumerable<MetricOutcome> worse = series.Deciding.Where(outcome => outcome.Verdict == MetricVerdict.Worse);
        Assert.Equal(hasOwnClients, worse.Any(outcome => outcome.Metric.Key == Metrics.GeneratorCpu));
    }

    /// <param name="change">Applies a factor of about 1 for the baseline, and of about 3 for the candidate.</param>
    private static GateSeries Series(GateSeries series, Func<Summary, double, Summary> change)
    {
        RunData run = new FakeRun { Seconds = 2, Kills = 0, WriteShare = 0.3 }.Build();
        for (int round = 0; round < 8; round++)
        {
            series.Add(new GateAttempt(Side(round, 1), Side(round, 3 + (round % 3 * 0.01))));
        }

        return series;

        RunData Side(int round, double factor) => run with
        {
            Manifest = run.Manifest with { Seed = (ulong)round }, Summary = change(run.Summary, factor),
        };
    }

    private static Summary With(Summary run, string operation, long count, double factor)
    {
        OperationSummary added = new(
            PhaseNames.Measured, operation, count, 0, 0, 0, 0, 0, 0, null, null, null, null, null, null, null, 0)
        {
            OfferedP50Us = 2_000 * factor, OfferedP99Us = 4_000 * factor,
        };
        return run with { Operations = [.. run.Operations, added] };
    }
}
