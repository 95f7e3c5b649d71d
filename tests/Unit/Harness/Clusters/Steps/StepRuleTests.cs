using CsCheck;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs.Persistent;
using Testbed.Harness.Stores;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>Which steps an operator may take, and which are one too many.</summary>
public sealed class StepRuleTests
{
    private const string Raft = "raft";
    private const string Ecc = "ecc";

    /// <summary>
    /// One letter per node: whole, votes, recovering, silent, stored (down), empty (down), x (removed).
    /// </summary>
    [Theory]
    [InlineData(Raft, "memory", "wwwww", Step.End, Ruling.Allowed)]
    [InlineData(Raft, "memory", "wwwee", Step.End, Ruling.Refused)]
    [InlineData(Raft, "memory", "wwwee", Step.Restart, Ruling.Refused)]
    [InlineData(Raft, "memory", "wwwre", Step.End, Ruling.TooEarly)]
    [InlineData(Raft, "memory", "wwvve", Step.End, Ruling.Allowed)]
    [InlineData(Raft, "memory", "wwweS", Step.End, Ruling.TooEarly)]
    [InlineData(Raft, "memory", "rwwee", Step.Restart, Ruling.Allowed)]
    [InlineData(Raft, "memory", "wweee", Step.End, Ruling.Allowed)]
    [InlineData(Raft, "os", "wwwss", Step.End, Ruling.Allowed)]
    [InlineData(Raft, "fsync", "wwwss", Step.Restart, Ruling.Allowed)]
    [InlineData(Raft, "os", "wwwss", Step.Replace, Ruling.Refused)]
    [InlineData(Raft, "os", "swwws", Step.Replace, Ruling.Allowed)]
    [InlineData(Raft, "os", "wwwss", Step.Remove, Ruling.Refused)]
    [InlineData(Raft, "os", "swwws", Step.Remove, Ruling.Allowed)]
    [InlineData(Raft, "os", "ws", Step.Remove, Ruling.Refused)]
    [InlineData(Raft, "os", "wxx", Step.Remove, Ruling.Allowed)]
    [InlineData(Raft, "memory", "wwwxx", Step.End, Ruling.Allowed)]
    [InlineData(Raft, "memory", "wwexx", Step.End, Ruling.Refused)]
    [InlineData(Ecc, "memory", "www", Step.Replace, Ruling.Allowed)]
    [InlineData(Ecc, "memory", "wwe", Step.Replace, Ruling.Refused)]
    [InlineData(Ecc, "os", "wws", Step.Replace, Ruling.Refused)]
    [InlineData(Ecc, "os", "wwr", Step.Replace, Ruling.TooEarly)]
    [InlineData(Ecc, "memory", "wwe", Step.End, Ruling.Refused)]
    [InlineData(Ecc, "os", "wws", Step.End, Ruling.Allowed)]
    public void A_step_on_the_first_node_is_judged(
        string strategy, string level, string nodes, object step, object expected)
    {
        var (ruling, why) = StepRule.Judge(Picture(strategy, level, nodes), (Step)step, 0);
        Assert.Equal((Ruling)expected, ruling);
        Assert.True(ruling == Ruling.Allowed || why.Length > 0);
    }

    [Fact]
    public void An_outage_without_loss_is_allowed_and_said()
    {
        var (ruling, why) = StepRule.Judge(Picture(Raft, "os", "wwsww"), Step.End, 0);
        Assert.Equal((Ruling.Allowed, ""), (ruling, why));
        (ruling, why) = StepRule.Judge(Picture(Raft, "os", "wwssw"), Step.End, 0);
        Assert.Equal(Ruling.Allowed, ruling);
        Wording.Hold(why);
    }

    [Theory]
    [InlineData("commit_index", false)]
    [InlineData("snapshot_bytes_sent", true)]
    public void What_clients_write_meanwhile_is_no_progress_of_a_node_that_waits(string moved, bool expected)
    {
        Dictionary<string, string> Leader(string value) => new()
        {
            ["role"] = "leader", ["commit_index"] = "5", ["snapshot_bytes_sent"] = "5", [moved] = value,
        };
        Dictionary<string, string> joining = new() { ["part"] = "joining", ["applied_index"] = "0" };
        Assert.Equal(
            expected,
            CatchUpProgress.Mark(0, [new(joining), new(Leader("6"))])
                != CatchUpProgress.Mark(0, [new(joining), new(Leader("7"))]));
    }

    /// <summary>
    /// Whatever an operator does, without --force, to nodes that get their share again or not: those that
    /// hold theirs never become fewer than it takes.
    /// </summary>
    [Fact]
    public void No_row_of_allowed_steps_loses_data() => Gen.Select(
        Gen.Bool, Gen.Bool, Gen.Int[3, 7], Gen.Select(Gen.Int[0, 6], Gen.Int[0, 3]).Array[1, 40])
        .Sample((isRaft, isVolatile, count, acts) =>
    {
        var (strategy, level) = (isRaft ? Raft : Ecc, isVolatile ? "memory" : "os");
        var nodes = new string('w', count).ToCharArray();
        foreach (var (at, act) in acts)
        {
            var node = at % count;
            var picture = Picture(strategy, level, new string(nodes));
            var had = nodes[node] is 'w' or 's';
            if (act == 0)
            {
                NodeShare[] now = [.. picture.Nodes];
                now[node] = NodeShare.Recovering;
                nodes[node] = had || StepRule.CanBecomeWhole(picture with { Nodes = now }, node) ? 'w' : 'r';
                continue;
            }

            var step = act switch { 1 => Step.End, 2 => Step.Restart, _ => Step.Replace };
            if (StepRule.Judge(picture, step, node).Ruling == Ruling.Allowed)
            {
                var keeps = had && level != "memory" && step != Step.Replace;
                nodes[node] = step == Step.End ? keeps ? 's' : 'e' : keeps ? 'w' : 'r';
            }
        }

        var needed = Picture(strategy, level, new string(nodes)).Needed;
        return nodes.Count(n => n is 'w' or 's') >= needed;
    }, iter: 2_000);

    [Fact]
    public void The_picture_is_what_nodes_say()
    {
        NodeStatus Node(params (string Name, string Value)[] words) =>
            new(words.ToDictionary(w => w.Name, w => w.Value));
        NodeStatus?[] raft =
        [
            Node(("part", "voter"), ("caught_up", "1"), ("role", "leader"), ("term", "3"),
                ("voters", "n0.1 n1.1 n2.2 n3.1 n4.1")),
            Node(("part", "voter"), ("caught_up", "0")), Node(("part", "joining")), null, null, null,
        ];
        var picture = ClusterHealth.Of(KnownSystems.Of(Raft), 0, isVolatile: true, raft, n => n == 3, n => n == 5);
        Assert.Equal((5, 3), (picture.Members, picture.Needed));
        Assert.Equal(
            [NodeShare.Whole, NodeShare.Votes, NodeShare.Recovering, NodeShare.Silent, NodeShare.Empty,
                NodeShare.Removed], picture.Nodes);
        NodeStatus?[] ecc =
        [
            Node(("standing", "ready"), ("caught_up", "1")), Node(("standing", "recovering")), null,
        ];
        picture = ClusterHealth.Of(KnownSystems.Of(Ecc), 2, isVolatile: false, ecc, _ => false, _ => false);
        Assert.Equal((3, 2), (picture.Members, picture.Needed));
        Assert.Equal([NodeShare.Whole, NodeShare.Recovering, NodeShare.Stored], picture.Nodes);
    }

    [Theory]
    [InlineData("n0.1 n1.1 n2.1", NodeShare.Recovering)]
    [InlineData("n0.1 n1.2 n2.1", NodeShare.Votes)]
    [InlineData("", NodeShare.Votes)]
    public void While_the_voters_that_are_to_go_name_its_last_life_a_node_does_not_hold_its_share(
        string outgoing, object expected)
    {
        var status = new Dictionary<string, string>
        {
            ["node"] = "n1", ["incarnation"] = "2", ["part"] = "voter", ["caught_up"] = "0",
            ["voters"] = "n0.1 n1.2 n2.1", ["voters_outgoing"] = outgoing,
        };
        var picture = ClusterHealth.Of(
            KnownSystems.Of(Raft), 0, isVolatile: true, [null, new(status), null], _ => true, _ => false);
        Assert.Equal((NodeShare)expected, picture.Nodes[1]);
    }

    private static ClusterHealth Picture(string strategy, string level, string nodes)
    {
        var members = nodes.Count(n => n != 'x');
        return new ClusterHealth(
            level == "memory", members, members - KnownSystems.Of(strategy).Survives(members, (members + 1) / 2),
            [
                .. nodes.Select(n => n switch
                {
                    'w' => NodeShare.Whole,
                    'v' => NodeShare.Votes,
                    'r' => NodeShare.Recovering,
                    'S' => NodeShare.Silent,
                    's' => NodeShare.Stored,
                    'e' => NodeShare.Empty,
                    _ => NodeShare.Removed,
                }),
            ]);
    }
}
