using Testbed.Injectors;

namespace Testbed.Harness.Clusters;

/// <summary>
/// Creates and deletes node data directories. Data is deleted only from directories with a marker file.
/// </summary>
internal static class DataDirectories
{
    /// <summary>The file that marks a directory as owned by a cluster.</summary>
    public const string Marker = ".testbed-data";

    public static void Make(string directory)
    {
        Directory.CreateDirectory(directory);
        File.WriteAllText(Path.Combine(directory, Marker), "data of a testbed cluster; may be removed\n");
    }

    /// <summary>
    /// Deletes a directory if it contains the marker file. Failures are ignored, because the directory is temporary.
    /// </summary>
    public static void Remove(string directory)
    {
        try
        {
            if (File.Exists(Path.Combine(directory, Marker)))
            {
                Directory.Delete(directory, recursive: true);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Another process, such as a virus scanner, may still have a file open. The marker file identifies any
            // directory left behind.
        }
    }

    /// <summary>
    /// Deletes one node's data, provided that the directory contains the marker file. Throws
    /// <see cref="NodeControlException"/> on failure, because the node would otherwise restart with its old data.
    /// </summary>
    public static void RemoveNode(string directory, string node)
    {
        var data = Path.Combine(directory, node);
        try
        {
            if (Directory.Exists(data) && File.Exists(Path.Combine(directory, Marker)))
            {
                Directory.Delete(data, recursive: true);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new NodeControlException($"cannot delete the data of {node}: {e.Message}");
        }

        if (Directory.Exists(data))
        {
            throw new NodeControlException(
                $"cannot delete the data of {node}: {directory} is not marked as a Testbed data directory");
        }
    }

    /// <summary>
    /// Deletes the nodes' files, provided that the directory contains the marker file. The directory itself is deleted
    /// only if it is then empty, because the user may keep other files there.
    /// </summary>
    public static void RemoveNodes(string directory)
    {
        try
        {
            if (!File.Exists(Path.Combine(directory, Marker)))
            {
                return;
            }

            foreach (var entry in new DirectoryInfo(directory).GetFileSystemInfos().Where(IsNodes))
            {
                if (entry is DirectoryInfo { LinkTarget: null } data)
                {
                    data.Delete(recursive: true);
                }
                else
                {
                    entry.Delete();
                }
            }

            File.Delete(Path.Combine(directory, Marker));
            RemoveIfEmpty(directory);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Cleanup is best effort. Another process, such as a virus scanner, may still have a file open.
        }
    }

    /// <summary>Returns true if the directory exists and contains anything besides the marker.</summary>
    public static bool HoldsAnything(string directory) =>
        Directory.Exists(directory)
        && Directory.EnumerateFileSystemEntries(directory).Any(entry => Path.GetFileName(entry) != Marker);

    public static void RemoveIfEmpty(string? directory)
    {
        if (Directory.Exists(directory) && !Directory.EnumerateFileSystemEntries(directory).Any())
        {
            Directory.Delete(directory);
        }
    }

    /// <summary>
    /// Returns true for a node's data directory or log, such as <c>n3</c>, <c>n3.log</c> or <c>n3-sidecar.log</c>.
    /// </summary>
    private static bool IsNodes(FileSystemInfo entry)
    {
        var name = entry.Extension == ".log" ? entry.Name[..^4].Split('-')[0] : entry.Name;
        return name.Length is 2 or 3 && name[0] == 'n'
            && name[1..].All(char.IsAsciiDigit);
    }
}
