using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Steps;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

public sealed class CleanUpTests
{
    private static readonly FinalState s_normal = new(Leadership.Normal, ["n1"], [], []);

    private static readonly RunFindings s_deleted = new()
    {
        Deletion = "deleted", FinalState = s_normal, Check = HistoryCheck.Run([], 0),
        Failovers = [new Failover(1, "n0", 0, FailoverOutcome.TookOver) { Successor = "n1", RejoinedNs = 1 }],
    };

    [Fact]
    public void No_node_is_named_if_the_old_primary_has_rejoined() =>
        Assert.Equal(["deleted"], NotesOf(s_deleted));

    [Fact]
    public void A_node_that_the_deletes_may_have_missed_is_named()
    {
        var differing = new ReplicaComparison(ReplicaState.Differ) { Differences = [new("n0", 1, "k", "1.1", "1.2")] };
        RunFindings[] runs =
        [
            s_deleted with { FinalState = s_normal with { Detached = ["n0"] } },
            s_deleted with { FinalState = s_normal with { Down = ["n0"] } },
            s_deleted with { FinalState = s_normal with { Silent = ["n0"] } },
            s_deleted with { FinalState = new(Leadership.TooManyPrimaries, ["n0", "n1"], [], []) },
            s_deleted with { Replicas = differing },
            s_deleted with { Failovers = [s_deleted.Failovers[0] with { RejoinedNs = null }] },
        ];

        Assert.All(runs, run => Assert.Contains("remain on db-n0", Assert.Single(NotesOf(run)), StringComparison.Ordinal));
    }

    private static IReadOnlyList<string> NotesOf(RunFindings run) => CleanUp.AddNote(run, node => "db-" + node).Notes;
}
