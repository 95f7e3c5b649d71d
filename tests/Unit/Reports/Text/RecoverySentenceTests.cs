using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class RecoverySentenceTests
{
    [Theory]
    [InlineData(2, 3, "did not recover")]
    [InlineData(2, 28, "the return to full speed was not measured")]
    [InlineData(0, 3, "the return to full speed was not measured")]
    public void A_missing_recovery_is_reported_only_if_the_run_could_have_shown_one(int from, int until, string phrase)
    {
        var run = new FakeRun().Build();
        var clock = ReportClock.Of(run.Summary);
        var faults = run.Summary.Faults.Select(fault => fault with
        {
            AppliedNs = clock.Nanos(from), CaughtUpNs = clock.Nanos(until), FullRecoveryNs = null,
        });

        var text = SummaryForms.Render(run with { Summary = run.Summary with { Faults = [.. faults] } });

        Assert.Contains(phrase, text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(PhaseNames.Recovered, false)]
    [InlineData(PhaseNames.Degraded, true)]
    public void A_higher_latency_after_a_fault_leads_only_if_the_run_does_not_end_recovered(string lastPhase, bool leads)
    {
        var run = new FakeRun().Build();
        var fault = run.Summary.Faults[0];
        var last = run.Summary.Phases.Last(phase => PhaseNames.IsMeasured(phase.Name));
        var summary = run.Summary with
        {
            Recoveries = [new(fault.Id, 0, 0, RecoveryMetrics.MinObservedNanos, RecoveryState.LatencyHigh, null)],
            Phases = [.. run.Summary.Phases.Select(phase => phase == last ? phase with { Name = lastPhase } : phase)],
        };

        var news = OverloadNews.Of(new Findings(run with { Summary = summary }));

        Assert.Equal(leads, news.Any());
    }

    [Fact]
    public void The_longest_time_without_a_response_is_at_least_the_stall_at_a_fault()
    {
        var run = new FakeRun().Build();
        var faults = run.Summary.Faults.Select(fault => fault with { ReadStallNs = 3_000_000_000 });

        var text = SummaryForms.Render(run with { Summary = run.Summary with { Faults = [.. faults] } });

        Assert.Contains("without a response at a fault: reads 3.00 s", text, StringComparison.Ordinal);
    }
}
