using Testbed.Faults;
using Testbed.Harness.Runs.Budgets;
using Testbed.Harness.Stores;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.Unit.Ecc;
using Testbed.Tests.Unit.Raft;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Runs;

/// <summary>How many nodes may still fail, by what nodes say, and whether that is so.</summary>
public sealed class FaultBudgetTests
{
    /// <summary>
    /// Samples with the budget until an outage and until a loss; a letter per node: w has all and serves, r
    /// restores what it lost, d is down, e is down and its disk is gone, p is paused, q leaves a question
    /// unanswered, x is no member any more, f knows no leader.
    /// </summary>
    [Theory]
    [InlineData("ecc", "memory", "wwwww 2,2 | wwwwd 1,1 | wwwwq 1,1 | wwwwr 1,1 | wwwww 2,2")]
    [InlineData("raft", "memory", "wwwww 2,2 | wwwwd 1,1 | wwwwq 1,1 | wwwwr 1,1 | wwwww 2,2")]
    [InlineData("ecc", "os", "wwwww 2,2 | wwwdd 0,2 | wwwwd 1,2 | wwwww 2,2")]
    [InlineData("raft", "fsync", "wwwww 2,2 | wwwdd 0,2 | wwwwd 1,2 | wwwww 2,2")]
    [InlineData("ecc", "os", "wwwwe 1,1 | wwwwq 1,1 | wwwwr 1,1 | wwwww 2,2")]
    [InlineData("raft", "memory", "wwwwp 1,2 | wwwww 2,2")]
    [InlineData("ecc", "memory", "wwwww 2,2 | wwwwq 2,2 | wwwwq 1,2 | wwwww 2,2")]
    [InlineData("raft", "os", "wwwwx 1,1 | wwwdx 0,1")]
    [InlineData("raft", "memory", "wwwww 2,2 | dffff 1,1 | dffff 1,1 | dwwww 1,1")]
    [InlineData("raft", "os", "wwwww 2,2 | dffdd -1,2 | dffff -1,2 | dwwww 1,2")]
    [InlineData("ecc", "memory", "wwwdd 0,0 | wwddd -1,-1 | ddddd -1,-1")]
    public void The_budget_follows_what_is_done_to_nodes_and_what_they_say(
        string strategy, string level, string samples)
    {
        var budget = Budget(strategy, level);
        foreach (var sample in samples.Split(" | "))
        {
            var nodes = sample.Split(' ')[0];
            var row = budget.Next([.. nodes.Select((letter, node) => Seen(nodes, letter, node))]);
            Assert.Equal(sample, $"{nodes} {Text(row)}");
        }
    }

    [Fact]
    public void A_cluster_that_finds_no_leader_for_three_seconds_serves_nobody()
    {
        const string leaderless = "dffff";
        var budget = Budget("raft", "memory");
        _ = budget.Next([.. "wwwww".Select((letter, node) => Seen("wwwww", letter, node))]);
        var rows = Enumerable.Range(0, 14).Select(_ =>
            budget.Next([.. leaderless.Select((letter, node) => Seen(leaderless, letter, node))])).ToList();
        Assert.Equal([.. Enumerable.Repeat(1, 12), -1, -1], rows.Select(row => row.NodesUntilOutage));
        Assert.All(rows, row => Assert.Equal(1, row.NodesUntilLoss));
    }

    /// <summary>A node that a fault ends says nothing; its process may still look alive.</summary>
    [Theory]
    [InlineData("kill", "1,1", "1,2")]
    [InlineData("stop", "1,1", "1,2")]
    [InlineData("restart", "1,1", "1,2")]
    [InlineData("oom", "1,1", "1,2")]
    [InlineData("replace", "1,1", "1,1")]
    [InlineData("pause", "1,2", "1,2")]
    [InlineData("disk-full", "1,2", "1,2")]
    [InlineData("partition", "1,2", "1,2")]
    [InlineData("isolate", "1,2", "1,2")]
    [InlineData("throttle", "2,2", "2,2")]
    [InlineData("transfer", "2,2", "2,2")]
    public void As_soon_as_a_fault_is_in_force_the_budget_lacks_what_it_takes_away(
        string name, string inMemory, string withLog)
    {
        var kind = FaultKinds.Find(name)!;
        var fault = new FaultRecord
        {
            Fault = new PlannedFault { Id = 1, Kind = kind, Target = FaultTarget.Node(4), AtNanos = 0 },
            Node = 4, State = FaultState.Applied, RequestedNanos = 0, AppliedNanos = 0,
        };
        const string whole = "wwwww";
        NodeStatus?[] said =
        [
            .. whole.Select((letter, node) =>
                kind.EndsNode && node == 4 ? null : Seen(whole, letter, node).Status),
        ];
        foreach (var (level, expected) in ((string, string)[])[("memory", inMemory), ("os", withLog)])
        {
            Assert.Equal(expected, Watched(said, level, fault));
        }
    }

    /// <summary>Whom a ring cuts off depends on who leads, so there nodes are believed.</summary>
    [Theory]
    [InlineData("n0,n1,n2|n3,n4", "0,2")]
    [InlineData("ring", "2,2")]
    public void Of_a_cut_between_sides_the_smaller_one_is_away(string target, string expected)
    {
        Assert.True(FaultText.TryTarget(target, out var sides));
        const string whole = "wwwww";
        NodeStatus?[] said =
            [.. whole.Select((letter, node) => Seen(whole, letter, node).Status)];
        Assert.Equal(expected, Watched(said, "memory", new FaultRecord
        {
            Fault = new PlannedFault { Id = 1, Kind = FaultKinds.Partition, Target = sides, AtNanos = 0 },
            State = FaultState.Applied, RequestedNanos = 0, AppliedNanos = 0,
        }));
    }

    [Fact]
    public void A_fault_that_is_known_late_counts_from_when_it_was_in_force()
    {
        const string whole = "wwwww";
        NodeStatus?[] said =
            [.. whole.Select((letter, node) => Seen(whole, letter, node).Status)];
        var fault = new FaultRecord
        {
            Fault = new PlannedFault
            {
                Id = 1, Kind = FaultKinds.Partition, Target = FaultTarget.Node(4), AtNanos = 2,
            },
            Node = 4, State = FaultState.Requested, RequestedNanos = 2,
        };
        var watch = new BudgetWatch(new TestRun { Strategy = "raft" }, RaftNode, () => said, () => [fault]);
        for (var now = 0; now < 60; now++)
        {
            fault = now switch
            {
                6 => fault with { State = FaultState.Applied, AppliedNanos = 3 },
                9 => fault with { State = FaultState.Healed, HealedNanos = 8 },
                _ => fault,
            };
            watch.Add([.. said.Select((status, node) =>
                NodeStatus.Row($"n{node}", "up", default, status) with { TNs = now })]);
            Assert.Equal(now is >= 6 and < 9 ? 1 : 2, watch.Last!.NodesUntilOutage);
        }

        var rows = watch.Finish();
        Assert.Equal(60, rows.Count);
        Assert.Equal([3, 4, 5, 6, 7], rows.Where(row => row.NodesUntilOutage == 1).Select(row => row.TNs));
    }

    [Theory]
    [InlineData("whole", 2)]
    [InlineData("down", 1)]
    [InlineData("restoring", 1)]
    public void A_coded_store_answers_and_keeps_all_while_so_many_more_nodes_fail_and_not_one_more(
        string state, int expected)
    {
        var row = Budget("ecc", "memory").Next([.. Coded(state).Nodes.Select(node => node.Core is { } core
            ? Says(node.Index, core.Report) : new SeenNode("down", null))]);
        Assert.Equal((expected, expected), (row.NodesUntilOutage, row.NodesUntilLoss));
        foreach (var failing in (int[])[expected, expected + 1])
        {
            var pump = Coded(state);
            pump.Nodes.Where(node => node.Index != 1).Take(failing).ToList().ForEach(pump.Crash);
            Assert.Equal(failing == expected, Answers(pump));
            pump.Nodes.Where(node => !node.Alive).ToList().ForEach(pump.Start);
            pump.RunFor(1_500_000);
            Assert.Equal(failing == expected, Answers(pump));
        }
    }

    [Theory]
    [InlineData("whole", 2)]
    [InlineData("down", 1)]
    [InlineData("learner", 1)]
    [InlineData("joint", 1)]
    public void Raft_answers_while_so_many_more_nodes_fail_and_not_one_more(string state, int expected)
    {
        var (seen, _) = Copied(state);
        var row = Budget("raft", "memory").Next([.. Enumerable.Range(0, 5).Select(node => seen.IsAlive(node)
            ? Says(node, seen[node].Core.Report) : new SeenNode("down", null))]);
        Assert.Equal((expected, expected), (row.NodesUntilOutage, row.NodesUntilLoss));
        foreach (var failing in (int[])[expected, expected + 1])
        {
            var (cluster, follower) = Copied(state);
            var leader = cluster.LeaderNode;
            cluster.Alive.Select(a => a.Node).Where(node => node != leader && node != follower).Take(failing)
                .ToList().ForEach(cluster.Kill);
            var status = KvStatus.Unknown;
            Record.Exception(() => { status = cluster.Put("one more"); });
            Assert.Equal(failing == expected, status == KvStatus.Ok);
        }
    }

    [Fact]
    public void Reduced_tolerance_counts_to_the_end_of_a_rebuild_that_outlasts_the_measured_time()
    {
        BudgetRow[] rows = [new(0, 2, 2), new(10, 0, 0), new(30, 0, 0), new(50, 2, 1), new(60, 1, 1)];
        Assert.Equal(
            new BudgetMetrics(new BudgetSpan(2, 0, 40), new BudgetSpan(2, 0, 50) { EndedBelow = true }),
            BudgetMetrics.Of(rows, 0, 30));
    }

    [Fact]
    public void The_metrics_of_a_run_say_the_usual_the_worst_and_for_how_long_it_was_not_the_usual()
    {
        BudgetRow[] rows =
        [
            new(0, 0, 0), new(10, 2, 2), new(20, 1, 2), new(30, 1, 2), new(40, -1, 1), new(50, 2, 2),
            new(60, 0, 0),
        ];
        Assert.Equal(new BudgetMetrics(new BudgetSpan(2, -1, 30), new BudgetSpan(2, 1, 10)),
            BudgetMetrics.Of(rows, 10, 60));
        Assert.Null(BudgetMetrics.Of(rows, 70, 80));
    }

    /// <summary>The measurement lasts from 0 to 50, and the second sample is the first that sees two kills.</summary>
    [Theory]
    [InlineData(20, 30)]
    [InlineData(20, 50)]
    [InlineData(49, 70)]
    [InlineData(55, 70)]
    public void Kills_count_although_the_next_sample_comes_after_the_measurement(long killed, long sampled)
    {
        BudgetRow[] rows = [new(0, 2, 2), new(sampled, 0, 0), new(90, 2, 2), new(100, -1, -1)];
        Assert.Equal(new BudgetSpan(2, 0, 90 - sampled), BudgetMetrics.Of(rows, 0, 50, killed)!.UntilOutage);
    }

    private static BuiltInNode RaftNode => KnownSystems.Of("raft").BuiltIn!;

    /// <summary>The budget of five nodes of which all processes live, under a fault.</summary>
    private static string Watched(
        NodeStatus?[] said, string level, FaultRecord fault)
    {
        var watch = new BudgetWatch(
            new TestRun { Strategy = "raft", Level = DurabilityWords.Parse(level) }, RaftNode,
            () => said, () => [fault]);
        watch.Add([.. said.Select((status, node) => NodeStatus.Row($"n{node}", "up", default, status))]);
        return Text(Assert.Single(watch.Finish()));
    }

    private static string Text(BudgetRow row) =>
        FormattableString.Invariant($"{row.NodesUntilOutage},{row.NodesUntilLoss}");

    private static FaultBudget Budget(string strategy, string level)
    {
        var options = new TestRun { Strategy = strategy }.Resolve();
        return new FaultBudget(
            options.System, options.System.BuiltIn!, options.Store.Layout, isVolatile: level == "memory");
    }

    private static SeenNode Seen(string nodes, char letter, int node)
    {
        var status = new Dictionary<string, string>
        {
            ["node"] = $"n{node}", ["incarnation"] = "1", ["role"] = node == 0 ? "leader" : "follower",
            ["part"] = letter is 'w' or 'f' ? "voter" : "learner", ["standing"] = letter == 'w' ? "ready" : "recovering",
            ["ready"] = letter == 'w' ? "1" : "0", ["caught_up"] = letter == 'w' ? "1" : "0",
            ["voters"] = string.Join(' ', Enumerable.Range(0, 5).Where(n => nodes[n] != 'x').Select(n => $"n{n}.1")),
        };
        return letter switch
        {
            'w' or 'r' or 'f' => new SeenNode("up", new(status)),
            'q' => new SeenNode("up", null),
            'p' => new SeenNode("paused", null, IsAway: true),
            'e' => new SeenNode("down", null, IsAway: true, IsEmptied: true),
            _ => new SeenNode("down", null),
        };
    }

    private static SeenNode Says(int node, Action<IStatusSink> report)
    {
        var metrics = new RecordedStatus();
        report(metrics);
        return new SeenNode("up", new(new Dictionary<string, string>(metrics.All) { ["node"] = $"n{node}" }));
    }

    /// <summary>
    /// Five nodes at level memory that hold values; n1 is whole, down, or back without its share.
    /// </summary>
    private static EccPump Coded(string state)
    {
        var pump = new EccPump(new PumpSettings
        {
            Seed = 5, Faults = false, Volatile = true, Keys = 40, DelayMicros = 400, Clients = 1,
            RebuildBytesPerSecond = 500,
        });
        pump.Boot();
        pump.RunUntil(() => pump.Nodes.All(n => n.Core!.Readiness.IsReady), 2_000_000);
        for (var key = 0; key < pump.Settings.Keys; key++)
        {
            var put = pump.Clients[0].Execute(KvKind.Put, PumpClient.KeyBytes(key), new byte[60]);
            Assert.Equal(Outcome.Ok, put.Outcome);
        }

        if (state != "whole")
        {
            pump.Crash(pump.Nodes[1]);
        }

        if (state == "restoring")
        {
            pump.Start(pump.Nodes[1]);
            pump.RunFor(200_000);
            Assert.Equal(EccStanding.Recovering, pump.Nodes[1].Core!.Readiness.Standing);
        }

        return pump;
    }

    private static bool Answers(EccPump pump)
    {
        var client = pump.Clients[0];
        return Enumerable.Range(0, pump.Settings.Keys).Select(PumpClient.KeyBytes)
                .All(key => client.Execute(KvKind.Get, key).Outcome == Outcome.Ok)
            && client.Execute(KvKind.Put, PumpClient.KeyBytes(0), new byte[60]).Outcome == Outcome.Ok;
    }

    /// <summary>
    /// Five nodes at level memory; a follower is whole, down, or has come back and is about to be a member in
    /// its own right, and then it stays so, for it hears nothing more.
    /// </summary>
    private static (TestCluster Cluster, int Follower) Copied(string state)
    {
        var cluster = new TestCluster(5, isVolatile: true).Ready();
        cluster.Put("one");
        var follower = cluster.Alive.Select(a => a.Node).First(node => node != cluster.LeaderNode);
        if (state == "whole")
        {
            return (cluster, -1);
        }

        cluster.Kill(follower);
        if (state != "down")
        {
            cluster.Boot(follower);
            cluster.UntilStep(() => cluster.Leader.Raft.Roster.Configuration is var members
                && (state == "joint" ? members.IsJoint : !members.Learners.IsEmpty), state);
            cluster.Loses = (from, to, _) => from == follower || to == follower;
        }

        return (cluster, follower);
    }
}
