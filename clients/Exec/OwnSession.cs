using System.Diagnostics;

namespace Testbed.Clients.Exec;

/// <summary>Starts programs outside the harness's process group, so that a signal to the group misses them.</summary>
internal static class OwnSession
{
    private static readonly string? Program = Array.Find(["/usr/bin/setsid", "/bin/setsid"], File.Exists);
    private static readonly bool IsUnderTimeout = GroupLeaderName() == "timeout";

    /// <summary>Returns the start info of a command, which stays in the group if there is no setsid.</summary>
    public static ProcessStartInfo StartInfo(string[] command) =>
        Program is null ? new(command[0], command[1..]) : new(Program, command);

    /// <summary>
    /// Returns the start info of a node or a client. timeout(1) signals the whole group, but the harness needs these
    /// programs while it shuts down. Otherwise they stay in its session, because a new one loses the terminal, and
    /// Linux may divide CPU time between sessions instead of threads, which would change the measurement.
    /// </summary>
    public static ProcessStartInfo StartInfoOfMeasured(string[] command) =>
        IsUnderTimeout ? StartInfo(command) : new(command[0], command[1..]);

    private static string? GroupLeaderName()
    {
        try
        {
            // The program's name in parentheses is followed by the state, the parent and the group.
            var stat = File.ReadAllText("/proc/self/stat");
            var group = stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[2];
            return File.ReadAllText($"/proc/{group}/comm").Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
