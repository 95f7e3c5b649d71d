using System.Diagnostics;
using System.Globalization;

namespace Testbed.Harness.Machine.Processes;

/// <summary>
/// Identifies a process by its pid and start time, so that a signal never goes to an unrelated process that has reused
/// the pid.
/// </summary>
internal static class ProcessIdentity
{
    /// <summary>Returns a token based on the process's start time, or null if the process is not running.</summary>
    public static string? StartToken(int pid)
    {
        if (OperatingSystem.IsLinux())
        {
            return ProcessStat.Read(pid) is { IsAlive: true } stat ? stat.StartToken : null;
        }

        try
        {
            using var process = Process.GetProcessById(pid);
            return process.HasExited
                ? null
                : process.StartTime.ToUniversalTime().Ticks.ToString(CultureInfo.InvariantCulture);
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException
            or System.ComponentModel.Win32Exception)
        {
            return null;
        }
    }

    /// <summary>Returns true if the process is running and still matches the start token.</summary>
    public static bool IsAlive(int pid, string startToken) => StartToken(pid) == startToken;
}

/// <summary>
/// The fields of /proc/PID/stat. <c>Ticks</c> is the CPU time, including that of reaped children. A process that
/// ignores SIGCHLD does not accumulate its children's time.
/// </summary>
internal sealed record ProcessStat(
    int Pid, char State, int Parent, long Ticks, long Threads, long Start, bool IgnoresChildren)
{
    private const int ChildSignal = 17;
    private const int ForkedWithoutExec = 0x40; // PF_FORKNOEXEC

    /// <summary>The part of the CPU ticks that was used by reaped children.</summary>
    public long ChildTicks { get; init; }

    /// <summary>True if the process has a SIGTERM handler, including one installed by its runtime.</summary>
    public bool HandlesTerminate { get; init; }

    /// <summary>True if the process has not called exec since it was forked.</summary>
    public bool IsFork { get; init; }

    /// <summary>The first 15 characters of the program name.</summary>
    public string Name { get; init; } = "";

    /// <summary>
    /// True until all threads have exited. The main thread of a killed process can be a zombie while other threads
    /// still keep its files and ports open.
    /// </summary>
    public bool IsAlive => State is not ('Z' or 'X') || Threads > 1;

    public string StartToken => Start.ToString(CultureInfo.InvariantCulture);

    /// <summary>Reads a process's statistics. Returns null if it does not exist or the OS is not Linux.</summary>
    public static ProcessStat? Read(int pid)
    {
        // Split from the third field on, because the second (the name) may contain spaces and parentheses.
        var text = Text(pid, "stat");
        var fields = text[(text.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return fields.Length <= 31 ? null : new ProcessStat(
            pid, fields[0][0], (int)At(1), At(11) + At(12) + At(13) + At(14), At(17), At(19),
            (At(30) & (1 << (ChildSignal - 1))) != 0)
        {
            ChildTicks = At(13) + At(14),
            IsFork = (At(6) & ForkedWithoutExec) != 0,
            HandlesTerminate = (At(31) & (1 << (UnixSignal.Terminate - 1))) != 0,
            Name = text[(text.IndexOf('(', StringComparison.Ordinal) + 1)..text.LastIndexOf(')')],
        };

        long At(int place) => long.Parse(fields[place], CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// Reads a file in /proc/PID. Returns an empty string if the process has exited or access is denied.
    /// </summary>
    public static string Text(int pid, string file) =>
        TextOf(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/{file}"));

    /// <summary>Reads a kernel pseudo-file. Returns an empty string if it cannot be read.</summary>
    public static string TextOf(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
