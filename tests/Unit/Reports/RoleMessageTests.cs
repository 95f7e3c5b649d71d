using Testbed.Evaluation;
using Testbed.Reports.Charts;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;
using static Testbed.Tests.Unit.Results.RoleSketch;

namespace Testbed.Tests.Unit.Reports;

public sealed class RoleMessageTests
{
    private static readonly SplitBrain Split = new(["n0", "n1"], 2 * Second, 5 * Second, 3 * Second, false);

    [Theory]
    [InlineData(VerdictKind.Valid)]
    [InlineData(VerdictKind.Invalid)]
    [InlineData(VerdictKind.Void)]
    [InlineData(VerdictKind.Unknown)]
    public void What_the_run_leaves_behind_and_a_split_brain_come_first_whatever_the_verdict(VerdictKind verdict)
    {
        var run = Run(summary => summary with
        {
            Verdict = verdict, VerdictReason = "the reason", CheckReason = null, Causes = [],
            SplitBrains = [Split with { BothAcceptedWrites = true }],
            FinalState = new(Leadership.TooManyPrimaries, ["n0", "n1"], ["n2"], []),
        });

        var headline = RunHeadline.Of(new RunAnalysis(RunUpgrade.Of(run)));

        Assert.StartsWith(
            "The run leaves two primaries: db0 and db1. The run leaves the container db2 down. "
            + "Split brain: db0 and db1 were both primary for at least 3.00 s.", headline.Whole, StringComparison.Ordinal);
        Assert.Contains("The reason", headline.Whole, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_several_split_brains_the_one_with_proven_writes_is_described()
    {
        var proven = Split with { Nodes = ["n1", "n2"], LengthNs = Second, BothAcceptedWrites = true };
        var run = Run(summary => summary with { SplitBrains = [Split, proven, proven] });

        Assert.Equal(
            ["Split brain, 2 times: two nodes were primary for up to 1.00 s", "Both primaries accepted writes"],
            RoleMessages.Of(new RunAnalysis(run)).Select(messages => messages.Text));
    }

    [Theory]
    [InlineData(Second, "Split brain: db0 and db1 were both primary for 3.00 s. The old primary db0 dropped 1.00 s of acknowledged writes")]
    [InlineData(null, "db0 and db1 both claimed to be the primary for 3.00 s")]
    public void Two_primaries_are_an_alarm_only_if_they_did_harm(long? droppedNanos, string sentence)
    {
        var split = Split with { Deposed = "n0", AcknowledgedNs = droppedNanos, ExposedNs = 4 * Second };
        var findings = new RunAnalysis(Run(summary => summary with { SplitBrains = [split] }));

        Assert.Equal(sentence, string.Join(". ", RoleMessages.Of(findings).Select(messages => messages.Text)));
        Assert.Equal(droppedNanos is not null, RoleMessages.IsAlarming(findings.Run.Summary));
    }

    [Fact]
    public void The_bands_mark_when_lost_writes_were_acknowledged()
    {
        var run = Run(summary => summary with { SplitBrains = [Split], Phases = [new("steady", 0, 7 * Second)] });
        AnomalyRow[] losses = [new(2 * Second, "n0", 0, 0, 3), new(24 * Second / 10, "n0", 0, 0, 1)];
        var findings = new RunAnalysis(run with { Anomalies = losses });

        var boxes = RolesChart.Bands(findings, new TimeFrame(findings))!.Marks.OfType<BoxMark>();

        var lost = Assert.Single(boxes, box => box.Y2 < -2);
        Assert.Equal((2, 2.5), (lost.X1, lost.X2));
    }

    [Fact]
    public void A_read_only_old_primary_is_named_as_one()
    {
        var state = new FinalState(Leadership.Normal, ["n1"], [], []) { Detached = ["n0"] };

        var messages =
            Assert.Single(RoleMessages.Of(new RunAnalysis(Run(summary => summary with { FinalState = state }))));

        Assert.Equal("The old primary db0 is read-only, and does not follow the new one", messages.Text);
    }

    [Fact]
    public void A_store_that_is_left_as_it_was_is_no_news() => Assert.Empty(RoleMessages.Of(new RunAnalysis(
        Run(summary => summary with { FinalState = new(Leadership.Normal, ["n1"], [], []) }))));

    [Theory]
    [InlineData(true, "split brain")]
    [InlineData(false, "two primaries")]
    public void The_bands_show_each_role_and_the_split_brain_without_gaps(bool didHarm, string name)
    {
        var split = Split with { BothAcceptedWrites = didHarm };
        var findings = new RunAnalysis(Run(summary => summary with { SplitBrains = [split], Phases = [new("steady", 0, 7 * Second)] }));

        var boxes = RolesChart.Bands(findings, new TimeFrame(findings))!.Marks.OfType<BoxMark>();

        Assert.Equal(
            ["primary 0-1", "down 1-2", name + " 2-5", "primary 5-6", "replica 6-7"],
            boxes.Where(box => box.Y2 > 0).Select(box => FormattableString.Invariant($"{box.Name} {box.X1}-{box.X2}")));
    }

    private static RunData Run(Func<Summary, Summary> change) => new()
    {
        Manifest = Sample.Manifest("id") with
        {
            Containers = [.. Enumerable.Range(0, 3).Select(i => new NodeContainer($"n{i}", $"shop-db{i}-1", $"db{i}", null, false))],
        },
        Summary = change(Sample.Summary("id", complete: true)),
        Nodes = Rows("Prr dPr PPr PPr PPr PPr rPr rPr"),
    };
}
