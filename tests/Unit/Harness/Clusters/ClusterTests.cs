using Microsoft.Extensions.Time.Testing;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Injectors;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>The life cycle that all hosts share.</summary>
public sealed class ClusterTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly List<(int Node, string What)> _crashes = [];
    private FakeHost _host;

    public ClusterTests() => _host = new FakeHost(_time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_an_exit_that_nobody_asked_for_is_a_crash()
    {
        var cluster = await StartAsync();
        var killed = Assert.IsType<NodeKilled>(await cluster[0].KillAsync(Cancel));
        Assert.Equal(NodeEnd.Killed, killed.Exit.Code);
        Assert.Equal(
            74, (await cluster[1].EndByAsync(() => Task.Run(() => _host.Crash(1, 74)), Cancel)).Code);
        _ = await cluster[1].StartAsync(Cancel);
        Assert.Empty(_crashes);

        await Task.Run(() => _host.Crash(1), Cancel);
        await cluster.DisposeAsync();
        Assert.Equal(1, Assert.Single(_crashes).Node);
        Wording.Hold(_crashes[0].What);
    }

    [Fact]
    public async Task A_node_that_ignores_SIGTERM_is_killed_after_five_seconds()
    {
        await using var cluster = await StartAsync();
        _host.IgnoresSigterm = true;
        var stop = cluster[0].StopAsync(Cancel);
        _time.Advance(TimeSpan.FromSeconds(4.9));
        Assert.Equal(NodeState.Up, cluster[0].State);
        _time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.Null(Assert.IsType<NodeStopped>(await stop).Exit);
        Assert.Equal((NodeState.Down, NodeEnd.Killed), (cluster[0].State, cluster[0].LastExit?.Code));
    }

    [Fact]
    public async Task A_start_that_was_given_up_is_taken_up_where_it_is()
    {
        await using var cluster = await StartAsync();
        _ = await cluster[2].KillAsync(Cancel);
        _host.StartTime = TimeSpan.FromSeconds(1);
        using var impatient = new CancellationTokenSource();
        var start = cluster[2].StartAsync(impatient.Token);
        await impatient.CancelAsync();
        _ = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);

        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.IsType<NodeStarted>(await cluster[2].EnsureRunningAsync(Cancel));
        Assert.Equal(2, _host.Launches.Count(launch => launch.Node == 2));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_joins_exactly_when_its_data_are_gone(bool keepsData)
    {
        _host = new FakeHost(_time) { KeepsData = keepsData };
        await using var cluster = await StartAsync();
        _ = await cluster[0].KillAsync(Cancel);
        _ = await cluster[0].StartAsync(Cancel);
        _ = await cluster[1].WipeAsync(Cancel);
        _ = await cluster[1].StartAsync(Cancel);
        Assert.Equal([1], _host.Wiped);
        Assert.Equal(
            [false, false, false, !keepsData, true],
            _host.Launches.Select(launch => launch.Arguments.Contains("--join")));
    }

    [Fact]
    public async Task Only_planned_faults_change_the_launch()
    {
        await using var plain = await StartAsync(FaultKinds.Kill);
        Assert.Equal((false, false), (plain.Launch.LinkProxy, plain.Launch.PacketQueue));
        Assert.DoesNotContain("--allow-faults", _host.Launches.Last().Arguments);

        await using var cluster = await StartAsync(FaultKinds.Clock, FaultKinds.PowerOff, FaultKinds.Reset);
        Assert.Equal((true, false), (cluster.Launch.LinkProxy, cluster.Launch.PacketQueue));
        Assert.Single(_host.Launches.Last().Arguments, "--allow-faults");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_that_is_down_or_paused_and_still_answers_is_reported_once(bool isPaused)
    {
        await using var cluster = await StartAsync();
        _host.Ghosts.Add(2);
        for (var node = 1; node <= 2; node++)
        {
            _ = await (isPaused ? cluster[node].PauseAsync(Cancel) : cluster[node].KillAsync(Cancel));
        }

        _ = await cluster.SampleAsync(Cancel);
        _ = await cluster.SampleAsync(Cancel);
        Assert.Equal(2, Assert.Single(_crashes).Node);
    }

    [Fact]
    public async Task A_node_lost_with_its_machine_is_no_crash_and_comes_back_once_a_machine_takes_it()
    {
        await using var cluster = await StartAsync();
        _host.FailingLaunches = 1;
        await Task.Run(() => _host.Lose(1), Cancel);
        Wording.Hold(cluster.Losses);

        _time.Advance(TimeSpan.FromSeconds(1));
        await cluster[1].Returning;
        Wording.Hold(cluster.Losses);
        Assert.Empty(_crashes);
    }

    [Fact]
    public async Task No_lost_node_is_started_once_the_cluster_has_ended()
    {
        var cluster = await StartAsync();
        _host.FailingLaunches = 1;
        await Task.Run(() => _host.Lose(1), Cancel);
        await cluster.DisposeAsync();
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(3, _host.Launches.Count);
    }

    [Fact]
    public async Task A_cluster_that_does_not_start_leaves_nothing()
    {
        _host.FailingLaunches = 1;
        _ = await Assert.ThrowsAsync<ClusterStartException>(() => StartAsync());
        Assert.True(_host.IsDisposed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_built_in_node_gives_its_own_CPU_time_where_the_samples_of_its_host_are_old(bool areOld)
    {
        _host.HasOldSamples = areOld;
        _host.Says = _ => new() { ["cpu_micros"] = "1234000000" };
        await using var cluster = await StartAsync();

        Assert.Equal(areOld, (await cluster.SampleAsync(0, Cancel)).CpuSeconds == 1234);
    }

    [Fact]
    public async Task What_the_state_does_not_allow_is_refused()
    {
        await using var cluster = await StartAsync();
        _ = await Assert.ThrowsAsync<NodeControlException>(() => cluster[0].StartAsync(Cancel));
        _ = await Assert.ThrowsAsync<NodeControlException>(() => cluster[0].ResumeAsync(Cancel));
        var oom = new PlannedFault
        {
            Id = 1, Kind = FaultKinds.Oom, Target = FaultTarget.Node(0), AtNanos = 0,
        };
        _ = await Assert.ThrowsAsync<NodeControlException>(() => cluster.InjectAsync(oom, 0, Cancel));
        _ = await cluster[0].PauseAsync(Cancel);
        Assert.Equal(1, await cluster.LeaderAsync(Cancel));
        Assert.Equal(0, Assert.IsType<NodeStopped>(await cluster[0].StopAsync(Cancel)).Exit?.Code);
        _ = await Assert.ThrowsAsync<NodeControlException>(() => cluster[0].PauseAsync(Cancel));
    }

    private async Task<Cluster> StartAsync(params FaultKind[] faults)
    {
        var options = new ClusterOptions
        {
            Strategy = "raft", Nodes = 3, LogDirectory = "logs", DataDirectory = "data", Seed = 7, Time = _time,
            Faults = faults,
        };
        var cluster = await Cluster.StartAsync(options, _ => _host, Cancel);
        cluster.UnexpectedExit += failure => _crashes.Add((failure.Node, failure.What));
        return cluster;
    }
}
