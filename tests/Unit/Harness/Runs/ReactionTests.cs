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
        new(1, "n1 did not start") { AtStart = true, Exit = new NodeEnd(1), AtNanos = 9 };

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
    public void A_node_that_starts_at_the_second_try_has_not_refused()
    {
        var found = Reactions.Add(new TestRun(), After("power-off", FaultState.Healed), [Refusal]);
        Assert.Equal((0, 0), (found.Reactions.Count, found.Causes.Count));
    }

    private static RunFindings After(string kinds, FaultState state) => new()
    {
        Faults = [.. kinds.Split(' ').Select((kind, i) => new FaultRecord
        {
            Fault = FaultText.Parse($"{kind}:n1@0s").First, Node = 1, State = state, RequestedNanos = i, AppliedNanos = i,
        })],
    };
}
