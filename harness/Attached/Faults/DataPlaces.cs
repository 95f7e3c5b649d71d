namespace Testbed.Harness.Attached.Faults;

/// <summary>Says which of a container's directories may hold a server's data.</summary>
internal static class DataPlaces
{
    /// <summary>Returns true for a directory of temporary files, which may hold a test database too.</summary>
    public static bool IsTemporary(string path) => path.TrimEnd('/') is "/tmp" or "/var/tmp" or "/dev/shm";

    /// <summary>Returns true for a directory of sockets and process ids.</summary>
    public static bool IsScratch(string path) => IsIn(path, "/run") || IsIn(path, "/var/run");

    public static bool IsIn(string path, string directory) =>
        (path + "/").StartsWith(directory.TrimEnd('/') + "/", StringComparison.Ordinal);
}
