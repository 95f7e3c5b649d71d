using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Testbed.Clients.Exec;

/// <summary>
/// Manages the process of a client program: its standard streams, its exit and its last error message.
/// </summary>
internal sealed class ExecProgram : IDisposable
{
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(1);

    // Ctrl-C goes to the whole foreground process group, but the program is still needed while the run shuts down. An
    // ignored signal stays ignored across exec.
    private const string Script = "trap '' INT HUP; exec \"$@\"";

    private readonly Process _process;
    private readonly LastWords _words = new();
    private readonly Thread _listener;
    private readonly ExecGuard? _guard;

    private ExecProgram(Process process, string name, FileStream? log)
    {
        _process = process;
        _guard = ExecGuard.Start(process.Id);
        Name = name;
        _listener = new Thread(() => Listen(log)) { IsBackground = true, Name = "testbed exec errors" };
        _listener.Start();
    }

    /// <summary>The name used in messages: the executable and its first argument.</summary>
    public string Name { get; }

    public Stream Input => _process.StandardInput.BaseStream;

    public Stream Output => _process.StandardOutput.BaseStream;

    /// <summary>The program's last error message, prefixed with a colon. Empty if it wrote none.</summary>
    public string Words => _words.Line is { Length: > 0 } line ? ": " + line : "";

    public static ExecProgram Start(ExternalClientOptions options, string? logFile)
    {
        var program = Find(options.Program);
        var info = OperatingSystem.IsWindows()
            ? new ProcessStartInfo(program, options.Arguments) { CreateNoWindow = true }
            : OwnSession.StartInfoOfMeasured(["/bin/sh", "-c", Script, "testbed-client", program, .. options.Arguments]);
        info.RedirectStandardInput = true;
        info.RedirectStandardOutput = true;
        info.RedirectStandardError = true;
        info.Environment[ExternalClientOptions.ProgramVariable] = "1";

        var log = logFile is null ? null : Open(logFile);
        var name = LastWords.Plain(
            string.Join(' ', options.Arguments.Take(1).Prepend(Path.GetFileName(program))));
        try
        {
            return new ExecProgram(Process.Start(info)!, name, log);
        }
        catch (Win32Exception e)
        {
            log?.Dispose();
            throw new ExternalClientException($"the client program {program} could not be started: {e.Message}");
        }
    }

    /// <summary>
    /// Waits for the program to exit after its output has closed, and kills it if it does not. Returns a phrase that
    /// describes how it ended.
    /// </summary>
    public string End()
    {
        var ended = _process.WaitForExit(EndTimeout);
        Kill();
        _process.WaitForExit();
        _listener.Join(EndTimeout);
        return (ended
            ? string.Create(CultureInfo.InvariantCulture, $"ended with exit code {_process.ExitCode}")
            : "closed its standard output") + Words;
    }

    public void Kill()
    {
        try
        {
            _process.Kill(entireProcessTree: true);
        }
        catch (Exception gone) when (gone is InvalidOperationException or Win32Exception)
        {
            // The process has already exited.
        }
    }

    /// <summary>Asks the program to exit by closing its input, and kills it after a timeout.</summary>
    public void Stop()
    {
        try
        {
            _process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The program has already closed its end of the pipe.
        }

        _process.WaitForExit(EndTimeout);
        Kill();
        _process.WaitForExit();
        _guard?.Dispose();
    }

    public void Dispose()
    {
        _listener.Join(EndTimeout);
        _process.Dispose();
    }

    private static string Find(string? program)
    {
        if (string.IsNullOrEmpty(program))
        {
            throw new ExternalClientException("a client of kind 'exec' requires a program");
        }

        if (program.Contains('/') || program.Contains(Path.DirectorySeparatorChar))
        {
            return File.Exists(program) ? Path.GetFullPath(program)
                : throw new ExternalClientException($"the client program {program} does not exist");
        }

        string[] names = OperatingSystem.IsWindows() ? [program, program + ".exe"] : [program];
        return (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Where(Path.IsPathRooted)
            .SelectMany(directory => names.Select(name => Path.Combine(directory, name)))
            .FirstOrDefault(File.Exists)
            ?? throw new ExternalClientException(
                $"the client program {program} is not on the PATH; install it or specify its full path");
    }

    private static FileStream Open(string logFile)
    {
        try
        {
            return new FileStream(logFile, FileMode.Append, FileAccess.Write, FileShare.ReadWrite);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ExternalClientException($"cannot write the client program's log: {e.Message}");
        }
    }

    private void Listen(FileStream? log)
    {
        using var owned = log;
        try
        {
            _words.Follow(_process.StandardError.BaseStream, log);
        }
        catch (Exception broken) when (broken is IOException or ObjectDisposedException)
        {
            // The program was stopped, and the rest of its output is lost.
        }
    }
}
