using Testbed.Faults;
using Testbed.Harness.Clusters.DiskModel;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

internal enum DiskAction
{
    Write,

    /// <summary>A write that is durable on return, because of <c>O_DSYNC</c> or <c>RWF_DSYNC</c>.</summary>
    WriteThrough,

    /// <summary>The file is resized. The new length is the start of the event's range.</summary>
    Resize,

    /// <summary>A shared, writable memory mapping of the file is created.</summary>
    Map,
    Sync,

    /// <summary>A <c>syncfs</c> call on the file's file system, or <c>sync</c> if the event has no file.</summary>
    SyncAll,
    Rename,

    /// <summary>A directory is renamed from outside into the data directory.</summary>
    MoveIn,

    /// <summary>Another file is renamed over this file.</summary>
    Replacement,
    Removal,
}

/// <summary>A file operation that a node is about to perform. Its thread blocks until the harness responds.</summary>
/// <param name="Path">The path relative to the data directory, or null for a file outside it.</param>
/// <param name="Link">A path through which the harness can open the file while the thread is blocked.</param>
internal sealed record DiskEvent(int Node, int Thread, DiskAction Action, string? Path, string Link, FileStat? File)
{
    /// <summary>The file's path as the node sees it.</summary>
    public string? FullPath { get; init; }

    public ByteRange Range { get; init; } = ByteRange.Onward(0);

    /// <summary>
    /// True if the write goes to the end of the file or the current position, which other threads can change.
    /// </summary>
    public bool MayShift { get; init; }

    /// <summary>True if the sync skips metadata that is not needed to read the data, as fdatasync does.</summary>
    public bool IsDataOnly { get; init; }

    /// <summary>True if the rename atomically swaps two files.</summary>
    public bool IsExchange { get; init; }

    /// <summary>
    /// Converts this operation to a fault trigger event, or returns null if it cannot trigger a fault. The data
    /// directory itself has the path <c>.</c>.
    /// </summary>
    public ClusterEvent? AsEvent()
    {
        EventKind? kind = Action switch
        {
            DiskAction.Sync => EventKind.Sync,
            DiskAction.Rename => EventKind.Rename,
            DiskAction.Removal => EventKind.Removal,
            _ => null,
        };
        if (kind is null || Path is null)
        {
            return null;
        }

        return new ClusterEvent(kind.Value, Node, Path.Length == 0 ? "." : Path);
    }
}
