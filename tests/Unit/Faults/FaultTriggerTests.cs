using Testbed.Faults;

namespace Testbed.Tests.Unit.Faults;

public sealed class FaultTriggerTests
{
    private static readonly FaultLimits Limits = new()
    {
        Strategy = "mine", ClusterName = "mine (3 nodes)", HasLeader = true, Nodes = 3, Tolerance = 1,
        DurationNanos = 30_000_000_000, Described = [FaultKinds.Action("compact")],
    };

    [Theory]
    [InlineData("kill:same@1s on new-primary nth 2 after 50ms within 3s for 1s")]
    [InlineData("kill:same@0s on log 'took a snapshot at *' for 1s if possible")]
    [InlineData("kill:same@0s on log \"can't vote\" for 1s")]
    [InlineData("power-off:same@2s on rename snap/*.tmp for 100ms losing 1ms")]
    [InlineData("pause:primary@0s on start-of compact for 1s")]
    [InlineData("partition:same|others@0s on end-of kill for 1s")]
    [InlineData("compact:replica@3s")]
    public void A_fault_at_an_event_is_the_same_after_its_text_and_after_its_plan_was_stored(string text)
    {
        var plan = Compile(text);

        Assert.Equal(text, FaultText.Of(Assert.Single(plan.Faults)));
        Assert.Equal(text, FaultText.Of(Assert.Single(FaultPlan.FromJson(plan.ToJson()).Faults)));
    }

    [Theory]
    [InlineData("kill:leader@1s for 1s", "kill:primary@1s for 1s", "\"leader\"")]
    [InlineData("pause:follower@1s for 1s", "pause:replica@1s for 1s", "\"follower\"")]
    [InlineData("partition:leader|others@1s for 1s", "partition:primary|others@1s for 1s", "\"leader|others\"")]
    [InlineData("kill:same@1s on new-leader for 1s", "kill:same@1s on new-primary for 1s", "\"on new-leader\"")]
    public void Released_words_mean_the_same_and_stay_in_the_stored_plan(string released, string usual, string stored)
    {
        Assert.Equal(usual, FaultText.Of(Assert.Single(Compile(released).Faults)));
        Assert.Contains(stored, Compile(usual).ToJson(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kill:same@1s", "the target 'same' needs an event")]
    [InlineData("kill:any@1s on", "'on' needs an event")]
    [InlineData("kill:any@1s on election", "unknown event 'election'")]
    [InlineData("kill:any@1s on log", "'log' needs an argument")]
    [InlineData("kill:any@1s on sync /etc/passwd", "relative to the node's data directory")]
    [InlineData("kill:any@1s nth 2", "'nth' must follow 'on EVENT'")]
    [InlineData("kill:any@1s on sync wal nth 0", "'nth' must be a number from 1")]
    [InlineData("kill:any@1s on end-of kil", "'kil' is not a fault kind")]
    [InlineData("kill:leader|others@1s", "kill targets a single node")]
    public void A_mistake_in_an_event_is_refused_with_its_cause(string text, string cause) =>
        Assert.Contains(
            cause, Assert.Throws<FaultPlanException>(() => Compile(text)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(EventKind.Sync, "*.wal", "member/wal/0-1.wal", true)]
    [InlineData(EventKind.Sync, "db", "member/snap/db", true)]
    [InlineData(EventKind.Sync, "db", "member/snap/db.tmp", false)]
    [InlineData(EventKind.Rename, "member/*/a*a", "member/snap/a", false)]
    [InlineData(EventKind.LogLine, "leader in * 3", "12:00 became leader in term 3.", true)]
    [InlineData(EventKind.LogLine, "Leader", "became leader", false)]
    public void A_pattern_matches_a_name_or_a_path_as_a_whole_and_any_part_of_a_line(
        EventKind kind, string pattern, string subject, bool matches) =>
        Assert.Equal(matches, new FaultTrigger(kind, pattern).Matches(new ClusterEvent(kind, 0, subject)));

    [Fact]
    public void Each_occurrence_of_a_repeated_fault_waits_only_until_the_next_one_begins_to()
    {
        var faults = Compile("kill:same@0s on sync wal for 1s every 10s").Faults;

        Assert.Equal(Enumerable.Repeat<long?>(10_000_000_000, 3), faults.Select(fault => fault.Trigger!.WithinNanos));
    }

    [Fact]
    public void The_evidence_of_a_log_line_has_no_control_characters() =>
        Assert.Equal("when n1 logged '?[2Jready'", new ClusterEvent(EventKind.LogLine, 1, "\e[2Jready").Describe(0));

    private static FaultPlan Compile(string text) =>
        FaultPlanCompiler.Compile(new FaultRequest { Faults = [text] }, Limits, 1);
}
