using Testbed.Harness.Clusters.Disks.Model;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// Tells the changes of names that came after a node's last sync from the earlier ones. Every file system can lose
/// the former. The latter are often saved by a sync of something else, though nothing promises it.
/// </summary>
internal sealed class SyncOrder(DurableNames names)
{
    // Files whose names were durable until after the last sync.
    private readonly HashSet<ulong> _changedLater = [];

    // The creation of a file is not watched, so this is compared with its time of birth.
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
                    // The rename hides an earlier change of the same name.
                    _changedLater.Clear();
                }

                break;
        }
    }

    /// <summary>False only where it is known that no sync came after the change of the file's name.</summary>
    public bool MayBeOvertaken(TrackedFile file)
    {
        var (seconds, nanos) = file.Attributes.Born;
        var born = DateTimeOffset.FromUnixTimeSeconds(seconds).AddTicks(nanos / TimeSpan.NanosecondsPerTick);
        return born <= _lastSync && !_changedLater.Contains(file.Inode);
    }
}
