using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Testbed.Results;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Links that are cut: real nodes, the real link proxy between them and the clients.</summary>
public sealed class LinkFaultTests
{
    private static readonly string[] Defaults =
    [
        "--records", "300", "--rate", "200", "--warmup", "200ms", "--max-lag", "10s",
    ];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact, ProcessLane]
    public async Task A_cut_leader_slow_links_a_reset_and_a_cut_between_sides_show_what_they_did()
    {
        const string sides = "n0,n1|n2,n3,n4";
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--strategy", "raft", "--workload", "a", "--duration", "11s", "--fault",
            "partition:leader@1s for 2s", "--fault", "slow-link:n1@4s for 2s delay 40ms jitter 5ms", "--fault",
            "reset:n2@7s", "--fault", $"partition:{sides}@8500ms for 1s", "--results", results.Root, .. Defaults,
        ]);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        var run = results.Run;
        var rows = run.ReadFaults();
        AssertCut(rows[0]);
        Assert.Equal(["n1", "n2", sides], rows.Skip(1).Select(row => row.Node));
        Assert.Matches(
            @"^delay of \d+\.\d ms towards n1, \d+\.\d ms from n1; requested: delay 40ms jitter 5ms$",
            rows[1].Evidence);
        Assert.Contains("the delay was", rows[1].HealEvidence, StringComparison.Ordinal);
        Assert.Matches(@"^\d+ connections of n2 reset$", rows[2].Evidence);
        Assert.Contains("new connections were opened", rows[2].HealEvidence, StringComparison.Ordinal);
        Assert.Matches(@"^nothing passed for \d+ ms; held back: ", rows[3].Evidence);
        Assert.All(rows, row => Assert.NotNull(row.HealedNs));
        var summary = run.ReadSummary()!;
        Assert.Equal(0, summary.Check.LostWrites);
        Assert.True(summary.Faults[0].OkWhileDown > 0, "nothing succeeded while the leader was cut off");
        Assert.All(summary.Nodes, n => Assert.True(n.CaughtUp, $"{n.Node} did not catch up"));
        Assert.Contains(summary.Notes, n => n.Contains("link proxy", StringComparison.Ordinal));
        Assert.Contains(
            ":stall", await File.ReadAllTextAsync(Path.Combine(run.LogDirectory, "links.log"), Cancel),
            StringComparison.Ordinal);
        Assert.Empty(results.Orphans());
    }

    [Fact, Concurrent]
    public async Task Cuts_of_two_nodes_and_slow_links_of_a_third_overlap()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--strategy", "ecc", "--workload", "b", "--fault", "partition-in:n1@1s for 2s",
            "--fault", "partition-out:n2@1500ms for 3s", "--fault", "slow-link:n3@2s for 2s delay 20ms",
            "--duration", "6s", "--results", results.Root, .. Defaults,
        ]);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        var rows = results.Run.ReadFaults();
        Assert.Contains("towards n1", rows[0].Evidence, StringComparison.Ordinal);
        Assert.DoesNotContain("from n1", rows[0].Evidence, StringComparison.Ordinal);
        Assert.Contains("from n2", rows[1].Evidence, StringComparison.Ordinal);
        Assert.DoesNotContain("towards n2", rows[1].Evidence, StringComparison.Ordinal);
        Assert.Matches(
            @"^delay of \d+\.\d ms towards n3, \d+\.\d ms from n3; requested: delay 20ms$",
            rows[2].Evidence);
        Assert.All(rows, r => Assert.NotNull(r.HealedNs));
    }

    [Fact]
    public async Task A_taken_port_is_one_line_and_an_exit_code_of_its_own()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        using var proxy = StartProxy(
            "--control", "127.0.0.1:0", "--link", $"n0>n1={taken.LocalEndpoint}=127.0.0.1:1");
        var error = await proxy.StandardError.ReadToEndAsync(Cancel);
        await proxy.WaitForExitAsync(Cancel);

        Assert.Equal(69, proxy.ExitCode);
        Assert.StartsWith($"testbed-linkd: cannot listen on {taken.LocalEndpoint} (link n0>n1): ",
            Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries)),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_proxy_ends_with_its_standard_input()
    {
        using var proxy = StartProxy(
            "--control", "127.0.0.1:0", "--exit-with-parent", "--link", "n0>n1=127.0.0.1:0=127.0.0.1:1");
        Assert.Contains(
            "links: 1, control on 127.0.0.1:", await proxy.StandardError.ReadLineAsync(Cancel) ?? "",
            StringComparison.Ordinal);
        proxy.StandardInput.Close();
        await proxy.WaitForExitAsync(Cancel);
        Assert.Equal(0, proxy.ExitCode);
    }

    [Fact]
    public async Task A_proxy_that_runs_out_of_descriptors_exits_and_says_so()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux can limit a running process");
        using var proxy = StartProxy(
            "--control", "127.0.0.1:0", "--exit-with-parent", "--link", "n0>n1=127.0.0.1:0=127.0.0.1:1");
        using var input = proxy.StandardInput;
        var control = IPEndPoint.Parse((await proxy.StandardError.ReadLineAsync(Cancel))!.Split(' ')[^1]);

        // The first command makes the runtime load the code that serves connections.
        using var first = new TcpClient();
        await first.ConnectAsync(control, Cancel);
        await first.GetStream().WriteAsync("links\n"u8.ToArray(), Cancel);
        await first.GetStream().ReadExactlyAsync(new byte[1], Cancel);
        using var limit = Process.Start("prlimit", [$"--pid={proxy.Id}", "--nofile=3"]);
        await limit.WaitForExitAsync(Cancel);
        using var second = new TcpClient();
        await second.ConnectAsync(control, Cancel);

        var error = await proxy.StandardError.ReadToEndAsync(Cancel).WaitAsync(TimeSpan.FromMinutes(1), Cancel);
        Assert.Contains("too many open files; raise", error, StringComparison.Ordinal);
    }

    /// <summary>Nothing passed between the node and all others, and then bytes did again.</summary>
    internal static void AssertCut(FaultRow row)
    {
        Assert.Matches(
            @"^nothing passed for \d+ ms; held back: .* connections? (towards|from) n\d", row.Evidence);
        Assert.Matches(
            @"^bytes flow to and from n\d again \d+ ms after the links were healed; ", row.HealEvidence);
    }

    private static Process StartProxy(params string[] arguments)
    {
        var info = new ProcessStartInfo("dotnet")
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
        };
        info.ArgumentList.Add(Path.Combine(HarnessProcess.DirectoryPath, "linkd", "testbed-linkd.dll"));
        foreach (var argument in arguments)
        {
            info.ArgumentList.Add(argument);
        }

        return Process.Start(info)!;
    }
}
