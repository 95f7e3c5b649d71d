using Testbed.Harness.Machine;

namespace Testbed.Harness.Planning;

/// <summary>The memory and disk space available on the harness's machine.</summary>
/// <param name="FreeDiskBytes">The free space on the results disk, or null if unknown.</param>
internal sealed record MachineCapacity(long MemoryBytes, long? FreeDiskBytes)
{
    /// <inheritdoc cref="FileHandles.Limit"/>
    public long? OpenFiles { get; init; }

    /// <param name="directory">The results directory, which need not exist yet.</param>
    public static MachineCapacity Now(string directory) =>
        new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, FreeBytes(directory)) { OpenFiles = FileHandles.Limit };

    private static long? FreeBytes(string directory)
    {
        try
        {
            var there = new DirectoryInfo(directory);
            while (!there.Exists && there.Parent is { } parent)
            {
                there = parent;
            }

            // A file system without a limit, such as ramfs, reports zeros.
            var drive = new DriveInfo(there.FullName);
            return drive.TotalSize == 0 ? null : drive.AvailableFreeSpace;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }
}
