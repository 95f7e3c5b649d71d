using Testbed.Evaluation;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class StageStepsTests
{
    /// <summary>The steps have rising rates. A plus kept up, and a minus did not.</summary>
    [Theory]
    [InlineData("+++---", 3, 4)]
    [InlineData("+-+++--", 5, 6)]
    [InlineData("+++---+--", 3, 4)]
    [InlineData("--+--", null, 1)]
    [InlineData("++-+", null, null)]
    public void Neither_a_stall_nor_a_lucky_step_decides_the_limit(string kept, int? lastKeptUp, int? firstBehind)
    {
        StageRow[] rows =
        [
            .. kept.Select((sign, i) => new StageRow(
                i + 1, 0, i, i + 1, PlannedPerSecond: i + 1, 0, 0, 0, 0, 0, 0, 0, null, null, null, null,
                sign == '+' ? StageLimits.None : StageLimits.Store)),
        ];

        var steps = new StageSteps(FakeRun.Nothing().Summary with { Stages = rows });

        Assert.Equal((lastKeptUp, firstBehind), (steps.LastKeptUp?.Stage, steps.FirstBehind?.Stage));
    }
}
