namespace Testbed.Benchmarks.Support;

/// <summary>Where files go whose syncing is measured.</summary>
internal static class DiskDirectory
{
    /// <summary>
    /// The temporary directory; where that is in memory, and a sync costs nothing, one of this project instead.
    /// </summary>
    public static string Find()
    {
        var temporary = Path.GetTempPath();
        return OperatingSystem.IsLinux() && new DriveInfo(temporary).DriveFormat == "tmpfs"
            ? Path.GetFullPath("artifacts")
            : temporary;
    }
}
