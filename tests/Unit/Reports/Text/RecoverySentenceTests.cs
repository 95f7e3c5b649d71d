using Testbed.Evaluation;
using Testbed.Reports.Runs;
using Testbed.Reports.Text;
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
        var stored = FakeRun.Stored with { Faults = [.. faults] };

        var text = SummaryForms.Render(run with { Summary = ResultUpgrade.Of(stored) });

        Assert.Contains(phrase, text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missed_recovery_says_which_figure_missed_and_by_how_much()
    {
        Assert.Equal(
            [
                "goodput did not recover in the 9.00 s after the last node rejoined: writes succeeded at 50/s instead of 100/s",
                "latency did not recover in the 9.00 s after the last node rejoined: the typical p99 of reads stayed at 14.0 ms, against 2.00 ms before",
                "latency did not recover in the 9.00 s after the last node rejoined: operations still stalled for up to 80.0 ms",
                "whether latency recovered is unknown, because the machine was disturbed",
            ],
            [
                Sentence(RecoveryState.GoodputDown,
                    new(KindNames.Writes) { GoodputPerSecond = 50, ExpectedPerSecond = 100 }),
                Sentence(RecoveryState.LatencyHigh,
                    new(KindNames.Reads) { TypicalP99Us = 14_000, BaselineP99Us = 2000 }),
                Sentence(RecoveryState.LatencyHigh, new(Kind: null) { LongestStallUs = 80_000 }),
                Sentence(RecoveryState.Disturbed, null),
            ]);

        static string Sentence(RecoveryState state, Shortfall? shortfall)
        {
            var run = new FakeRun().Build();
            RecoveryMetrics recovery = new(run.Summary.Faults[0].Id, 0, 0, 9_000_000_000, state, null);
            var summary = run.Summary with { Recoveries = [recovery with { Shortfall = shortfall }] };
            return FaultSentences.Costs(new RunAnalysis(run with { Summary = summary })).Last();
        }
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1_000_000_000, true)]
    public void A_budget_whose_samples_missed_the_kills_is_left_out(long belowNanos, bool isShown)
    {
        var run = new FakeRun().Build();
        BudgetSpan span = new(2, belowNanos == 0 ? 2 : 0, belowNanos);
        RunAnalysis findings = new(run with { Summary = run.Summary with { Budget = new BudgetMetrics(span, span) } });

        var sentences = FaultSentences.Around(findings);

        Assert.Equal(isShown, sentences.Any(each => each.StartsWith("the cluster can lose", StringComparison.Ordinal)));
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

        var messages = OverloadMessages.Of(new RunAnalysis(run with { Summary = summary }));

        Assert.Equal(leads, messages.Any());
    }

    [Fact]
    public void The_longest_wait_is_at_least_the_stall_at_a_fault()
    {
        var run = new FakeRun().Build();
        var faults = run.Summary.Faults.Select(fault => fault with { ReadStallNs = 3_000_000_000 });

        var text = SummaryForms.Render(run with { Summary = run.Summary with { Faults = [.. faults] } });

        Assert.Contains("longest wait at a fault: reads 3.00 s", text, StringComparison.Ordinal);
    }
}
