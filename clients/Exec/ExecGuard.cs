using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Testbed.Clients.Exec;

/// <summary>
/// A watchdog that kills a client program if it outlives the harness. Most programs exit when their standard input
/// closes, but some do not. The watchdog is a shell that blocks on a pipe from the harness, and kills the program if
/// the pipe closes without a call to <c>Dispose</c>. Not available on Windows.
/// </summary>
internal sealed class ExecGuard : IDisposable
{
    // The script compares start times to detect a reused pid. The start time is field 22 of stat, or field 20 after the
    // name is removed. Without /proc, the comparison always succeeds.
    private const string Script = """
        exec >/dev/null 2>&1
        trap '' INT HUP TERM
        began() {
          stat=$(cat "/proc/$1/stat")
          set -- ${stat##*) }
          echo "${20}"
        }
        program=$1
        start=$(began "$program")
        read -r goodbye && exit
        sleep 1
        [ "$(began "$program")" = "$start" ] && kill -KILL "$program"
        """;

    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(1);

    private readonly Process _shell;

    private ExecGuard(Process shell) => _shell = shell;

    /// <summary>Starts a watchdog for a process id. Returns null if that is not possible.</summary>
    public static ExecGuard? Start(int program)
    {
        try
        {
            return OperatingSystem.IsWindows() || Process.Start(StartInfo(program)) is not { } shell
                ? null : new ExecGuard(shell);
        }
        catch (Win32Exception)
        {
            // The system cannot start another process. The program is already running, so continue without a watchdog.
            return null;
        }
    }

    /// <summary>
    /// Stops the watchdog without killing the program. Call this when the program has exited or is about to be stopped.
    /// </summary>
    public void Dispose()
    {
        try
        {
            _shell.StandardInput.Write('\n');
            _shell.StandardInput.Close();
        }
        catch (IOException)
        {
            // The shell was already killed.
        }

        _shell.WaitForExit(EndTimeout);
        _shell.Dispose();
    }

    /// <summary>Returns the start options of the shell, whose standard input is a pipe from this process.</summary>
    internal static ProcessStartInfo StartInfo(int program)
    {
        var info = OwnSession.StartInfo(
            ["/bin/sh", "-c", Script, "testbed-guard", program.ToString(CultureInfo.InvariantCulture)]);
        info.RedirectStandardInput = true;
        return info;
    }
}
