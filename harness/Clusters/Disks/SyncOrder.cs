using Testbed.Harness.Clusters.DiskModel;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// Distinguishes directory changes made after a node's last sync from earlier ones. Any file system can lose the later
/// changes. Earlier ones are often persisted by a sync of another file, although that is not guaranteed.
/// </summary>
internal sealed class SyncOrder(DurableNames names)
{
    // Files whose directory entries were durable until they were renamed, replaced or deleted after the last sync.
    private readonly HashSet<ulong> _changedLater = [];

    // File creation is not intercepted, so this time is compared with each file's birth time.
    private DateTimeOffset? _lastSync;

    public void Note(DiskAction action, TrackedFile file)
    {
        switch (action)
        {
            case DiskAction.Sync or DiskAction.WriteThrough:
                _lastSync = TimeProvider.System.GetUtcNow();
                _changedLater.Clear();
                break;
            case DiskAction.Rename or DiskAction.Replacement or DiskAction.Removal:
                if (names.HasDurableNames(file.Inode))
                {
                    _changedLater.Add(file.Inode);
                }
                else if (action == DiskAction.Replacement)
                {
                    // This rename overwrites an entry that was not yet durable, so the order of the changes is unknown.
                    _changedLater.Clear();
                }

                break;
        }
    }

    /// <summary>
    /// Returns true if the node may have issued a sync after it created, renamed or deleted the file.
    /// </summary>
    public bool MayBeOvertaken(TrackedFile file)
    {
        var (seconds, nanos) = file.Attributes.Born;
        var born = DateTimeOffset.FromUnixTimeSeconds(seconds).AddTicks(nanos / TimeSpan.NanosecondsPerTick);
        return born <= _lastSync && !_changedLater.Contains(file.Inode);
    }
}
