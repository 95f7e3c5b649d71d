using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class ScreenSummaryTests
{
    [Fact]
    public Task A_run_that_went_well_fits_a_screen()
    {
        var text = SummaryForms.ForScreen(new FakeRun().Build(), 100);

        Assert.InRange(text.Count(c => c == '\n'), 10, 25);
        return Verify(text);
    }

    [Fact]
    public void A_run_that_went_wrong_is_shown_in_full()
    {
        var run = new FakeRun { Verdict = VerdictKind.Invalid }.Build();

        Assert.Equal(SummaryForms.Render(run), SummaryForms.ForScreen(run, 100));
    }

    [Fact]
    public void A_pause_of_the_harness_is_drawn_as_high_as_it_was_long()
    {
        var findings = new Findings(new FakeRun().Build() with { Pauses = [new(9_000_000_000, 42_000_000, 80)] });

        var panel = Assert.Single(PausePanel.Of(findings, new TimeFrame(findings)));

        Assert.Contains(panel.Marks, mark => mark is BoxMark { X1: 2, Y2: 42 });
    }
}
