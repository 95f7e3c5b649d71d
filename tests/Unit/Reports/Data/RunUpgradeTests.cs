using Testbed.Evaluation;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>A <see cref="FakeRun"/> records no more than release 0.1.0 did, and is upgraded when it is built.</summary>
public sealed class RunUpgradeTests
{
    private static readonly RunData Old = new FakeRun { Gap = true }.Build();

    [Fact]
    public void What_a_run_did_not_record_stays_unknown()
    {
        Assert.Null(Old.Summary.Outages);
        Assert.Null(Old.Summary.WhileDown);
        Assert.Null(PhaseValues.WorstOutage(Old.Summary).Value);
        Assert.All(new RunAnalysis(Old).WhileDown!.Operations, each => Assert.Null(each.OfferedP99Us));
    }

    [Fact]
    public void Without_a_list_of_outages_the_stall_is_estimated_from_the_windows()
    {
        RunData listed = Old with { Summary = Old.Summary with { Outages = [] } };

        Assert.Equal(800_000_000, new RunAnalysis(Old).WriteStallNs);
        Assert.Null(new RunAnalysis(listed).WriteStallNs);
    }

    [Fact]
    public void A_missed_recovery_blames_neither_goodput_nor_latency_if_the_run_did_not_say_which()
    {
        Summary stored = FakeRun.Stored with { Faults = [Old.Summary.Faults[0] with { FullRecoveryNs = null }] };

        Assert.Equal(RecoveryState.NotRecovered, Assert.Single(ResultUpgrade.Of(stored).Recoveries).State);
        Assert.Empty(ResultUpgrade.Of(stored with { Recoveries = [] }).Recoveries);
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(900, false)]
    [InlineData(null, false)]
    public void A_run_says_so_if_its_samples_show_no_successor(int? millisAfterRestart, bool hasSuccessor)
    {
        FaultRow kill = Old.Faults[0] with { Node = "n2" };
        List<NodeRow> samples = [.. Old.Nodes.Where(row => row.Node != "n2" || row.TNs < kill.AppliedNs)];
        if (kill.HealRequestedNs + (millisAfterRestart * 1_000_000L) is long elected)
        {
            samples.Add(samples[0] with { Node = "n4", Role = "leader", TNs = elected });
        }

        RunData run = RunUpgrade.Of(Old with { Faults = [kill], Nodes = samples });

        Assert.Equal(hasSuccessor ? null : "n2", run.Summary.Failovers?.Attempts.Single().Primary);
        Assert.NotEqual(hasSuccessor, SummaryForms.Render(run).Contains("Nobody took over", StringComparison.Ordinal));
    }

    [Fact]
    public void The_result_of_the_check_is_taken_from_the_reason_without_what_reports_say_elsewhere()
    {
        string reason = "all is linearizable; " + SuccessRule.Failures(Old.Summary.Operations);
        RunData stored = Old with { Summary = Old.Summary with { VerdictReason = reason, CheckReason = null } };

        Assert.Equal("all is linearizable", RunUpgrade.Of(stored).Summary.CheckReason);
    }
}
