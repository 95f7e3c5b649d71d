namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>The file system of a running container.</summary>
/// <param name="Mounts">The paths of its writable mounts.</param>
/// <param name="Used">The open files of its processes, apart from shell scripts, as far as they can be seen.</param>
/// <param name="Written">The files that are open for both reading and writing, which logs rarely are.</param>
internal sealed record PodFiles(IReadOnlyList<string> Mounts, IReadOnlyList<string> Used, IReadOnlyList<string> Written)
{
    /// <summary>Reads the answers of <see cref="PodScripts.Files"/>.</summary>
    public static PodFiles Parse(string mounts, string links)
    {
        var writable =
            from line in mounts.Split('\n')
            let columns = line.Split(' ')
            where columns is [_, _, _, ['r', 'w', ..], ..]
            select columns[1].Replace(@"\040", " ", StringComparison.Ordinal);

        // A link has the mode of its descriptor. A shell keeps its script open, which an init container may have copied
        // into an empty directory.
        var open =
            from line in links.Split('\n')
            let path = line.Split(" -> ")[^1]
            where path.StartsWith('/') && Path.GetExtension(path) != ".sh"
            select (Path: path, IsWritten: line is ['l', 'r', 'w', ..] && Path.GetExtension(path) != ".log");
        return new PodFiles(
            [.. writable], [.. open.Select(file => file.Path)],
            [.. open.Where(file => file.IsWritten).Select(file => file.Path)]);
    }
}
