using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Machine.Usage;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Cli;

/// <summary>Descriptions are tried on real processes; what is wrong gets one line, and no process is left.</summary>
[Slow]
public sealed partial class DoctorTests : IDisposable
{
    private readonly CliRun _cli = new();

    // Seconds to sleep, by which the processes of this test are known.
    private readonly string _mark = $"600.{Random.Shared.Next(100_000_000, 999_999_999)}";

    public DoctorTests() => Assert.SkipUnless(OperatingSystem.IsLinux(), "processes are looked for in /proc");

    [Fact]
    public async Task Roles_are_prepared_once_as_their_user_and_every_step_is_shown()
    {
        _ = Installed.Program("redis-server");
        var user = Environment.IsPrivilegedProcess ? "nobody" : Environment.UserName;

        // A second mkdir fails; so does the replica's ping, unless the primary is ready.
        Assert.Equal(ExitCodes.Ok, await DoctorAsync($$"""
            "program": "redis-server", "user": "nobody",
            "arguments": "--bind {host} --port {port} --dir {data}/{role} --appendonly yes",
            "prepare": [["mkdir", "{role}"], ["sh", "-c", "test $(id -un) = {{user}}"]],
            "roles": {
              "primary": { "count": 1 },
              "replica": { "after": "primary", "prepare": "redis-cli -h {first_host} -p {first_port} ping",
                           "arguments": "--replicaof {first_reach_host} {first_reach_port}" }
            }
            """, "--nodes", "2"));
        Assert.Equal(
            "OK programs,OK start,OK ready,OK setup,OK write,OK read,OK compare-and-set,INFO scan,OK delete,"
                + "OK concurrency,INFO leader,OK restart,OK restart,OK clean-up,OK link-fault",
            string.Join(',', Step().Matches(_cli.Out).Select(step => $"{step.Groups[1]} {step.Groups[2]}")));
        Assert.Contains("\nfaults: kill, ", _cli.Out, StringComparison.Ordinal);
        Assert.Contains("\nworkloads: a, b, c, d, f", _cli.Out, StringComparison.Ordinal);
        Wording.HoldLine(_cli.Out, "not throttle");
        Wording.HoldLine(_cli.Out, "  not e");
    }

    [Fact]
    public async Task A_store_without_a_disk_survives_the_restarts()
    {
        Assert.Equal(ExitCodes.Ok, await _cli.Run("doctor", "--system", "raft", "--nodes", "3"));
        Assert.DoesNotContain("WARN", _cli.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(""" "prepare": "no-such-program" """, "programs")]
    [InlineData(""" "shell": "echo 'fatal: bad option'; echo try --help; exit 2" """, "start")]
    [InlineData(""" "prepare": ["sh", "-c", "sleep @ & echo no room; exit 3"] """, "start")]
    [InlineData(""" "prepare": "sleep @", "timeout": 1 """, "start")]
    [InlineData(""" "ready": { "command": "echo up", "matches": "ok" }, "timeout": 1 """, "ready")]
    [InlineData(""" "ready": { "command": "echo aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!", "matches": "^(a|aa?)+$" } """,
        "ready")]
    [InlineData(""" "ready": { "command": "yes @" } """, "ready")]
    [InlineData(""" "ready": { "command": ["sh", "-c", "sleep @ &"] }, "timeout": 1 """, "ready")]
    [InlineData(""" "ready": { "http": "health" } """, "ready")]
    [InlineData(""" "ready": { "command": "true" }, "setup": { "command": ["sh", "-c", "echo no slots; exit 1"] }, "timeout": 1 """,
        "setup")]
    public async Task What_is_wrong_is_one_line_with_the_cause(string start, string step)
    {
        Assert.Equal(ExitCodes.Missed, await DoctorAsync(
            $""" "program": "sleep", "arguments": "@", {start} """.Replace("@", _mark, StringComparison.Ordinal), "--nodes", "1"));
        var failed = Step().Matches(_cli.Out)[^1].Groups;
        Assert.Equal(("FAIL", step), (failed[1].Value, failed[2].Value));
        Wording.Hold(failed[3].Value);
    }

    [Fact]
    public async Task A_failed_step_shows_the_last_lines_of_the_store_without_its_secrets()
    {
        _ = await DoctorAsync("""
            "program": "sh", "arguments": ["-c", "echo one; echo two $PASSWORD; exit 1"], "environment": { "PASSWORD": "hunter2" }
            """, "--nodes", "1");
        Wording.Hold(_cli.Out.Split('\n')[^4..^1]);
    }

    [Fact]
    public async Task A_user_must_be_there_only_where_nodes_would_run_as_root()
    {
        _ = await DoctorAsync(""" "program": "false", "user": "testbed-no-such-user" """, "--nodes", "1");
        Assert.StartsWith(
            Environment.IsPrivilegedProcess ? "cannot run the nodes as 'testbed-no-such-user'" : "n0 did not start: exit code 1",
            Step().Matches(_cli.Out)[^1].Groups[3].Value, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_workload_is_not_offered_if_an_operation_of_it_failed_and_the_server_says_why()
    {
        _ = Installed.Program("redis-server");
        Assert.Equal(ExitCodes.Ok, await DoctorAsync("""
            "program": "redis-server", "arguments": "--bind {host} --port {port} --dir {data} --rename-command EVAL X"
            """, "--nodes", "1"));
        Assert.Contains("unknown command 'EVAL';", _cli.Out, StringComparison.Ordinal);
        Assert.Contains("\nworkloads: a, b, c, d, f, set, cache\n", _cli.Out, StringComparison.Ordinal);
        Assert.Contains("not cas: compare-and-set failed", _cli.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_port_that_is_taken_is_named()
    {
        using var stranger = new TcpListener(IPAddress.Loopback, 0);
        stranger.Start();
        var port = ((IPEndPoint)stranger.LocalEndpoint).Port;
        _ = await DoctorAsync($""" "program": "sleep", "arguments": "{_mark}" """, "--nodes", "1", "--base-port", $"{port}");
        Wording.Hold(Step().Matches(_cli.Out)[^1].Groups[3].Value);
    }

    public void Dispose() => _cli.Dispose();

    private async Task<int> DoctorAsync(string start, params string[] more)
    {
        await File.WriteAllTextAsync(
            Path.Combine(_cli.DirectoryPath, "mine.json"),
            $$"""{ "promises": "nothing", "client": "resp", "start": { {{start}} } }""", TestContext.Current.CancellationToken);
        var code = await _cli.Run(["doctor", "--system", "mine.json", .. more]);
        TestContext.Current.TestOutputHelper!.WriteLine(_cli.Out + _cli.Error);
        foreach (var path in Directory.EnumerateDirectories("/proc"))
        {
            if (int.TryParse(Path.GetFileName(path), out var pid)
                && ProcessStat.Text(pid, "cmdline").Contains(_mark, StringComparison.Ordinal))
            {
                ProcessEnd.AssertSoon(pid);
            }
        }

        return code;
    }

    [GeneratedRegex(@"^(OK|INFO|WARN|FAIL) +(\S+) +(.*)$", RegexOptions.Multiline)]
    private static partial Regex Step();
}
