using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Injectors;

namespace Testbed.Tests.Unit.Clusters;

public sealed class ProcessHostTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_is_killed_started_again_and_sampled()
    {
        NotOnWindows();
        using var nodes = new ScriptedNodes(ScriptedNodes.Well);
        await using var cluster = await nodes.StartAsync(nodes.Options(2), Cancel);
        Assert.Equal(2, cluster.Addresses.Distinct().Count());

        var evidence = (await cluster.KillAsync(1, Cancel)).ToString();
        Assert.Contains("exit code 137 (SIGKILL)", evidence, StringComparison.Ordinal);
        var rows = await cluster.SampleAsync(Cancel);
        Assert.Equal(["up", "down"], rows.Select(r => r.State));
        Assert.NotNull(rows[0].RssBytes);
        Assert.Null(rows[1].RssBytes);

        var again = (await cluster.StartAsync(1, Cancel)).ToString();
        Assert.Contains("serving after", again, StringComparison.Ordinal);
        Assert.Equal(["up", "up"], (await cluster.SampleAsync(Cancel)).Select(r => r.State));
    }

    [Fact]
    public async Task A_stopped_node_ends_by_SIGTERM()
    {
        NotOnWindows();
        using var nodes = new ScriptedNodes(ScriptedNodes.Well);
        await using var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);
        var evidence = (await cluster.StopAsync(0, Cancel)).ToString();
        Assert.Contains("exit code 143 (SIGTERM)", evidence, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_paused_node_is_seen_stopped_by_the_system_and_runs_again()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "process states are read from /proc");
        using var nodes = new ScriptedNodes(ScriptedNodes.Well);
        await using var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);
        Assert.Contains("state T", (await cluster[0].PauseAsync(Cancel)).ToString(), StringComparison.Ordinal);
        Assert.Equal("paused", (await cluster.SampleAsync(Cancel))[0].State);
        await Assert.ThrowsAsync<NodeControlException>(() => cluster[0].PauseAsync(Cancel));
        Assert.Matches("state [RSD]", (await cluster[0].ResumeAsync(Cancel)).ToString());
    }

    [Slow]
    [Fact]
    public async Task A_starved_node_runs_a_share_of_the_time_and_freely_afterwards()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "process states are read from /proc");
        using var nodes = new ScriptedNodes(ScriptedNodes.Well);
        await using var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);
        var fault = new PlannedFault
        {
            Id = 1, Kind = FaultKinds.Starve, Target = FaultTarget.Node(0), AtNanos = 0, Amounts = [0.5],
        };
        Assert.Matches(
            @"^it ran \d+\.\d % of \d+\.\d s \(requested: 50 %\)$", (await cluster.InjectAsync(fault, 0, Cancel)).ToString());
        Assert.Matches("^process state [RSD]; it ran ", (await cluster.HealAsync(fault, 0, Cancel)).ToString());

        // One that is gone is left alone.
        _ = await cluster.InjectAsync(fault, 0, Cancel);
        await cluster.KillAsync(0, Cancel);
        Assert.Matches("^the process has exited; it ran ", (await cluster.HealAsync(fault, 0, Cancel)).ToString());
    }

    [Fact]
    public async Task What_cannot_be_done_says_so()
    {
        NotOnWindows();
        using var nodes = new ScriptedNodes(ScriptedNodes.Well);
        await using var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);
        Assert.Equal("n0 is already running", (await Assert.ThrowsAsync<NodeControlException>(
            () => cluster.StartAsync(0, Cancel))).Message);
        await cluster.KillAsync(0, Cancel);
        Wording.Hold((await Assert.ThrowsAsync<NodeControlException>(() => cluster.KillAsync(0, Cancel))).Message);
    }

    [Fact]
    public async Task An_undo_that_was_cut_short_after_the_start_goes_on_from_there()
    {
        NotOnWindows();
        using var nodes = new ScriptedNodes(ScriptedNodes.Well);
        var options = nodes.Options(2) with { Strategy = "ecc" };
        await using var cluster = await nodes.StartAsync(options, Cancel);
        var fault = new PlannedFault
        {
            Id = 1, Kind = FaultKinds.Replace, Target = FaultTarget.Node(1), AtNanos = 0,
        };
        Assert.Contains(
            "data removed", (await cluster.InjectAsync(fault, 1, Cancel)).ToString(), StringComparison.Ordinal);
        await cluster.StartAsync(1, Cancel);
        Assert.Equal("already running", await cluster.HealAsync(fault, 1, Cancel));
    }

    [Fact]
    public async Task There_are_means_for_every_fault_that_says_it_can_be_done_to_processes()
    {
        NotOnWindows();
        using var nodes = new ScriptedNodes(ScriptedNodes.Well);
        await using var cluster = await nodes.StartAsync(nodes.Options(1), Cancel);
        Assert.Equal(
            FaultKinds.All.Where(kind => FaultSupport.WhyNot(kind, KnownSystems.Of("raft"), ClusterKind.Process) is null)
                .Select(kind => kind.Name).Order(),
            cluster.Provided.Select(kind => kind.Name).Order());
    }

    [Fact]
    public async Task A_node_that_does_not_start_is_named_with_exit_code_and_last_log_line()
    {
        NotOnWindows();
        using var nodes = new ScriptedNodes("echo first line; echo 'no such disk' >&2; exit 3");
        var e = await Assert.ThrowsAsync<ClusterStartException>(
            () => nodes.StartAsync(nodes.Options(1), Cancel));
        Wording.Hold(e.Message);
        Assert.False(Directory.Exists(nodes.Options(1).DataDirectory));
    }

    [Fact]
    public async Task A_cluster_that_does_not_come_up_leaves_what_others_keep_in_its_data_directory()
    {
        NotOnWindows();
        using var nodes = new ScriptedNodes("exit 3");
        var notes = Path.Combine(Directory.CreateDirectory(nodes.Options(1).DataDirectory).FullName, "notes.txt");
        await File.WriteAllTextAsync(notes, "mine", Cancel);
        _ = await Assert.ThrowsAsync<ClusterStartException>(
            () => nodes.StartAsync(nodes.Options(1), Cancel));
        Assert.Equal([notes], Directory.EnumerateFileSystemEntries(nodes.Options(1).DataDirectory));
    }

    [Fact]
    public async Task A_lost_port_is_tried_three_times_with_new_ports()
    {
        NotOnWindows();
        using var nodes = new ScriptedNodes("exit 69");
        var e = await Assert.ThrowsAsync<ClusterStartException>(
            () => nodes.StartAsync(nodes.Options(1) with { BasePort = 0 }, Cancel));
        Wording.Hold(e.Message);
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 1)]
    public async Task An_external_store_starts_again_if_its_port_was_taken_whatever_its_log_says(bool isTaken, int starts)
    {
        NotOnWindows();
        using var nodes = new ScriptedNodes("");
        using var stranger = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var system = new ExternalSystem(SystemFile.Read("mine", """
            { "promises": "nothing", "client": "resp", "start": {
              "program": "sh", "arguments": ["-c", "echo address already in use $HOME; exit 1", "{port}"],
              "environment": { "HOM*": null }, "ready": { "command": "false" } } }
            """));
        var launches = 0;
        var options = nodes.Options(1) with
        {
            System = system, NodeProgram = null, BasePort = 0,
            Tell = line =>
            {
                if (line.StartsWith("n0: ", StringComparison.Ordinal) && ++launches == 1 && isTaken)
                {
                    stranger.Bind(IPEndPoint.Parse("127.0.0.1:" + line.Split(' ')[^1]));
                    stranger.Listen();
                }
            },
        };
        var e = await Assert.ThrowsAsync<ClusterStartException>(
            () => Cluster.StartAsync(options, each => new ProcessHost(each), Cancel));
        Wording.Hold(e.Message);
        Assert.Equal(starts, launches);
    }

    [Fact]
    public async Task A_given_port_in_use_is_one_clear_error()
    {
        using var nodes = new ScriptedNodes("exit 69");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        var e = await Assert.ThrowsAsync<ClusterStartException>(
            () => nodes.StartAsync(nodes.Options(1) with { BasePort = port }, Cancel));
        Wording.Hold(e.Message);
    }

    [Fact]
    public async Task An_end_nobody_asked_for_is_reported()
    {
        NotOnWindows();
        using var nodes = new ScriptedNodes(ScriptedNodes.Well);
        await using var cluster = await nodes.StartAsync(nodes.Options(2), Cancel);
        var reported = new TaskCompletionSource<(int, string)>();
        cluster.UnexpectedExit += failure => reported.TrySetResult((failure.Node, failure.What));
        Process.GetProcessById(((NodeProcess)cluster[1].Running!).Pid).Kill();
        var (who, text) = await reported.Task.WaitAsync(TimeSpan.FromSeconds(10), Cancel);
        Assert.Equal(1, who);
        Wording.Hold(text);
    }

    [Fact]
    public async Task Nothing_is_left_after_the_cluster()
    {
        NotOnWindows();
        using var nodes = new ScriptedNodes(ScriptedNodes.Well);
        var cluster = await nodes.StartAsync(nodes.Options(2), Cancel);
        NodeProcess[] processes = [(NodeProcess)cluster[0].Running!, (NodeProcess)cluster[1].Running!];
        await cluster[1].PauseAsync(Cancel);
        await cluster.DisposeAsync();
        Assert.All(processes, p => Assert.Null(ProcessIdentity.StartToken(p.Pid)));
        Assert.False(Directory.Exists(nodes.Options(2).DataDirectory));
        Assert.True(File.Exists(Path.Combine(nodes.DirectoryPath, "logs", "n0.log")));
    }

    [Fact]
    public async Task The_reaper_ends_even_a_paused_node_when_its_harness_is_gone()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "start times are read from /proc");
        var directory = Directory.CreateTempSubdirectory("testbed-unit-").FullName;
        DataDirectories.Make(directory);
        using var sleeper = Process.Start("sleep", "60");
        using var stranger = Process.Start("sleep", "60");
        try
        {
            using (var reaper = Reaper.Start(directory, ownDirectory: directory)!)
            {
                reaper.Watch([
                    (sleeper.Id, ProcessIdentity.StartToken(sleeper.Id)),
                    // The id fits but not the start time: another process has got the id since.
                    (stranger.Id, "1"),
                ]);
                Assert.True(UnixSignal.TrySend(sleeper.Id, UnixSignal.Stop, out _));
            }

            await sleeper.WaitForExitAsync(Cancel).WaitAsync(TimeSpan.FromSeconds(10), Cancel);
            Assert.Equal(137, sleeper.ExitCode);
            Assert.False(stranger.HasExited);
            Assert.False(Directory.Exists(directory));
        }
        finally
        {
            stranger.Kill();
        }
    }

    [Fact]
    public void The_leader_is_the_one_with_the_highest_term()
    {
        static NodeStatus Status(string role, string term) => new([new("role", role), new("term", term)]);
        Assert.Equal(2, NodeStatus.Leader(
            [Status("leader", "3"), null, Status("leader", "10"), Status("follower", "11")]));
        Assert.Null(NodeStatus.Leader([Status("follower", "3"), null]));
        Assert.Null(NodeStatus.Leader([new NodeStatus([])]));
    }

    [Fact]
    public void Chosen_ports_are_different_and_free()
    {
        var ports = Ports.Choose(20);
        Assert.Equal(20, ports.Distinct().Count());
        Assert.All(ports, p => Assert.InRange(p, 1024, 65535));
    }

    [Fact, Slow]
    public async Task Nobody_else_is_given_the_port_of_a_node_that_is_down()
    {
        NotOnWindows();
        using var nodes = new ScriptedNodes(ScriptedNodes.Well);
        await using var cluster = await nodes.StartAsync(nodes.Options(3), Cancel);
        await cluster.KillAsync(0, Cancel);

        // No script listens, so all three ports look free. By chance, one would be among these 99 times in 100.
        var others = Enumerable.Range(0, 80).SelectMany(_ => Ports.Choose(1000));

        Assert.Empty(others.Intersect(cluster.Addresses.Select(Ports.Of)));
    }

    [Fact, Slow]
    public async Task Without_proc_the_descendants_of_a_node_are_found_by_ps()
    {
        Installed.Program("ps");
        const string script = "sh -c 'sleep 60 & echo $$ $!; wait' & wait";
        using var root = Process.Start(new ProcessStartInfo("sh", ["-c", script]) { RedirectStandardOutput = true })!;
        try
        {
            var expected = await root.StandardOutput.ReadLineAsync(Cancel);
            Assert.Equal(expected, string.Join(' ', await ProcessTree.DescendantsByPsAsync(root.Id, Cancel)));
        }
        finally
        {
            root.Kill(entireProcessTree: true);
        }
    }

    private static void NotOnWindows() =>
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the node is a shell script");
}
