using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Testbed.Clients.Exec;

/// <summary>
/// Ends a client program that outlives this one. Most end with their input; for one that does not, a shell
/// waits for the end of its own, which comes however we end, unless we said goodbye. Windows has none.
/// </summary>
internal sealed class ExecGuard : IDisposable
{
    // Field 22 of stat is the start time; 20th after the name was cut off. By then the number may be that of
    // another process. Where there is no /proc, all are the same.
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

    /// <summary>Guards a program; null where that cannot be.</summary>
    public static ExecGuard? Start(int program)
    {
        try
        {
            return OperatingSystem.IsWindows() || Process.Start(StartInfo(program)) is not { } shell
                ? null : new ExecGuard(shell);
        }
        catch (Win32Exception)
        {
            // The machine has no room for one more process; the program itself has started.
            return null;
        }
    }

    /// <summary>Says goodbye: the program has ended, or will be ended by us.</summary>
    public void Dispose()
    {
        try
        {
            _shell.StandardInput.Write('\n');
            _shell.StandardInput.Close();
        }
        catch (IOException)
        {
            // Somebody ended it.
        }

        _shell.WaitForExit(EndTimeout);
        _shell.Dispose();
    }

    /// <summary>How the shell starts; its input is ours to end.</summary>
    internal static ProcessStartInfo StartInfo(int program)
    {
        var info = new ProcessStartInfo("/bin/sh") { UseShellExecute = false, RedirectStandardInput = true };
        string[] words =
            ["-c", Script, "testbed-guard", program.ToString(CultureInfo.InvariantCulture)];
        foreach (var word in words)
        {
            info.ArgumentList.Add(word);
        }

        return info;
    }
}
