using System.Diagnostics;
using System.Text;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Machine;

internal sealed record ProgramResult(int ExitCode, string Output, string Errors)
{
    /// <summary>True if the program was killed for exceeding the output limit.</summary>
    public bool IsEndless { get; init; }

    /// <summary>True if the program did not exit by itself, so that it has no exit code.</summary>
    public bool IsStopped { get; init; }

    /// <summary>The last non-empty line of output, for use in error messages.</summary>
    public string LastLine => (Output + "\n" + Errors)
        .Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        .LastOrDefault() ?? $"exit code {ExitCode}";
}

internal static class ProgramRun
{
    /// <summary>The maximum number of characters read from each of stdout and stderr.</summary>
    public const int MaxOutput = 16 << 20;

    public const string Endless = "the output exceeds 16 MiB";

    /// <summary>
    /// An environment variable that identifies a command's descendants, even after they are reparented.
    /// </summary>
    private const string Mark = "TESTBED_COMMAND";

    /// <summary>Runs a command and returns its output, or null if it fails.</summary>
    public static async Task<string?> TryRunAsync(IReadOnlyList<string> command, CancellationToken cancel)
    {
        try
        {
            var result = await RunAsync(command, null, null, cancel);
            return result.ExitCode == 0 ? result.Output + result.Errors : null;
        }
        catch (UsageException)
        {
            return null;
        }
    }

    /// <summary>
    /// Runs a command. Throws <see cref="UsageException"/> if it cannot be started. Kills it and its descendants on
    /// cancellation or if it exceeds the output limit.
    /// </summary>
    /// <param name="unset">The environment variables to remove, in the syntax of <see cref="Apply"/>.</param>
    /// <param name="start">An optional replacement for <see cref="Process.Start(ProcessStartInfo)"/>.</param>
    /// <param name="mayLeaveHelpers">True to return once the command has exited, even if a process that it started,
    /// such as a compile server, still holds its output open.</param>
    public static async Task<ProgramResult> RunAsync(
        IReadOnlyList<string> command, string? directory, IReadOnlyDictionary<string, string>? environment,
        CancellationToken cancel, IEnumerable<string>? unset = null, Func<ProcessStartInfo, Process?>? start = null,
        bool mayLeaveHelpers = false)
    {
        var info = new ProcessStartInfo(command[0], command.Skip(1)) { WorkingDirectory = directory };
        Apply((unset ?? []).ToDictionary(name => name, string? (_) => null), info.Environment);
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
        {
            info.Environment[name] = value;
        }

        var mark = info.Environment[Mark] = Guid.NewGuid().ToString("N");
        using var process = StartWithPipes(info, start ?? Process.Start);
        try
        {
            var stop = mayLeaveHelpers ? DrainedAsync(process, cancel) : null;
            var output = ReadAsync(process.StandardOutput, stop, cancel);
            var errors = ReadAsync(process.StandardError, stop, cancel);
            await foreach (var read in Task.WhenEach(output, errors).WithCancellation(cancel))
            {
                _ = await read;
            }

            await process.WaitForExitAsync(cancel);
            return new(process.ExitCode, await output, await errors);
        }
        catch (Exception e) when (e is OperationCanceledException or InvalidDataException)
        {
            process.Kill(entireProcessTree: true);
            ProcessTree.KillWithVariable($"{Mark}={mark}");
            cancel.ThrowIfCancellationRequested();
            return new(-1, "", e.Message) { IsEndless = true };
        }
    }

    /// <summary>
    /// Applies changes to an environment. A null value removes the variable; with <c>NAME*</c> it removes all variables
    /// with that prefix.
    /// </summary>
    public static void Apply(IReadOnlyDictionary<string, string?> changes, IDictionary<string, string?> to)
    {
        foreach (var (name, value) in changes.OrderBy(change => change.Value is not null))
        {
            // The child process does not inherit variables that are set to null.
            foreach (var meant in value is null && name is [.. var prefix, '*']
                ? to.Keys.Where(known => known.StartsWith(prefix, StringComparison.Ordinal)).ToList() : [name])
            {
                to[meant] = value;
            }
        }
    }

    /// <summary>Starts a program with an empty input. Throws <see cref="UsageException"/> if that fails.</summary>
    public static Process StartWithPipes(ProcessStartInfo info, Func<ProcessStartInfo, Process?> start)
    {
        info.RedirectStandardInput = true;
        info.RedirectStandardOutput = true;
        info.RedirectStandardError = true;

        // Git writes paths in UTF-8, also on Windows, where .NET would assume the console's code page.
        info.StandardOutputEncoding = Encoding.UTF8;
        info.StandardErrorEncoding = Encoding.UTF8;
        try
        {
            var process = start(info)!;
            process.StandardInput.Close();
            return process;
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            throw new UsageException($"{info.FileName} cannot be started: {e.Message.ReplaceLineEndings(" ")}");
        }
    }

    /// <summary>Reads until the stream ends or <paramref name="stop"/> completes.</summary>
    private static async Task<string> ReadAsync(StreamReader reader, Task? stop, CancellationToken cancel)
    {
        var (text, buffer) = (new StringBuilder(), new char[4096]);
        while (stop is not { IsCompleted: true })
        {
            var read = BlockingPipe.ReadAsync(reader, buffer, cancel);
            await Task.WhenAny(read, stop ?? read);
            var count = read.IsCompleted ? await read : 0;
            if (count == 0)
            {
                break;
            }

            if (text.Append(buffer, 0, count).Length > MaxOutput)
            {
                throw new InvalidDataException(Endless);
            }
        }

        return text.ToString();
    }

    /// <summary>Completes when a process has exited and there has been time to read its remaining output.</summary>
    private static async Task DrainedAsync(Process process, CancellationToken cancel)
    {
        await process.WaitForExitAsync(cancel);
        await Task.Delay(TimeSpan.FromSeconds(1), cancel);
    }
}
