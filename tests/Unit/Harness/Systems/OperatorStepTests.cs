using Testbed.Harness;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores.External;

namespace Testbed.Tests.Unit.Systems;

/// <summary>Stores that need help to form a cluster. Each node is a shell that records its arguments.</summary>
public sealed class OperatorStepTests : IDisposable
{
    private const string ReadyOnceFormed = "'ready': { 'command': ['test', '-e', '{here}/formed'] }";
    private const string ReadyOnceRecorded = "'ready': { 'command': ['grep', '-q', '{name}', '{here}/starts'] }";
    private const string Bootstraps = ReadyOnceRecorded
        + ", 'bootstrap': { 'arguments': 'new', 'position': { 'command': ['cat', '{here}/{name}'], 'matches': '(?<found>[0-9]+)' } }";

    private readonly string _directory = Directory.CreateTempSubdirectory("testbed-unit-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("true", 30, false)]
    [InlineData("false", 2, true)]
    public async Task A_setup_step_forms_a_cluster_whose_nodes_are_not_ready_without_it(
        string isEarly, int timeout, bool isAdvised)
    {
        await using var cluster = await StartAsync(
            $"{ReadyOnceFormed}, 'timeout': {timeout}, 'setup': {{ 'before_ready': {isEarly}, 'command': ['touch', '{{here}}/formed'] }}");

        Assert.Equal(isAdvised, cluster.Notes.Any(note => note.Contains("before_ready", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Only_after_a_full_outage_does_the_node_with_the_newest_data_start_first_and_bootstrap()
    {
        await using var cluster = await StartAsync(Bootstraps);
        Write("n0", "9");
        Write("n1", "10");
        Write("n2", "2");

        var starts = await RestartAsync(cluster, 0, 1, 2);
        Assert.Equal("n1 new", starts[0]);
        Assert.Equal(["n0", "n2"], starts.Skip(1).Order(StringComparer.Ordinal));
        Assert.Equal(["n1"], await RestartAsync(cluster, 1));
    }

    [Fact]
    public async Task No_node_bootstraps_if_a_position_is_unknown()
    {
        await using var cluster = await StartAsync(Bootstraps);
        Write("n0", "9");

        _ = await Assert.ThrowsAsync<Testbed.Injectors.NodeControlException>(() => RestartAsync(cluster, 0, 1, 2));
        Assert.Null(cluster[0].Running);
    }

    [Theory]
    [InlineData("", 250)]
    [InlineData("'leader': { 'http': null, 'command': 'ask' }", 2000)]
    [InlineData("'probe_timeout_ms': 5000", 5000)]
    public void Slow_probes_get_more_time(string keys, int millis) =>
        Assert.Equal(millis, OptionsOf($"{{ 'like': 'etcd', {keys} }}").ProbeTimeout.TotalMilliseconds);

    [Fact]
    public void The_saved_copy_of_a_description_includes_the_file_that_it_is_like_but_no_secret()
    {
        var parent = Write("base.json", "{ 'like': 'galera', 'title': 'Base', 'client': { 'settings': { 'password': 'hunter2' } } }");
        Assert.DoesNotContain("hunter2", OptionsOf("{ 'like': 'base.json' }").System.File?.Text, StringComparison.Ordinal);

        var system = OptionsOf("{ 'like': 'base.json', 'nodes': { 'default': 5 }, 'client': { 'settings': null } }").System;
        File.Delete(parent);
        var restored = ExternalSystems.Restore(system.File?.Path!, system.File?.Text!);
        Assert.Equal(
            ("Base", 5, true), (restored.Facts.Title, restored.DefaultNodes, restored.Launcher.NeedsBootstrap));
    }

    [Theory]
    [InlineData("{ 'like': 'store.json' }", "cycle")]
    [InlineData("{ 'like': '../store.json' }", "same directory")]
    [InlineData("{ 'like': 'zookeeper', 'client': { 'example': 'none.py' } }", "zookeeper_kv.py")]
    [InlineData("{ 'like': 'galera', 'start': { 'bootstrap': { 'position': { 'matches': 'x' } } } }", "captures the position")]
    public void A_description_that_cannot_work_is_refused(string description, string why) => Assert.Contains(
        why, Assert.Throws<UsageException>(() => OptionsOf(description)).Message, StringComparison.Ordinal);

    private async Task<string[]> RestartAsync(Cluster cluster, params int[] nodes)
    {
        await Task.WhenAll(nodes.Select(node => cluster.KillAsync(node, Cancel)));
        var starts = Write("starts", "");
        await Task.WhenAll(nodes.Select(node => cluster.StartAsync(node, Cancel)));
        return await File.ReadAllLinesAsync(starts, Cancel);
    }

    private Task<Cluster> StartAsync(string keys)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the nodes are shell commands");
        var options = OptionsOf($$"""
            { 'promises': 'nothing', 'client': 'resp',
              'start': { 'program': 'sh', 'arguments': ['-c', 'echo $0 $1 >> ../../starts; exec sleep 60', '{name}'], {{keys}} } }
            """);
        return Cluster.StartAsync(options, each => new ProcessHost(each), Cancel);
    }

    private ClusterOptions OptionsOf(string description) => new()
    {
        Strategy = "store", System = ExternalSystems.Load(Write("store.json", description)), Nodes = 3, Seed = 1,
        LogDirectory = Path.Combine(_directory, "logs"), DataDirectory = Path.Combine(_directory, "data"),
    };

    private string Write(string name, string text)
    {
        var path = Path.Combine(_directory, name);
        File.WriteAllText(path, text.Replace('\'', '"'));
        return path;
    }
}
