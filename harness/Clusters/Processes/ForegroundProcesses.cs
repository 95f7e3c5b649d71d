using System.Diagnostics;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>Ends a <see cref="UserCommand"/>, and spares the processes that may be a user's servers.</summary>
internal static class ForegroundProcesses
{
    /// <summary>The state of a listening socket in /proc/net/tcp.</summary>
    private const string Listening = "0A";

    /// <summary>Only Linux shows which descendants are servers. Elsewhere, all descendants are spared.</summary>
    /// <param name="shell">On Unix this process is left to exit by itself, so that it returns the terminal.</param>
    public static async Task KillAsync(Process shell)
    {
        if (OperatingSystem.IsWindows())
        {
            shell.Kill();
            return;
        }

        var doomed = OperatingSystem.IsLinux() ? Below(shell.Id)
            : (await ProcessTree.DescendantsByPsAsync(shell.Id, CancellationToken.None)).Take(1);
        foreach (var pid in doomed)
        {
            _ = UnixSignal.TrySend(pid, UnixSignal.Kill, out _);
        }
    }

    /// <summary>Lists parents first, so that a script cannot go on to its next line.</summary>
    private static IEnumerable<int> Below(int root)
    {
        var children = ProcessTree.AllPids().Select(ProcessStat.Read).OfType<ProcessStat>()
            .ToLookup(stat => stat.Parent, stat => stat.Pid);
        List<int> found = [root];
        for (var next = 0; next < found.Count; next++)
        {
            found.AddRange(children[found[next]].Where(pid => !MayBeServer(pid)));
        }

        return found.Skip(1);
    }

    /// <summary>Returns true if a process runs in the background or listens on a port.</summary>
    private static bool MayBeServer(int pid)
    {
        try
        {
            // A shell gives /dev/null to a background command as its input. The others inherit our pipe.
            var files = new DirectoryInfo(FormattableString.Invariant($"/proc/{pid}/fd")).GetFileSystemInfos();
            return files.Any(file => file is { Name: "0", LinkTarget: "/dev/null" })
                || files.Select(file => file.LinkTarget).Intersect(ListeningSockets(pid)).Any();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has exited, or has become another user's, as servers do.
            return true;
        }
    }

    private static IEnumerable<string> ListeningSockets(int pid) =>
        (ProcessStat.Text(pid, "net/tcp") + ProcessStat.Text(pid, "net/tcp6")).Split('\n')
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(columns => columns.Length > 9 && columns[3] == Listening)
            .Select(columns => $"socket:[{columns[9]}]");
}
