using Testbed.Harness.Clusters.Disks.Model;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// Distinguishes directory changes made after a node's last sync from earlier ones. Any file system can lose the later
/// changes. Earlier ones are often persisted by a sync of another file, although that is not guaranteed.
/// </summary>
internal sealed class SyncOrder(DurableNames names)
{
    // Files whose durable names were changed only after the last sync.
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
                    // The rename hides an earlier change of the same name.
                    _changedLater.Clear();
                }

                break;
        }
    }

    /// <summary>Returns true unless it is certain that no sync followed the change to the file's name.</summary>
    public bool MayBeOvertaken(TrackedFile file)
    {
        var (seconds, nanos) = file.Attributes.Born;
        var born = DateTimeOffset.FromUnixTimeSeconds(seconds).AddTicks(nanos / TimeSpan.NanosecondsPerTick);
        return born <= _lastSync && !_changedLater.Contains(file.Inode);
    }
}
