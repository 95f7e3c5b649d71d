using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine.Processes;
using Testbed.Links;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>A node is all its processes, however they hide, and no other.</summary>
public sealed class ProcessTreeTests
{
    private const string Data = """
        while [ "$1" != --data ]; do shift; done
        cd "$2"

        """;

    // A child, one whose limits were reset, and an orphan with a session of its own and no environment.
    private const string Family = Data + """
        sleep 60 & echo $! >> pids
        { ulimit -S -w unlimited || ulimit -S -x unlimited; exec sleep 60; } & echo $! >> pids
        (cd /; setsid env -i sleep 60 & echo $!) >> pids
        echo > serving

        """;

    public ProcessTreeTests() => Assert.SkipUnless(OperatingSystem.IsLinux(), "trees are read from /proc");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Faults_reach_every_descendant_and_no_stranger(bool orderly)
    {
        using var nodes = new ScriptedNodes(Family + "wait");
        await using var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);
        await using var stranger = new NodeProcess("stranger", new ProcessStartInfo("sleep", "60"), "");
        var pids = PidsOf(nodes);

        Assert.Equal("TTTT", Assert.IsType<Signalled>(await cluster[0].PauseAsync(Cancel)).States);
        Assert.All(pids, pid => Assert.Equal('T', ProcessStat.Read(pid)?.State));
        Assert.DoesNotContain('T', stranger.States);
        _ = await cluster[0].ResumeAsync(Cancel);
        Assert.All(pids, pid => Assert.NotEqual('T', ProcessStat.Read(pid)?.State));

        _ = await (orderly ? cluster[0].StopAsync(Cancel) : cluster[0].KillAsync(Cancel));
        Assert.All(pids, pid => Assert.Null(ProcessIdentity.StartToken(pid)));
        Assert.NotNull(ProcessIdentity.StartToken(stranger.Pid));
    }

    [Fact]
    public async Task A_daemon_is_the_node_once_its_launcher_has_succeeded_and_ends_with_the_cluster()
    {
        using var nodes = new ScriptedNodes(Data + """
            setsid sh -c 'while kill -0 $1; do sleep 0.01; done; echo > serving; exec sleep 60' sh $$ &
            echo $! > pids
            """);
        var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);
        var daemon = PidsOf(nodes)[0];
        Assert.Equal("T", Assert.IsType<Signalled>(await cluster[0].PauseAsync(Cancel)).States);
        await cluster.DisposeAsync();
        Assert.Null(ProcessIdentity.StartToken(daemon));
    }

    [Fact]
    public async Task What_a_crashed_server_leaves_is_killed()
    {
        using var nodes = new ScriptedNodes(Family + "wait");
        await using var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);
        _ = await cluster.SampleAsync(Cancel);
        var node = (NodeProcess)cluster[0].Running!;
        Assert.True(UnixSignal.TrySend(node.Pid, UnixSignal.Kill, out _));
        Assert.Equal(NodeEnd.Killed, (await node.Exit.WaitAsync(TimeSpan.FromSeconds(10), Cancel)).Code);
        Assert.All(PidsOf(nodes), pid => Assert.Null(ProcessIdentity.StartToken(pid)));
    }

    [Theory]
    [InlineData("sh work")]
    [InlineData("(setsid sh work &)")]
    public async Task CPU_time_and_memory_are_those_of_all_and_an_ended_process_counts_once(string start)
    {
        // Holds 20 MB and uses 0.3 s of CPU by its own account, then waits to be killed.
        using var nodes = new ScriptedNodes(Data + """
            cat > work <<'END'
            held=$(head -c 20000000 /dev/zero | tr '\0' x)
            while read -r stat < /proc/$$/stat; set -- $stat
              [ $((${14} + ${15} + ${16} + ${17})) -lt 30 ]; do :; done
            mkfifo never; echo $$ > pids; echo > serving; read -r nothing < never
            END

            """ + start + "; exec sleep 60");
        await using var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);
        var before = await cluster.SampleAsync(0, Cancel);
        Assert.InRange(before.CpuSeconds ?? 0, 0.3, 10);
        Assert.InRange(before.RssBytes ?? 0, 20_000_000, 200_000_000);

        var worker = PidsOf(nodes)[0];
        Assert.True(UnixSignal.TrySend(worker, UnixSignal.Kill, out _));
        ProcessEnd.AssertSoon(worker);
        var after = await cluster.SampleAsync(0, Cancel);
        Assert.InRange(after.CpuSeconds - before.CpuSeconds ?? -1, 0, 0.2);
        Assert.InRange(after.RssBytes ?? 0, 1, 10_000_000);
    }

    [Fact]
    public async Task Pages_that_forked_children_share_with_their_parent_count_once()
    {
        using var nodes = new ScriptedNodes(Data + """
            held=$(head -c 20000000 /dev/zero | tr '\0' x)
            mkfifo never
            for child in 1 2 3 4 5 6 7 8; do { read -r nothing < never; } & done
            echo > serving; wait
            """);
        await using var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);

        var sample = await cluster.SampleAsync(0, Cancel);

        Assert.InRange(sample.RssBytes ?? 0, 20_000_000, 150_000_000);
    }

    [Fact]
    public async Task Files_that_are_deleted_before_writeback_do_not_count_as_written()
    {
        // There are many small files, so that an unrelated sync can flush only a few of them.
        using var nodes = new ScriptedNodes(Data + """
            head -c 1000000 /dev/zero >> kept
            for file in $(seq 40); do head -c 500000 /dev/zero >> $file; rm $file; done
            grep ^cancelled /proc/$$/io | cut -d ' ' -f 2 > cancelled
            echo > serving; exec sleep 60
            """);
        await using var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);
        var cancelled = await File.ReadAllTextAsync(Path.Combine(nodes.DataOf(0), "cancelled"), Cancel);
        Assert.SkipWhen(cancelled.Trim() is "" or "0", "this file system does not count writes");

        var sample = await cluster.SampleAsync(0, Cancel);

        Assert.InRange(sample.DiskWriteBytes ?? 0, 1_000_000, 18_000_000);
    }

    [Theory]
    [InlineData("-", false)]
    [InlineData("''", true)]
    public async Task A_node_that_ignores_the_ends_of_its_children_is_warned_of(string disposition, bool warns)
    {
        _ = Installed.Program("bash");
        using var nodes = new ScriptedNodes(Data + $"""exec bash -c "trap {disposition} CHLD; exec tee serving" """);
        await using var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);

        _ = await cluster.SampleAsync(0, Cancel);

        Assert.Equal(warns, cluster.Notes.Any(note => note.Contains("SIGCHLD", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_reaper_finds_by_their_mark_processes_that_it_was_never_told_of()
    {
        var (ours, theirs) = (ProcessMark.NewPrefix(), ProcessMark.NewPrefix());
        await using var node = Marked("setsid env -i sleep 60 &", ProcessMark.Of(ours, 3, 0));
        await using var other = Marked("exec sleep 60", ProcessMark.Of(theirs, 3, 0));
        ProcessEnd.AssertSoon(node.Pid);

        Reaper.Start("", ours)!.Dispose();
        _ = await node.Exit.WaitAsync(TimeSpan.FromSeconds(10), Cancel);
        Assert.Null(other.Ended);
    }

    [Theory]
    [InlineData("(setsid env -i bash -c 'DIAL' &)", 3)]
    [InlineData("env -i bash -c 'ulimit -S -x unlimited; DIAL'; :", 12)]
    public async Task The_link_proxy_knows_whose_descendant_dials(string script, int node)
    {
        _ = Installed.Program("bash");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var door = (IPEndPoint)listener.LocalEndpoint;
        await using var dialler = Marked(
            script.Replace("DIAL", $"read < /dev/tcp/127.0.0.1/{door.Port}", StringComparison.Ordinal),
            ProcessMark.Of(ProcessMark.NewPrefix(), node, 1));
        using var socket = await listener.AcceptSocketAsync(Cancel);
        Assert.Equal($"n{node}", Dialler.PartyOf((IPEndPoint)socket.RemoteEndPoint!, door, ["n1", "n3", "n12"]));
    }

    [Fact]
    public async Task A_server_out_of_reach_is_told_from_one_that_is_paused_or_gone()
    {
        using var nodes = new ScriptedNodes(ScriptedNodes.Well);
        await using var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);
        Assert.False(await cluster.Host.StillAnswersAsync(0, Cancel));

        // It accepts nothing yet, as if it were paused.
        using var server = new TcpListener(IPEndPoint.Parse(cluster.Addresses[0]));
        server.Start();
        Assert.False(await cluster.Host.StillAnswersAsync(0, Cancel));
        (await server.AcceptSocketAsync(Cancel)).Dispose();

        // On a busy machine one answer may come too late.
        var answers = false;
        for (var tries = 0; tries < 20 && !answers; tries++)
        {
            var asked = cluster.Host.StillAnswersAsync(0, Cancel);
            (await server.AcceptSocketAsync(Cancel)).Dispose();
            answers = await asked;
        }

        Assert.True(answers);
    }

    private static NodeProcess Marked(string script, string mark) =>
        new("n", NodeProgram.StartInfo(["sh", "-c", script], "/dev/null", tied: true, mark: mark), "", mark);

    private static int[] PidsOf(ScriptedNodes nodes) =>
        [.. File.ReadLines(Path.Combine(nodes.DataOf(0), "pids"))
            .Select(line => int.Parse(line, CultureInfo.InvariantCulture))];
}
