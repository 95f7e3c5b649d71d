using System.Diagnostics;
using System.Globalization;
using Testbed.Clients.Exec;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// A small shell process that cleans up if the harness crashes. A running node exits when its standard input closes,
/// but a paused node cannot. When the reaper's own input closes, it kills the registered processes (unless their pids
/// were reused) and all processes with the cluster's <see cref="ProcessMark"/>. It then removes their shared memory and
/// temporary data. Not needed on Windows, where nodes cannot be paused.
/// </summary>
internal sealed class Reaper : IDisposable
{
    // Only the last input line is used, in the form "pid:start ... shm:id ...". The start time is field 22 of
    // /proc/PID/stat, or field 20 after the pid and name are stripped.
    private const string Script = """
        exec >/dev/null 2>&1
        trap '' INT HUP TERM
        nodes=''
        data=$1; own=$2; marks=$3
        while IFS= read -r line; do nodes=$line; done
        for entry in $nodes; do
          pid=${entry%%:*}; start=${entry#*:}
          if [ "$pid" = shm ]; then ipcrm -m "$start"; continue; fi
          if [ "$start" != - ]; then
            stat=$(cat "/proc/$pid/stat") || continue
            set -- ${stat##*) }
            [ "${20}" = "$start" ] || continue
          fi
          kill -KILL "$pid"
          kill -CONT "$pid"
        done
        for round in 1 2 3 4 5; do
          [ -n "$marks" ] || break
          files=$(grep -ls "^Max file locks  *$marks[0-9]\{4\} " /proc/[0-9]*/limits)
          [ -n "$files" ] || break
          for file in $files; do pid=${file#/proc/}; kill -KILL "${pid%/limits}"; done
        done
        [ -f "$own/.testbed-data" ] && rm -rf -- "$own"
        [ -f "$data/.testbed-data" ] || exit 0
        rm -rf -- "$data"/n[0-9] "$data"/n[0-9][0-9] "$data"/n[0-9].copies "$data"/n[0-9][0-9].copies
        rm -f -- "$data/.testbed-data"
        rmdir -- "$data"
        """;

    private readonly Process _shell;
    private readonly Lock _lock = new();
    private string _told = "";
    private bool _disposed;

    private Reaper(Process shell) => _shell = shell;

    /// <summary>
    /// Starts a reaper, or returns null on Windows. The reaper deletes all of <c>ownDirectory</c>, but only the nodes'
    /// files in <c>dataDirectory</c>, which may contain other files.
    /// </summary>
    public static Reaper? Start(string dataDirectory, string marks = "", string ownDirectory = "")
    {
        if (OperatingSystem.IsWindows())
        {
            return null;
        }

        // The reaper must survive a kill of the harness's whole process group.
        var info = OwnSession.StartInfo(
            ["/bin/sh", "-c", Script, "testbed-reaper", dataDirectory, ownDirectory, marks]);
        info.RedirectStandardInput = true;
        return new Reaper(Process.Start(info)!);
    }

    /// <summary>Sends the reaper the list of live processes, which replaces the previous list.</summary>
    /// <param name="segments">See <see cref="SharedSegments"/>.</param>
    public void Watch(IEnumerable<(int Pid, string? StartToken)> nodes, IEnumerable<int>? segments = null)
    {
        var line = string.Join(' ', nodes.Select(n => string.Create(
            CultureInfo.InvariantCulture,
            $"{n.Pid}:{(OperatingSystem.IsLinux() ? n.StartToken ?? "0" : "-")}")));
        line += string.Concat((segments ?? []).Select(id => FormattableString.Invariant($" shm:{id}")));
        lock (_lock)
        {
            if (_disposed || line == _told)
            {
                return;
            }

            try
            {
                _told = line;
                _shell.StandardInput.Write(line + "\n");
                _shell.StandardInput.Flush();
            }
            catch (IOException)
            {
                // The reaper was killed. Nodes still exit when their input closes, so only a paused node could leak.
            }
        }
    }

    /// <summary>
    /// Stops the reaper. Call this after the nodes have exited and <see cref="Watch"/> has been updated.
    /// </summary>
    public void Dispose()
    {
        lock (_lock)
        {
            if (_disposed)
            {
                return;
            }

            _disposed = true;
            try
            {
                _shell.StandardInput.Dispose();
            }
            catch (IOException)
            {
                // The reaper has already exited.
            }
        }

        _shell.WaitForExit(2_000);
        _shell.Dispose();
    }
}
