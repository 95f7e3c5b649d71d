using System.ComponentModel;
using System.Diagnostics;
using Testbed.Harness.Clusters.Processes;
using Testbed.Injectors;
using static System.FormattableString;

namespace Testbed.Harness.Clusters;

/// <summary>A command from a store description that injects or undoes a fault.</summary>
/// <param name="Words">The program and its arguments, which may hold secrets. If empty, nothing is run.</param>
/// <param name="Text">The command as it is shown, without secrets.</param>
internal sealed record DescribedCommand(
    IReadOnlyList<string> Words, string Text, string WorkingDirectory, TimeSpan Timeout)
{
    /// <summary>
    /// Runs the command through the shell wrapper used for nodes, so that Ctrl-C does not interrupt it and any server
    /// that it starts does not inherit the harness's pipes. Throws <see cref="NodeControlException"/>.
    /// </summary>
    public async Task RunAsync(string log, Func<string, string> redact, TimeProvider time)
    {
        if (Words.Count == 0)
        {
            return;
        }

        Directory.CreateDirectory(Path.GetDirectoryName(log)!);
        await File.AppendAllTextAsync(log, $"$ {Text}\n");
        var info = NodeProgram.StartInfo(Words, log, tied: false);
        info.WorkingDirectory = WorkingDirectory;
        try
        {
            using var process = Process.Start(info)!;
            await process.WaitForExitAsync().WaitAsync(Timeout, time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var failure = !process.HasExited ? Invariant($"did not finish within {Timeout.TotalSeconds} s")
                : process.ExitCode != 0 ? Invariant($"failed with exit code {process.ExitCode}") : null;
            if (failure is not null)
            {
                process.Kill(entireProcessTree: true);
                throw new NodeControlException(
                    redact($"{Text} {failure}; {Path.GetFileName(log)} ends with: {LogTail.LastLine(log)}"));
            }
        }
        catch (Win32Exception e)
        {
            throw new NodeControlException($"{Text} could not be started: {e.Message}");
        }
    }
}
