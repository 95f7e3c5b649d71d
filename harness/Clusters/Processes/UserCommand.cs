using System.Diagnostics;
using System.Text;
using Testbed.Clients.Exec;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// Runs a user's command that may start one of the user's servers. Such a server must survive the command's timeout,
/// Ctrl-C and the end of the harness.
/// </summary>
internal static class UserCommand
{
    private const string Bash = "/bin/bash";

    // A server inherits the command's output, and would die of SIGPIPE if that were our pipe. A file would keep its
    // passwords. So one cat passes the output on while we listen, and another discards it for as long as any comes.
    private const string Relay = """
        trap '' HUP; pipe=$1; shift
        mkfifo -m 600 "$pipe" 2>&1 || exit
        (trap '' INT; { cd /; cat; exec cat >/dev/null; } <"$pipe" 2>/dev/null &)
        exec >"$pipe" 2>&1
        rm "$pipe"
        exec "$@"
        """;

    // Ctrl-C goes to our process group, and servers handle it even if they inherit it as ignored. So the command is a
    // background job. Unlike a new session, a job keeps sudo's login, and gets the terminal if it stops to ask for a
    // password. Before that, stty waits until the terminal is ours to give.
    private const string Job = """
        exec 2>/dev/null
        set -m; "$@" &
        trap '' INT TERM HUP
        wait $!; code=$?
        kill -0 $! || exit $code
        set +m; stty "$(stty -g </dev/tty)" </dev/tty
        { set -m; fg; } >/dev/null 2>/dev/tty
        """;

    /// <summary>The login shells of accounts that may not log in. Many real shells are not in /etc/shells.</summary>
    private static readonly string?[] NoShells = ["false", "true", "nologin", "sync", "git-shell", "rssh", "scponly"];

    /// <summary>The time to read the rest of a command's output, if a server keeps that open.</summary>
    private static readonly TimeSpan DrainTime = TimeSpan.FromMilliseconds(500);

    /// <summary>Runs a command line in the user's shell. See <see cref="RunAsync"/>.</summary>
    public static Task<ProgramResult> InShellAsync(
        string command, string directory, IReadOnlyDictionary<string, string>? variables, CancellationToken stop)
    {
        // cmd.exe does not understand the way in which .NET quotes a list of arguments.
        var info = OperatingSystem.IsWindows()
            ? new ProcessStartInfo("cmd.exe", $"/d /s /c \"{command}\"") { CreateNoWindow = true }
            : OnUnix([ShellFor(Environment.GetEnvironmentVariable("SHELL")), "-c", command]);
        foreach (var (name, value) in variables?.AsEnumerable() ?? [])
        {
            info.Environment[name] = value;
        }

        return RunAsync(info, directory, stop);
    }

    /// <summary>Returns the account's login shell if that runs commands, and otherwise the system's shell.</summary>
    public static string ShellFor(string? login)
    {
        var isProgram = File.Exists(login)
            && (OperatingSystem.IsWindows() || File.GetUnixFileMode(login).HasFlag(UnixFileMode.UserExecute));
        return isProgram && !NoShells.Contains(Path.GetFileName(login)) ? login! : "/bin/sh";
    }

    /// <summary>Returns the start info of a shell whose only child is the command.</summary>
    public static ProcessStartInfo OnUnix(IReadOnlyList<string> command)
    {
        var pipe = Path.Combine(Path.GetTempPath(), $"testbed-output-{Guid.NewGuid():N}");
        string[] relayed = ["-c", Relay, "sh", pipe, .. command];
        return File.Exists(Bash) ? new ProcessStartInfo(Bash, ["-c", Job, "sh", Bash, .. relayed])
            : OwnSession.StartInfo(["/bin/sh", "-c", "\"$@\"; exit $?", "sh", "/bin/sh", .. relayed]);
    }

    /// <summary>
    /// Runs a command until it exits, is stopped or exceeds the output limit, and returns its output in each case.
    /// Throws <see cref="UsageException"/> if it cannot be started.
    /// </summary>
    public static async Task<ProgramResult> RunAsync(ProcessStartInfo info, string directory, CancellationToken stop)
    {
        info.WorkingDirectory = directory;
        using var process = ProgramRun.StartWithPipes(info, Process.Start);
        using var outputPipe = process.StandardOutput;
        using var errorPipe = process.StandardError;
        using var running = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var listening = new CancellationTokenSource();
        var output = ReadAsync(outputPipe, running, listening.Token);
        var errors = ReadAsync(errorPipe, running, listening.Token);
        await process.WaitForExitAsync(running.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isStopped = !process.HasExited;
        var isEndless = isStopped && !stop.IsCancellationRequested;
        if (isStopped)
        {
            await ForegroundProcesses.KillAsync(process);
        }

        listening.CancelAfter(DrainTime);
        return new ProgramResult(isStopped ? -1 : process.ExitCode, await output, await errors)
        {
            IsStopped = isStopped, IsEndless = isEndless,
        };
    }

    private static async Task<string> ReadAsync(
        StreamReader pipe, CancellationTokenSource running, CancellationToken cancel)
    {
        var text = new StringBuilder();
        var buffer = new char[4096];
        try
        {
            while (await BlockingPipe.ReadAsync(pipe, buffer, cancel).WaitAsync(cancel) is > 0 and var count)
            {
                text.Append(buffer, 0, count);
                if (text.Length > ProgramRun.MaxOutput)
                {
                    // Redaction would not recognize the first half of a password, so only whole lines stay.
                    await running.CancelAsync();
                    var all = text.ToString();
                    return all[..(all.LastIndexOf('\n') + 1)];
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The command has ended, and any further output is that of a server.
        }

        return text.ToString();
    }
}
