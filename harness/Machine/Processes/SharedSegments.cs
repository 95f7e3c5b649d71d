using System.Globalization;

namespace Testbed.Harness.Machine.Processes;

/// <summary>
/// Tracks the System V shared memory segments that a cluster creates on Linux. Segments outlive a killed process, and
/// their number is limited. Once they are exhausted, PostgreSQL cannot start on the machine.
/// </summary>
internal sealed class SharedSegments
{
    // Segments to ignore: those that existed before the cluster started, and those whose creator has exited. A node
    // could reuse that creator's pid and be mistaken for the owner.
    private readonly HashSet<int> _foreign = [.. Read().Select(segment => segment.Id)];
    private readonly SortedSet<int> _own = [];

    /// <summary>
    /// Records the segments created by these processes, and returns all of the cluster's existing segments.
    /// </summary>
    public IReadOnlyList<int> Update(IEnumerable<int> livingPids)
    {
        var segments = Read();
        var pids = livingPids.ToHashSet();
        _own.IntersectWith(segments.Select(segment => segment.Id));
        foreach (var (id, creator) in segments.Where(segment => !_foreign.Contains(segment.Id)))
        {
            if (pids.Contains(creator))
            {
                _own.Add(id);
            }
            else if (ProcessStat.Read(creator) is null)
            {
                _foreign.Add(id);
            }
        }

        return [.. _own];
    }

    private static List<(int Id, int Creator)> Read() =>
    [
        // The columns are key, shmid, perms, size, cpid, ...
        .. from line in ProcessStat.TextOf("/proc/sysvipc/shm").Split('\n').Skip(1)
           let words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
           where words.Length > 4
           select (Number(words[1]), Number(words[4])),
    ];

    private static int Number(string word) => int.Parse(word, CultureInfo.InvariantCulture);
}
