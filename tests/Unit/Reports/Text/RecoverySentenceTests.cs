using Testbed.Reports;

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

    [Fact]
    public void The_longest_time_without_a_response_is_at_least_the_stall_at_a_fault()
    {
        var run = new FakeRun().Build();
        var faults = run.Summary.Faults.Select(fault => fault with { ReadStallNs = 3_000_000_000 });

        var text = SummaryForms.Render(run with { Summary = run.Summary with { Faults = [.. faults] } });

        Assert.Contains("without a response at a fault: reads 3.00 s", text, StringComparison.Ordinal);
    }
}
