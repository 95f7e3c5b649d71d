using Microsoft.Win32.SafeHandles;
using Testbed.Harness.Clusters.DiskModel;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// A file, directory or symbolic link in a node's data directory. The harness keeps it open, so that it can be restored
/// after deletion and its inode number is not reused.
/// </summary>
internal sealed class TrackedFile(SafeFileHandle handle, FileStat stat) : IDisposable
{
    public SafeFileHandle Handle => handle;

    public ulong Inode => Attributes.Inode;

    public FileKind Kind => Attributes.Kind;

    /// <summary>The model of the durable contents, or null if this is not a regular file.</summary>
    public DurableFile? Contents { get; } = stat.Kind == FileKind.Regular ? new(new OpenContents(handle)) : null;

    /// <summary>The file mode, owner and modification time that would survive a power failure.</summary>
    public FileStat Attributes { get; set; } = stat;

    /// <summary>The file's last known directory entry, cached to avoid a search.</summary>
    public EntryName? LastName { get; set; }

    public FileHistory History { get; set; } = new() { WasEmpty = stat.Length == 0 };

    public void Dispose() => handle.Dispose();
}
