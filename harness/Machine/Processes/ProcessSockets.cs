namespace Testbed.Harness.Machine.Processes;

internal static class ProcessSockets
{
    /// <summary>
    /// Returns the sockets of each group of processes. They must be in this process's network namespace.
    /// </summary>
    public static IReadOnlyList<OpenSocket>[] Of(IEnumerable<IEnumerable<int>> groups)
    {
        var all = OpenSocket.Tables.SelectMany(table => OpenSocket.In(ProcessStat.Text(Environment.ProcessId, table)))
            .ToLookup(socket => socket.Inode);
        return [.. groups.Select(pids => pids.SelectMany(FilesOf).Distinct().SelectMany(file => all[file]).ToList())];
    }

    private static List<string> FilesOf(int pid)
    {
        try
        {
            return [.. new DirectoryInfo($"/proc/{pid}/fd").EnumerateFiles().Select(file => file.LinkTarget ?? "")];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has exited.
            return [];
        }
    }
}
