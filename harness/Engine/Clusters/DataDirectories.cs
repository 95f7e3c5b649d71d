using Testbed.Injectors;

namespace Testbed.Harness.Clusters;

/// <summary>Removes nodes' data directories, and nothing that was not made for that.</summary>
internal static class DataDirectories
{
    /// <summary>File that marks a directory as a cluster's own.</summary>
    public const string Marker = ".testbed-data";

    public static void Make(string directory)
    {
        Directory.CreateDirectory(directory);
        File.WriteAllText(Path.Combine(directory, Marker), "data of a testbed cluster; may be removed\n");
    }

    /// <summary>Removes a marked directory; leaves it when it is in use, it lies in a temporary place.</summary>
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
            // A virus scanner or a late writer holds a file; what is left carries the marker and says what it
            // is.
        }
    }

    /// <summary>
    /// Removes what one node keeps in a marked directory. Throws <see cref="NodeControlException"/> where it
    /// cannot: a node that still has its data is not a new one.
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
            throw new NodeControlException($"the data of {node} cannot be removed: {e.Message}");
        }

        if (Directory.Exists(data))
        {
            throw new NodeControlException(
                $"the data of {node} cannot be removed: {directory} is not marked as a Testbed data directory");
        }
    }

    /// <summary>
    /// Removes what nodes left in a marked directory, and the directory when nothing else is there: somebody may
    /// have put files of his own beside them.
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
            // As above.
        }
    }

    /// <summary>True when the directory is there and holds anything but its marker.</summary>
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

    /// <summary>A node's data directory or its log: <c>n3</c>, <c>n3.log</c>, <c>n3-sidecar.log</c>.</summary>
    private static bool IsNodes(FileSystemInfo entry)
    {
        var name = entry.Extension == ".log" ? entry.Name[..^4].Split('-')[0] : entry.Name;
        return name.Length is 2 or 3 && name[0] == 'n'
            && name[1..].All(char.IsAsciiDigit);
    }
}
