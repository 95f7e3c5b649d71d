using Testbed.Faults;
using Testbed.Harness.Clusters.Packets;
using Testbed.Injectors;

namespace Testbed.Tests.Unit.Clusters;

public sealed class PacketFaultTests
{
    private const string Statistics = """
        qdisc prio 1: root refcnt 2 bands 16 priomap 1 2 2 2 1 2 0 0 1 1 1 1 1 1 1 1
         Sent 91234 bytes 912 pkt (dropped 9, overlimits 0 requeues 0)
         backlog 0b 0p requeues 0
        qdisc netem 40: parent 1:4 limit 1000 delay 10ms reorder 25% loss 5%
         Sent 4711 bytes 47 pkt (dropped 3, overlimits 0 requeues 12)
         backlog 0b 0p requeues 12
        qdisc netem 50: parent 1:5 limit 1000 loss 5%
         Sent 1 bytes 1 pkt (dropped 0, overlimits 0 requeues 0)
         backlog 0b 0p requeues 0
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void Counts_are_those_of_the_netem_that_was_put_there()
    {
        Assert.Equal(new PacketCounts(47, 3, 12), PacketCounts.Of(Statistics, "40:"));
        Assert.Equal(new PacketCounts(1, 0, 0), PacketCounts.Of(Statistics, "50:"));
        Assert.Equal(default, PacketCounts.Of(Statistics, "1:"));
        Assert.Equal(default, PacketCounts.Of("", "40:"));
    }

    [Theory]
    [InlineData("lossy-link:1@1s", "loss 5%")]
    [InlineData("lossy-link:1@1s duplicate 0.5% loss 20", "loss 20% duplicate 0.5%")]
    [InlineData("lossy-link:1@1s reorder 25", "delay 10ms reorder 25%")]
    public void Netem_is_told_what_was_asked_for(string text, string netem) =>
        Assert.Equal(netem, PacketFaults.NetemOf(PlanOf(text).Faults[0]));

    [Fact]
    public async Task A_fault_is_applied_once_a_packet_was_lost_and_undone_with_what_became_of_them()
    {
        var queue = new FakeQueue([default, new(12, 0, 0), new(31, 2, 0), new(100, 6, 0)]);
        var (fault, provider) = (PlanOf("lossy-link:1@1s").Faults[0], new PacketFaults(() => queue, TimeProvider.System).Provider);
        Wording.Hold(Assert.IsType<PacketsHit>(await provider.Inject(fault, 1, Cancel)).ToString());
        Assert.Equal("loss 5%", queue.Netem);
        Wording.Hold(Assert.IsType<PacketsHit>(await provider.Heal(fault, 1, Cancel)).ToString());
        Assert.Null(queue.Netem);
    }

    [Fact]
    public async Task What_the_kernel_refuses_is_said_and_nothing_is_left()
    {
        var queue = new FakeQueue([]);
        var provider = new PacketFaults(() => queue, TimeProvider.System).Provider;
        await Assert.ThrowsAsync<NodeControlException>(
            () => provider.Inject(PlanOf("lossy-link:1@1s").Faults[0], 1, Cancel));
        Assert.Null(queue.Netem);
        Wording.Hold(TrafficControl.Refusal("RTNETLINK answers: Operation not permitted\n").Message);
    }

    [Fact]
    public async Task Why_the_kernel_refused_is_not_hidden_by_its_refusal_to_clear_away()
    {
        var queue = new FakeQueue([]) { RefusesEnd = true };
        var refusal = await Assert.ThrowsAsync<NodeControlException>(
            () => new PacketFaults(() => queue, TimeProvider.System).Provider.Inject(PlanOf("lossy-link:1@1s").Faults[0], 1, Cancel));
        Assert.EndsWith("tc failed with: no", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Error: Specified qdisc kind is unknown.", "as root, load it with 'modprobe sch_netem'")]
    [InlineData("RTNETLINK answers: No such file or directory", "or use slow-link or reset")]
    [InlineData("unshare: unshare failed: Operation not permitted", null)]
    [InlineData("RTNETLINK answers: Operation not permitted", null)]
    [InlineData("", null)]
    public void A_kernel_that_cannot_lose_packets_is_told_from_one_that_was_not_asked(string complaint, string? advice)
    {
        var lack = PacketRights.LackOf("netem", complaint);
        Assert.Equal(advice is null, lack is null);
        Assert.Contains(advice ?? "", lack ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void Processes_that_share_the_machines_network_lose_no_packets()
    {
        Assert.SkipWhen(
            TrafficControl.Program is { } program && PacketRights.HasOwnNetwork(program),
            "the tests run in a network of their own");
        Assert.NotNull(TrafficControl.Missing(ClusterKind.Process));
    }

    private static FaultPlan PlanOf(string fault) => FaultPlanCompiler.Compile(
        new FaultRequest { Faults = [fault] },
        new FaultLimits
        {
            Strategy = "ecc", ClusterName = "ecc (5,3)", HasLeader = false, Nodes = 5,
            Tolerance = 2, DurationNanos = 2_000_000_000,
        },
        7);

    /// <summary>Counts as they are given, one after the other; then the kernel refuses.</summary>
    private sealed class FakeQueue(PacketCounts[] counts) : IPacketQueue
    {
        private int _asked;

        public string? Netem { get; private set; }

        public bool RefusesEnd { get; init; }

        public Task BeginAsync(int node, string netem, CancellationToken cancel)
        {
            Netem = netem;
            return Task.CompletedTask;
        }

        public Task<PacketCounts> CountAsync(int node, CancellationToken cancel) => _asked < counts.Length
            ? Task.FromResult(counts[_asked++])
            : Task.FromException<PacketCounts>(TrafficControl.Refusal("no"));

        public Task EndAsync(int node, CancellationToken cancel)
        {
            Netem = null;
            return RefusesEnd
                ? Task.FromException(TrafficControl.Refusal("there is no such filter")) : Task.CompletedTask;
        }
    }
}
