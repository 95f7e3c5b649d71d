using System.Diagnostics;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Clusters.Providers;
using Testbed.Injectors;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>Real processes under the filter. A node acknowledges a line by writing it to a file outside.</summary>
public sealed class DiskFaultTests
{
    private const string Append = "echo $i >> log";

    public DiskFaultTests() => Installed.Require(SyncFilter.Refusal is null, SyncFilter.Refusal ?? "");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Append + "; sync log", false)]
    [InlineData(Append + "; sync -d log", false)]
    [InlineData(Append + "; sync -f log", false)]
    [InlineData("echo $i | dd of=log oflag=dsync,append conv=notrunc status=none", false)]
    [InlineData("cp log next; echo $i >> next; sync next; mv next log; sync .", false)]
    [InlineData(Append + "; sleep 0.01", true)]
    [Slow]
    public async Task A_power_off_loses_acknowledged_writes_only_where_they_were_not_synced(string write, bool loses)
    {
        using var nodes = Writing(write);
        await using var cluster = await StartAsync(nodes, FaultKinds.PowerOff);

        _ = await cluster.InjectAsync(Fault(FaultKinds.PowerOff, 300e6), 0, Cancel);

        var kept = File.ReadLines(Path.Combine(nodes.DataOf(0), "log"));
        Assert.Equal(loses, File.ReadLines(nodes.DataOf(0) + ".acknowledged").Except(kept).Any());
        Assert.Equal(NodeState.Down, cluster[0].State);
    }

    [Theory]
    [InlineData("f = os.open('log', os.O_WRONLY | os.O_APPEND | os.O_DSYNC)", "os.write(f, line)")]
    [InlineData("f = os.open('log', os.O_WRONLY | os.O_APPEND)", "os.pwritev(f, [line], 0, os.RWF_DSYNC)")]
    [InlineData("f = open('log', 'r+b'); f.truncate(1 << 20); m = mmap.mmap(f.fileno(), 0)", "m.write(line); m.flush()")]
    [InlineData(
        "f = os.open('log', os.O_RDWR); os.ftruncate(f, 32 << 20); ctypes.CDLL(None).mmap(None, 32 << 20, 3, 0x80003, f, None)",
        "os.write(f, line); os.fsync(f)")]
    [Slow]
    public async Task Other_ways_to_make_a_write_durable_lose_nothing_either(string open, string write)
    {
        using var nodes = Python(open, write);
        await using var cluster = await StartAsync(nodes, FaultKinds.PowerOff);

        _ = await cluster.InjectAsync(Fault(FaultKinds.PowerOff, 100e6), 0, Cancel);

        var kept = File.ReadLines(Path.Combine(nodes.DataOf(0), "log"));
        Assert.Empty(File.ReadLines(nodes.DataOf(0) + ".acknowledged").Except(kept));
    }

    [Theory]
    [InlineData("libc.syscall(206 if os.uname().machine == 'x86_64' else 0, 0, 0)", "pass", "n0 uses kernel AIO, ")]
    [InlineData("f = open('../elsewhere', 'w')", "os.fsync(f)", "/elsewhere, which a power-off would not affect")]
    [InlineData("f = open('../mapped', 'w+b'); f.truncate(9); m = mmap.mmap(f.fileno(), 0)", "m.flush()", "/mapped, which")]
    [Slow]
    public async Task A_power_off_is_refused_where_data_could_be_durable_unseen(string open, string write, string why)
    {
        using var nodes = Python(open, write);
        await using var cluster = await StartAsync(nodes, FaultKinds.PowerOff);

        var refused = await Assert.ThrowsAsync<NodeControlException>(
            () => cluster.InjectAsync(Fault(FaultKinds.PowerOff, 300e6), 0, Cancel));

        Assert.Contains(why, refused.Message, StringComparison.Ordinal);
        Assert.Equal(refused.Message, cluster.Syncs!.Doubt);
        Assert.Equal(NodeState.Up, cluster[0].State);
    }

    [Theory]
    [InlineData(FileAccess.Write, true)]
    [InlineData(FileAccess.Read, false)]
    [Slow]
    public async Task A_power_off_is_refused_where_another_process_writes_the_data(FileAccess access, bool isRefused)
    {
        using var nodes = Writing(Append + "; sync log; sleep 0.01");
        await using var cluster = await StartAsync(nodes, FaultKinds.PowerOff);
        using var held = File.OpenHandle(Path.Combine(nodes.DataOf(0), "log"), access: access);

        var refusal = await Record.ExceptionAsync(
            () => cluster.InjectAsync(Fault(FaultKinds.PowerOff, 100e6), 0, Cancel));

        Assert.Equal(isRefused ? typeof(NodeControlException) : null, refusal?.GetType());
        Assert.Equal(isRefused ? NodeState.Up : NodeState.Down, cluster[0].State);
    }

    [Fact]
    [Slow]
    public async Task Syncs_are_slowed_and_then_failed_and_both_are_measured()
    {
        using var nodes = Writing(Append + "; sync log || exit 74");
        await using var cluster = await StartAsync(nodes, FaultKinds.SlowDisk, FaultKinds.DiskError);
        var (slow, error) = (Fault(FaultKinds.SlowDisk, 30e6), Fault(FaultKinds.DiskError, 0, 1));

        var slowed = Assert.IsType<SyncsSlowed>(await cluster.InjectAsync(slow, 0, Cancel));
        Assert.True(slowed is { Takes.TotalMilliseconds: >= 30, PerSecond: < 40 }, slowed.ToString());
        _ = await cluster.HealAsync(slow, 0, Cancel);
        var failed = Assert.IsType<SyncsFailed>(await cluster.InjectAsync(error, 0, Cancel));

        Assert.Equal((1, 74), (failed.Count, failed.Exit?.Code));
        Assert.True(cluster.Syncs!.Take() is { Count: >= 5, LatencyP99Us: >= 30_000, Uncounted: null });
    }

    [Fact]
    [Slow]
    public async Task A_node_that_lives_on_with_failing_syncs_is_started_anew_on_a_working_disk()
    {
        using var nodes = Writing(Append + "; sync log; sleep 0.01");
        await using var cluster = await StartAsync(nodes, FaultKinds.DiskError);
        var (error, first) = (Fault(FaultKinds.DiskError, 0, 1), cluster[0].Running!);

        var failed = Assert.IsType<SyncsFailed>(await cluster.InjectAsync(error, 0, Cancel));
        Assert.Equal((1, null), (failed.Count, failed.Exit));
        _ = await cluster.HealAsync(error, 0, Cancel);

        Assert.True(first.Exit.IsCompleted);
        Assert.Equal((NodeState.Up, false), (cluster[0].State, cluster[0].ExitExpected));
    }

    [Fact]
    public async Task Only_the_nodes_of_a_run_with_such_faults_have_the_filter()
    {
        var ours = Filters("self");
        using var nodes = new ScriptedNodes(ScriptedNodes.Well);
        foreach (var (kind, more) in new[] { (FaultKinds.Kill, 0), (FaultKinds.PowerOff, 1) })
        {
            await using var cluster = await StartAsync(nodes, kind);
            Assert.Equal(ours + more, Filters($"{cluster[0].Running!.Tree!.Known[0].Pid}"));
        }

        Assert.Equal(ours, Filters("thread-self"));

        static int Filters(string process) => int.Parse(
            File.ReadLines($"/proc/{process}/status").Single(line => line.StartsWith("Seccomp_filters", StringComparison.Ordinal))
                .Split('\t')[1], System.Globalization.CultureInfo.InvariantCulture);
    }

    [Fact]
    public async Task A_sync_that_is_held_fails_once_the_listener_is_gone()
    {
        SyncListener listener = null!;
        using var process = SyncFilter.Around(
            WatchedCall.Syncs.Where(call => call.Kind == CallKind.FileSync), installed => listener = installed,
            () => Process.Start(new ProcessStartInfo("sync", ["/"]) { RedirectStandardError = true })!);
        Assert.True(listener.TryTake(30_000, out var call));
        Assert.Equal(CallKind.FileSync, call?.Call.Kind);

        listener.Dispose();

        await process.WaitForExitAsync(Cancel);
        Assert.Equal(1, process.ExitCode);
    }

    private static PlannedFault Fault(FaultKind kind, params double[] amounts) =>
        new() { Id = 1, Kind = kind, Target = FaultTarget.Node(0), AtNanos = 0, Amounts = amounts };

    private static Task<Cluster> StartAsync(ScriptedNodes nodes, params FaultKind[] faults) =>
        nodes.StartAsync(nodes.Options(1) with { Faults = faults, Durability = Durability.Fsync }, Cancel);

    /// <summary>The writer is a child of the node's first process.</summary>
    private static ScriptedNodes Writing(string write) => new($"""
        while [ "$1" != --data ]; do shift; done
        cd "$2"; : > log; sync log
        (i=0; while :; do i=$((i + 1)); {write}; echo $i >> "$2.acknowledged"; echo > serving; done) &
        wait $!
        """);

    private static ScriptedNodes Python(string open, string write) => new($"""
        while [ "$1" != --data ]; do shift; done
        cd "$2"; echo > log
        exec {Installed.Program("python3")} - "$2.acknowledged" <<'END'
        import ctypes, itertools, mmap, os, sys, time
        libc = ctypes.CDLL(None)
        {open}
        for i in itertools.count():
            line = b'%d\n' % i
            {write}
            with open(sys.argv[1], 'ab') as acknowledged: acknowledged.write(line)
            open('serving', 'a').close()
            time.sleep(0.005)
        END
        """);
}
