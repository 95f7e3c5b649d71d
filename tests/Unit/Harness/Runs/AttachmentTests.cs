using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Attached;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.BuiltIn;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Runs;

public sealed class AttachmentTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMilliseconds(300);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task What_the_nodes_say_becomes_the_facts()
    {
        var nodes = new SayingNodes(3, "ecc", 2);
        var resolved = await nodes.ResolveAsync(["a2:1", "a0:1", "a1:1"]);
        Assert.Equal(("ecc", 3, 2, "fsync", "aot"),
            (resolved.System.Name, resolved.Nodes, resolved.DataElements, resolved.Level.Word(),
                resolved.NodeBuild));
        Assert.Equal(["a0:1", "a1:1", "a2:1"], resolved.AttachTo);
    }

    [Theory]
    [InlineData("store_total_bytes", true)]
    [InlineData("store_total_bytes store_used_bytes", false)]
    [InlineData("log_bytes", false)] // It is still reading its log.
    public async Task A_node_older_than_the_oldest_supported_release_is_named(string fields, bool isRefused)
    {
        var nodes = new SayingNodes(3, "raft", 1);
        Array.ForEach(fields.Split(' '), field => nodes.Statuses["a1:1"][field] = "0");

        var line = await KnownSystems.Of("raft").BuiltIn!
            .WireMismatchAsync(nodes, nodes.Statuses.Keys, any: true, Cancel);

        Assert.Equal(isRefused ? "a1:1: " + NodeStatus.TooOld : null, line);
    }

    [Fact]
    public async Task A_node_that_does_not_answer_is_named()
    {
        var nodes = new SayingNodes(3, "raft", 0);
        nodes.Statuses.Remove("a1:1");
        var e = await Assert.ThrowsAsync<AttachException>(() => nodes.ResolveAsync(["a0:1", "a1:1", "a2:1"]));
        Wording.Hold(e.Message);
    }

    [Theory]
    [InlineData("strategy", "ecc")]
    [InlineData("durability", "os")]
    [InlineData("build", "jit")]
    [InlineData("founders", "5")]
    [InlineData("node", "n1")]
    [InlineData("node", "n7")]
    public async Task Nodes_that_are_not_one_cluster_are_refused(string name, string value)
    {
        var nodes = new SayingNodes(3, "raft", 0);
        nodes.Statuses["a2:1"][name] = value;
        var e = await Assert.ThrowsAsync<UsageException>(() => nodes.ResolveAsync(["a0:1", "a1:1", "a2:1"]));
        Wording.Hold(e.Message);
    }

    [Theory]
    [InlineData("raft", 5)]
    [InlineData("ecc", 5)]
    [InlineData("ecc", 2)]
    public async Task A_wrong_number_of_addresses_is_refused(string strategy, int founders)
    {
        var nodes = new SayingNodes(3, strategy, 1, founders);
        var e = await Assert.ThrowsAsync<UsageException>(() => nodes.ResolveAsync(["a0:1", "a1:1", "a2:1"]));
        Wording.Hold(e.Message);
    }

    [Theory]
    [InlineData("a0:1", "a1:1", "a2:1", "a3:1")]
    [InlineData("a0:1", "a1:1", "a2:1")]
    public async Task A_cluster_that_has_grown_is_reached_with_the_added_nodes_and_without(params string[] addresses)
    {
        var nodes = new SayingNodes(4, "raft", 0, founders: 3);
        var resolved = await nodes.ResolveAsync(addresses);
        Assert.Equal((addresses.Length, 3), (resolved.Nodes, resolved.Founders));
    }

    [Theory]
    [InlineData("raft", null, null, false)]
    [InlineData(null, 1, null, false)]
    [InlineData(null, null, "os", false)]
    [InlineData("ecc", 2, "fsync", true)]
    public async Task What_was_typed_must_fit(string? strategy, int? elements, string? durability, bool fits)
    {
        var nodes = new SayingNodes(3, "ecc", 2);
        var typed = RunSpec.Empty.With(Flags.Strategy, KnownSystems.Find(strategy ?? ""))
            .With(Flags.Code, elements is { } k ? (3, k) : null)
            .With(Flags.Level, DurabilityWords.Parse(durability));
        if (fits)
        {
            Assert.Equal("ecc", (await nodes.ResolveAsync(["a0:1", "a1:1", "a2:1"], typed)).System.Name);
            return;
        }

        var e = await Assert.ThrowsAsync<UsageException>(() => nodes.ResolveAsync(
            ["a0:1", "a1:1", "a2:1"], typed));
        Wording.Hold(e.Message);
    }

    [Theory]
    [InlineData(null, "adaptive")]
    [InlineData("fixed", "fixed")]
    public async Task The_width_is_the_runs_own_choice_or_else_what_the_nodes_say(string? typed, string used)
    {
        var nodes = new SayingNodes(3, "ecc", 2);
        nodes.Statuses["a0:1"]["width"] = "adaptive";
        var resolved = await nodes.ResolveAsync(["a0:1", "a1:1", "a2:1"], width: typed);
        Assert.Equal(used, resolved.Settings[EccSystem.Width]);
        var raft = await Assert.ThrowsAsync<UsageException>(() => new SayingNodes(3, "raft", 0).ResolveAsync(
            ["a0:1", "a1:1", "a2:1"], width: "fixed"));
        Wording.Hold(raft.Message);
    }

    [Fact]
    public async Task A_running_cluster_is_sampled_by_its_own_words_and_never_harmed()
    {
        var nodes = new SayingNodes(3, "raft", 0);
        nodes.Statuses["a1:1"]["cpu_micros"] = "2500000";
        nodes.Statuses["a1:1"]["rss_bytes"] = "9";
        nodes.Statuses["a1:1"]["disk_write_bytes"] = "8";
        nodes.Statuses["a1:1"]["role"] = "leader";
        nodes.Statuses.Remove("a2:1");
        nodes.Silent = "a3:1";
        await using ICluster cluster = new AttachedCluster(["a0:1", "a1:1", "a2:1", "a3:1"], TimeProvider.System, nodes);
        var rows = await cluster.SampleAsync(Cancel);
        Assert.Equal(["up", "up", "down", "unknown"], rows.Select(r => r.State));
        Assert.Equal((2.5, 9, 8), (rows[1].CpuSeconds, rows[1].RssBytes, rows[1].DiskWriteBytes));
        Assert.Null(rows[2].CpuSeconds);
        Assert.Equal(1, await cluster.LeaderAsync(Cancel));
        Assert.IsNotAssignableFrom<IStartedCluster>(cluster);
    }

    /// <summary>Nodes a0:1, a1:1, ... that say what the test wants.</summary>
    private sealed class SayingNodes : INodeProbe
    {
        public SayingNodes(int count, string strategy, int elements, int? founders = null)
        {
            for (var i = 0; i < count; i++)
            {
                Statuses[$"a{i}:1"] = new Dictionary<string, string>
                {
                    ["node"] = $"n{i}",
                    ["founders"] = $"{founders ?? count}",
                    ["strategy"] = strategy,
                    ["data_elements"] = $"{elements}",
                    ["durability"] = "fsync",
                    ["build"] = "aot",
                };
            }
        }

        public Dictionary<string, Dictionary<string, string>> Statuses { get; } = [];

        public Task<StoreFacts> ResolveAsync(
            string[] addresses, RunSpec? typed = null, string? width = null) =>
            Attachment.FindAsync(
                new TestRun
                {
                    Spec = typed ?? RunSpec.Empty, Kind = ClusterKind.Attach, AttachTo = addresses,
                    Settings = SystemSettings.None.With(EccSystem.Width, width),
                },
                certificates: null, this, WaitTimeout, TimeProvider.System, Cancel);

        public Task<bool> IsServingAsync(string address, CancellationToken cancel) =>
            Task.FromResult(Statuses.ContainsKey(address));

        /// <summary>A node that never answers.</summary>
        public string? Silent { get; set; }

        public async Task<NodeStatus?> StatusAsync(
            string address, CancellationToken cancel)
        {
            if (address == Silent)
            {
                await Task.Delay(Timeout.Infinite, cancel);
            }

            return NodeStatus.Of(Statuses.GetValueOrDefault(address));
        }
    }
}
