using Testbed.Faults;
using Testbed.Harness.Clusters.Disks.Model;

namespace Testbed.Harness.Clusters.Disks;

internal enum DiskAction
{
    Write,

    /// <summary>A write that is durable when it returns, by <c>O_DSYNC</c> or <c>RWF_DSYNC</c>.</summary>
    WriteThrough,

    /// <summary>The file gets the length at which the range begins.</summary>
    Resize,

    /// <summary>The file is mapped, shared and writable.</summary>
    Map,
    Sync,

    /// <summary><c>syncfs</c> of the file's file system; without a file, <c>sync</c>.</summary>
    SyncAll,
    Rename,

    /// <summary>A directory is renamed from outside into the data directory.</summary>
    MoveIn,

    /// <summary>A rename gives the file's name to another.</summary>
    Replacement,
    Removal,
}

/// <summary>What a thread of a node is about to do to a file. The thread waits until its call is answered.</summary>
/// <param name="Path">Within the data directory; null for a file outside.</param>
/// <param name="Link">A path by which the harness reaches the file while the thread waits.</param>
internal sealed record DiskEvent(int Node, int Thread, DiskAction Action, string? Path, string Link, FileStat? File)
{
    /// <summary>The file's path as the node sees it.</summary>
    public string? FullPath { get; init; }

    public ByteRange Range { get; init; } = ByteRange.Onward(0);

    /// <summary>A write goes to the file's end or the descriptor's position, which other threads can move.</summary>
    public bool MayShift { get; init; }

    /// <summary>A sync leaves out the metadata that are not needed to read the data, as fdatasync does.</summary>
    public bool IsDataOnly { get; init; }

    /// <summary>A rename swaps two files, so that neither name is ever free.</summary>
    public bool IsExchange { get; init; }

    /// <summary>Null where no fault can wait for it. The data directory itself is called <c>.</c>.</summary>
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
