using System.Diagnostics;

namespace Testbed.Clients.Exec;

/// <summary>
/// Starts a program outside the harness's process group. timeout(1) and the time limits of CI jobs signal the whole
/// group, but the harness still needs its programs while it shuts down, and would report their end as a crash.
/// </summary>
internal static class OwnSession
{
    private static readonly string? Program = Array.Find(["/usr/bin/setsid", "/bin/setsid"], File.Exists);

    /// <summary>Returns the start info of a command, which stays in the group if there is no setsid.</summary>
    public static ProcessStartInfo StartInfo(string[] command) =>
        Program is null ? new(command[0], command[1..]) : new(Program, command);
}
