using Testbed.Clients.Connections;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;
using Testbed.Injectors;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Attached.Faults;

/// <summary>A command from a store description that injects or undoes a fault.</summary>
/// <param name="Words">The program and its arguments, which may hold secrets. If empty, nothing is run.</param>
/// <param name="Text">The command as its log shows it.</param>
internal sealed record DescribedCommand(
    IReadOnlyList<string> Words, string Text, string WorkingDirectory, TimeSpan Timeout)
{
    /// <summary>The command's name in errors. Results keep those, so they quote neither it nor its output.</summary>
    public string Name { get; init; } = "the command";

    /// <summary>Gets the last line that a failed command printed, for the terminal only.</summary>
    public Action<string> Tell { get; init; } = _ => { };

    /// <summary>Runs the command to its end, even after Ctrl-C. Throws <see cref="NodeControlException"/>.</summary>
    public async Task RunAsync(string log, Func<string, string> redact, TimeProvider time)
    {
        if (Words.Count == 0)
        {
            return;
        }

        Directory.CreateDirectory(Path.GetDirectoryName(log)!);
        await File.AppendAllTextAsync(log, $"$ {Text}\n");

        // Windows has no relay for a server's output, so that goes straight to the log.
        var info = OperatingSystem.IsWindows()
            ? NodeProgram.StartInfo(Words, log, tied: false) : UserCommand.OnUnix(Words);
        using var limit = new TimeLimit(Timeout, time, CancellationToken.None);
        try
        {
            var result = await UserCommand.RunAsync(info, WorkingDirectory, limit.Token);
            new DiskGuard().Try(() => File.AppendAllText(log, redact(result.Output)));
            if (FailureOf(result) is { } failure)
            {
                Tell(redact(LogTail.LastLine(log)));
                throw new NodeControlException($"{Name} {failure}");
            }
        }
        catch (UsageException e)
        {
            throw new NodeControlException($"{Name} could not be started: {e.Message}");
        }
    }

    private string? FailureOf(ProgramResult result) => result switch
    {
        { IsEndless: true } => $"was stopped, because {ProgramRun.Endless}",
        { IsStopped: true } => Invariant($"did not finish within {Timeout.TotalSeconds} s"),
        { ExitCode: 0 } => null,
        _ => Invariant($"failed with exit code {result.ExitCode}"),
    };
}
