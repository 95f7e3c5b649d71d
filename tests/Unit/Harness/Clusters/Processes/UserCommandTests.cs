using System.Globalization;
using System.Runtime.Versioning;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Processes;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>A server that a user's command starts outlives that command, however it ends.</summary>
public sealed class UserCommandTests : IDisposable
{
    // When it is told to, it logs more than any pipe holds, and then shows that it has survived.
    private const string Server = """
        import os, socket, sys, time
        listener = socket.create_server(("127.0.0.1", 0)) if sys.argv[1:] else None
        open("started", "w").close()
        end = time.time() + 60
        while not os.path.exists("go") and time.time() < end: time.sleep(0.02)
        print("hunter2 " * 200000, flush=True)
        open("survived", "w").close()
        """;

    private readonly ScratchDirectory _files = new();

    public UserCommandTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "servers are recognized through /proc");
        File.WriteAllText(In("server.py"), Server);
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static string Start => $"'{Installed.Program("python3")}' server.py";

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("& sleep 600")]
    [InlineData("& wait")]
    [InlineData("listen; touch went-on")]
    public async Task A_stopped_command_keeps_its_output_and_its_server(string rest)
    {
        using var stop = new CancellationTokenSource();
        var running = RunAsync($"echo $$; {Start} {rest}", stop.Token);
        await UntilAsync(() => File.Exists(In("started")));

        await stop.CancelAsync();

        var result = await running;
        Assert.True(result is { IsStopped: true, IsEndless: false });
        await EndsAsync(result);
        await ServerSurvivesAsync();
    }

    [Theory]
    [InlineData("false", true, false)]
    [InlineData("true", true, false)]
    [InlineData("nologin", true, false)]
    [InlineData("null", false, false)]
    [InlineData("fish", true, true)]
    [SupportedOSPlatform("linux")]
    public void A_login_shell_is_used_only_if_it_runs_commands(string name, bool isExecutable, bool isUsed)
    {
        File.WriteAllText(In(name), "");
        File.SetUnixFileMode(In(name), isExecutable ? UnixFileMode.UserExecute : UnixFileMode.UserRead);

        Assert.Equal(isUsed ? In(name) : "/bin/sh", UserCommand.ShellFor(In(name)));
        Assert.All([null, "", In("missing")], shell => Assert.Equal("/bin/sh", UserCommand.ShellFor(shell)));
    }

    [Fact]
    public async Task A_faults_command_leaves_its_server_running_and_no_secret_in_its_log()
    {
        var command = new DescribedCommand(
            ["sh", "-c", $"echo hunter2 >&2; {Start} &"], "start", _files.FullPath, TimeSpan.FromMinutes(1));

        await command.RunAsync(In("log"), text => text.Replace("hunter2", "***", StringComparison.Ordinal), TimeProvider.System);

        await ServerSurvivesAsync();
        Assert.Equal("$ start\n***\n", File.ReadAllText(In("log")));
    }

    [Fact]
    public async Task A_command_is_outside_the_process_group_that_gets_Ctrl_C()
    {
        var result = await RunAsync("cat /proc/self/stat; exit 3", Cancel);

        Assert.Equal(3, result.ExitCode);
        Assert.NotEqual(GroupIn(File.ReadAllText("/proc/self/stat")), GroupIn(result.Output));

        static string GroupIn(string stat) => stat[stat.LastIndexOf(')')..].Split(' ')[3];
    }

    [Fact]
    public async Task A_child_that_prints_without_end_is_killed()
    {
        var result = await RunAsync("sh -c 'echo $$; exec yes'; true", Cancel);

        Assert.True(result.IsEndless);
        await EndsAsync(result);
    }

    /// <summary>Waits for the end of the process whose id is the first line of the output.</summary>
    private static Task EndsAsync(ProgramResult result)
    {
        var pid = int.Parse(result.Output.Split('\n', 2)[0], CultureInfo.InvariantCulture);
        return UntilAsync(() => ProcessStat.Read(pid) is not { IsAlive: true });
    }

    private static async Task UntilAsync(Func<bool> holds)
    {
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        for (var polls = 0; !holds(); polls++)
        {
            Assert.True(polls < 1500, "the condition never held");
            await poll.WaitForNextTickAsync(Cancel);
        }
    }

    private Task<ProgramResult> RunAsync(string script, CancellationToken stop) =>
        UserCommand.RunAsync(UserCommand.OnUnix(["sh", "-c", script]), _files.FullPath, stop);

    private Task ServerSurvivesAsync()
    {
        File.WriteAllText(In("go"), "");
        return UntilAsync(() => File.Exists(In("survived")));
    }

    private string In(string name) => Path.Combine(_files.FullPath, name);
}
