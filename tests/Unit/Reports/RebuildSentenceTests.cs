using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class RebuildSentenceTests
{
    [Theory]
    [InlineData("kill", "n0", 9, "and its next fault cut the rebuild short")]
    [InlineData("kill", "n0", 1, "recovering at the end")]
    [InlineData("kill", "n1", 9, "recovering at the end")]
    [InlineData("pause", "n0", 9, "recovering at the end")]
    public void An_unfinished_rebuild_lasted_until_the_end_unless_its_node_ended_again(
        string kind, string node, long at, string expected)
    {
        RebuildMetrics rebuild = new(FaultId: 1, "n0", "recovering", 7, 256, null, 0, 0, null);
        FaultRow[] faults = [Fault(1, "kill", "n0", 5), Fault(2, kind, node, at)];

        Assert.Equal(
            $"n0 came back empty, {expected}, with 7 of 256 parts of its data rebuilt",
            FaultSentences.Rebuild(rebuild, faults));
    }

    private static FaultRow Fault(int id, string kind, string node, long at) =>
        new(id, kind, node, at, at, at, at + 1, at + 1, "", "");
}
