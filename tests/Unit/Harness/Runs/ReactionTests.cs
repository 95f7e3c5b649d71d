using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Chaos;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

public sealed class ReactionTests
{
    private static readonly NodeFailure Refusal =
        new(1, "n1 did not start") { During = NodeActivity.Starting, Exit = new NodeEnd(1), AtNanos = 9 };

    [Theory]
    [InlineData("power-off", true)]
    [InlineData("power-off", false, Durability.Os)]
    [InlineData("corrupt", false)]
    [InlineData("kill", true)]
    [InlineData("kill", true, Durability.Os)]
    [InlineData("kill", false, Durability.Memory)]
    [InlineData("replace kill", false)]
    [InlineData("corrupt power-off", false)]
    public void A_refusal_to_start_is_unfair_where_the_level_promises_that_the_files_survive(
        string kinds, bool isUnfair, Durability level = Durability.Fsync)
    {
        var options = new TestRun { Level = level };
        var found = Reactions.Add(options, After(kinds, FaultState.NotHealed), [Refusal, Refusal]);
        var reaction = Assert.Single(found.Reactions);
        Assert.Equal((ReactionKind.RefusedToStart, isUnfair), (reaction.Kind, reaction.IsUnfair));
        Assert.Empty(found.Causes);
    }

    [Fact]
    public void A_node_that_runs_after_a_kill_and_does_not_serve_may_be_waiting_for_others()
    {
        var options = new TestRun { Level = Durability.Fsync };
        var found = Reactions.Add(options, After("kill", FaultState.NotHealed), [Refusal with { Exit = null }]);
        Assert.False(Assert.Single(found.Reactions).IsUnfair);
    }

    [Fact]
    public void A_node_that_is_slow_to_start_and_serves_in_the_end_has_not_refused()
    {
        var found = Reactions.Add(new TestRun(), After("power-off", FaultState.Healed), [Refusal with { Exit = null }]);
        Assert.Equal((0, 0), (found.Reactions.Count, found.Causes.Count));
    }

    [Theory]
    [InlineData(NodeEnd.Killed, false, null, CauseKind.NodeKilled)]
    [InlineData(NodeEnd.Killed, true, null, CauseKind.OutOfMemory)]
    [InlineData(1, false, "a call was interrupted", CauseKind.HarnessInterfered)]
    [InlineData(null, false, null, CauseKind.NodeEnded)]
    public void An_exit_that_is_no_crash_of_the_store_has_a_cause_of_its_own(
        int? code, bool isOutOfMemory, string? interference, CauseKind cause)
    {
        var exit = new NodeEnd(code) { OutOfMemory = isOutOfMemory, Interference = interference };
        var failure = Refusal with { During = NodeActivity.Serving, Exit = exit };

        var found = Reactions.Add(new TestRun(), After("kill", FaultState.Healed), [failure]);

        Assert.Equal(cause, Assert.Single(found.Causes).Kind);
        Assert.Empty(found.Reactions);
    }

    [Fact]
    public void A_crash_at_a_disk_error_is_allowed_but_excuses_no_later_fault()
    {
        var crash = Refusal with { During = NodeActivity.Deprived, IsCrash = true, AtNanos = 0 };

        var found = Reactions.Add(new TestRun(), After("disk-error kill", FaultState.Healed), [crash]);

        Assert.False(Assert.Single(found.Reactions).IsUnfair);
        Assert.DoesNotContain(found.Faults, record => record.Fault.IfPossible);
    }

    private static RunFindings After(string kinds, FaultState state) => new()
    {
        Faults = [.. kinds.Split(' ').Select((kind, i) => new FaultRecord
        {
            Fault = FaultText.Parse($"{kind}:n1@0s").First, Node = 1, State = state, RequestedNanos = i, AppliedNanos = i,
        })],
    };
}
