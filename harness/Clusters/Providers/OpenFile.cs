using System.Globalization;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Processes;
using static System.FormattableString;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>A process's open descriptor for a file in a node's data directory.</summary>
/// <param name="Path">The path relative to the data directory.</param>
internal readonly record struct OpenFile(int Pid, int Descriptor, string Path, FileStat Stat)
{
    /// <summary>
    /// The <c>open</c> flags, or 0 if the descriptor is closed. Throws <see cref="IOException"/> on failure.
    /// </summary>
    public int Flags => Convert.ToInt32(
        ProcessStat.Text(Pid, Invariant($"fdinfo/{Descriptor}")).Split('\n')
            .FirstOrDefault(line => line.StartsWith("flags:", StringComparison.Ordinal))?.Split('\t')[^1] ?? "0",
        8);

    /// <summary>Lists a process's thread ids or descriptors. Returns nothing if the process has exited.</summary>
    public static IEnumerable<int> Numbered(int pid, string directory) =>
        Linux.Entries(Invariant($"/proc/{pid}/{directory}"))
            .Select(path => int.Parse(System.IO.Path.GetFileName(path), CultureInfo.InvariantCulture));

    /// <summary>
    /// Lists the data files that a process has open. Throws <see cref="IOException"/> or
    /// <see cref="UnauthorizedAccessException"/> on failure.
    /// </summary>
    public static List<OpenFile> Of(int pid, WatchedLife life) =>
    [
        .. from descriptor in Numbered(pid, "fd")
        let link = Invariant($"/proc/{pid}/fd/{descriptor}")
        let path = life.Relative(new FileInfo(link).LinkTarget ?? Unreadable(link))
        let stat = path is null ? null : Linux.Stat(link, followsLink: true)
        where stat is { Kind: FileKind.Regular }
        select new OpenFile(pid, descriptor, path, stat.Value),
    ];

    /// <summary>
    /// Lists the data files that processes outside the node's tree have open for writing. Skips processes that cannot
    /// be inspected.
    /// </summary>
    public static List<OpenFile> WrittenByOthers(IEnumerable<int> pids, ProcessTree tree, WatchedLife life)
    {
        List<OpenFile> found = [];
        foreach (var pid in pids.Except(tree.Look().Select(process => process.Pid)))
        {
            try
            {
                // Compare file identities, because other nodes' containers use the same paths.
                found.AddRange(Of(pid, life).Where(file => (file.Flags & Linux.AnyWrite) != 0
                    && Linux.Stat(System.IO.Path.Combine(life.Directory, file.Path))?.Identity == file.Stat.Identity));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The process belongs to another user, so it is not a sidecar.
            }
        }

        return found;
    }

    private static string Unreadable(string link) => Linux.Stat(link) is null ? ""
        : throw new IOException("cannot inspect the process's open files; the harness needs CAP_SYS_PTRACE");
}
