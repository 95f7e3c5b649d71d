using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Series.Hunting;
using Testbed.Harness.Stores;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Hunting;

public sealed class StoreKnowledgeTests
{
    private const long Milli = 1_000_000;

    [Fact]
    public void A_failover_lasts_from_the_fault_until_another_node_leads_and_a_restart_until_the_node_serves()
    {
        var known = new StoreKnowledge().With(Failover(700), []);

        Assert.Equal((700 * Milli, 250 * Milli), (known.Failovers.MedianNanos, known.RestartNanos));
    }

    [Fact]
    public void A_leader_that_is_elected_only_after_the_fault_was_healed_shows_no_failover() =>
        Assert.Null(new StoreKnowledge().With(Failover(6000), []).Failovers.MedianNanos);

    [Fact]
    public void The_leader_of_another_shard_is_no_successor()
    {
        var run = Failover(700);
        var other = run.Nodes[0] with { Node = "n2" };
        run = run with { Nodes = [other, .. run.Nodes, other with { TNs = 1100 * Milli }] };

        Assert.Equal(700 * Milli, new StoreKnowledge().With(run, []).Failovers.MedianNanos);
    }

    [Fact]
    public void An_election_during_an_outage_shows_no_failover()
    {
        var run = Failover(3000);
        run = run with { Faults = [run.Faults[0], run.Faults[0] with { Id = 2, Node = "n1" }] };

        Assert.Null(new StoreKnowledge().With(run, []).Failovers.MedianNanos);
    }

    [Theory]
    [InlineData(4500, 100, 4500L)]
    [InlineData(6000, 100, null)]
    [InlineData(1900, 1000, 1000L)]
    [InlineData(6000, 4000, 4000L)]
    public void Only_leader_changes_that_took_about_an_election_timeout_count_as_failovers(
        long firstMillis, long laterMillis, long? expectedMillis)
    {
        var later = Failover(laterMillis);
        var known = new StoreKnowledge().With(Failover(firstMillis), []).With(later, []).With(later, []);

        Assert.Equal(expectedMillis * Milli, known.Failovers.MedianNanos);
    }

    [Theory]
    [InlineData("2026-01-02 10:00:00,123 INFO taking a snapshot at index 300", "INFO taking a snapshot at index")]
    [InlineData("""{"level":"info","caller":"etcdserver/server.go:23","msg":"triggering snapshot","index":5}""", "triggering snapshot")]
    [InlineData("8e9e05c52164694d became leader at term 2", "became leader at term")]
    [InlineData("opened /home/somebody/averylongdirectory/wal", null)]
    [InlineData("12 34 ok", null)]
    public void Lines_of_one_kind_share_their_longest_words_without_numbers_and_paths(string line, string? phrase) =>
        Assert.Equal(phrase, StoreKnowledge.PhraseOf(line));

    [Fact]
    public void A_kind_is_futile_after_two_runs_without_effect_until_it_has_one()
    {
        var idle = Run("slow-disk:n0@1s for 1s", new FaultRow(1, "slow-disk", "n0", 0, null, null, null, null, "no syncs", ""));
        var once = new StoreKnowledge().With(idle, []);
        var twice = once.With(idle, []);

        Assert.Empty(once.Futile);
        Assert.Equal([("slow-disk", "no syncs")], twice.Futile);
        Assert.Empty(twice.With(idle with { Faults = [idle.Faults[0] with { AppliedNs = 1 }] }, []).Futile);
    }

    [Theory]
    [InlineData("n0")]
    [InlineData("leader")]
    public void A_fault_that_found_its_node_down_or_no_node_does_not_make_its_kind_futile(string node)
    {
        var failed = new FaultRow(1, "slow-disk", node, 5, null, null, null, null, "it does not run", "");
        var kill = new FaultRow(2, "kill", "n0", 1, 1, 1, 9, 9, "", "");
        var run = Run("slow-disk:leader@1s for 1s", failed) with { Faults = [failed, kill] };

        Assert.Empty(new StoreKnowledge().With(run, []).With(run, []).Futile);
    }

    [Fact]
    public void A_fault_whose_event_never_came_does_not_make_its_kind_futile()
    {
        var run = Run("kill:same@0s on sync wal", new FaultRow(1, "kill", "same", 0, null, null, null, null, "never", ""));

        Assert.Empty(new StoreKnowledge().With(run, []).With(run, []).Futile);
    }

    /// <summary>A run in which the leader is killed for some seconds, and another node leads so much later.</summary>
    internal static RunData Failover(long millis, int seconds = 5)
    {
        var end = (1 + seconds) * 1000 * Milli;
        var kill = new FaultRow(1, "kill", "n0", 1000 * Milli, 1000 * Milli, null, end, end + (250 * Milli), "", "");
        NodeRow[] samples = [Leader("n0", 900), Leader("n1", 900) with { Role = "follower" }, Leader("n1", 1000 + millis)];
        return Run($"kill:leader@1s for {seconds}s", kill) with { Nodes = samples };

        static NodeRow Leader(string node, long at) =>
            NodeStatus.Row(node, "up", default, null) with { TNs = at * Milli, Role = "leader" };
    }

    private static RunData Run(string fault, FaultRow row)
    {
        var plan = new FaultPlan { Seed = 1, Faults = [FaultText.Parse(fault).First with { Id = 1 }] };
        return new RunData
        {
            Manifest = Sample.Manifest("r") with { FaultPlan = plan.ToJson() },
            Summary = Sample.Summary("r", complete: true).WithCauses([]),
            Faults = [row],
        };
    }
}
