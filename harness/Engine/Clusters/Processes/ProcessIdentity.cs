using System.Diagnostics;
using System.Globalization;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// Tells a process from a later one with the same id, so that nothing is ever sent to a stranger: the id
/// together with the start time.
/// </summary>
internal static class ProcessIdentity
{
    /// <summary>A text that only this process has; null when no such process lives.</summary>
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

    /// <summary>True when the process with this id is still the one the token was taken of.</summary>
    public static bool IsAlive(int pid, string startToken) => StartToken(pid) == startToken;
}

/// <summary>
/// What Linux says of a process in /proc/PID/stat. Ticks are CPU time, with that of the children it has
/// waited for; it does not wait for any while it ignores SIGCHLD.
/// </summary>
internal sealed record ProcessStat(
    int Pid, char State, int Parent, long Ticks, long Threads, long Start, bool IgnoresChildren)
{
    private const int ChildSignal = 17;
    private const int ForkedWithoutExec = 0x40; // PF_FORKNOEXEC

    /// <summary>The children's part of the ticks.</summary>
    public long ChildTicks { get; init; }

    /// <summary>It has a handler for SIGTERM, be it only that of its runtime.</summary>
    public bool HandlesTerminate { get; init; }

    /// <summary>True if the process has not called exec since it was forked.</summary>
    public bool IsFork { get; init; }

    /// <summary>The first 15 characters of its program's name.</summary>
    public string Name { get; init; } = "";

    /// <summary>
    /// The first thread of a killed process can be a zombie while others still end; until the last one has,
    /// its files and ports are in use.
    /// </summary>
    public bool IsAlive => State is not ('Z' or 'X') || Threads > 1;

    public string StartToken => Start.ToString(CultureInfo.InvariantCulture);

    /// <summary>Null when there is no such process, or no Linux.</summary>
    public static ProcessStat? Read(int pid)
    {
        // From the third field on; the second, the name, may itself hold spaces and parentheses.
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

    /// <summary>A file of /proc/PID; empty when the process is gone or somebody else's.</summary>
    public static string Text(int pid, string file) =>
        TextOf(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/{file}"));

    /// <summary>Any file of the kernel's; empty where it cannot be read.</summary>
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
