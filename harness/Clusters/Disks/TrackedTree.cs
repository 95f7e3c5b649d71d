using Testbed.Harness.Clusters.DiskModel;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// A live view of the files in a node's data directory. It does not follow symbolic links, and skips sockets and pipes,
/// which hold no data. Throws <see cref="IOException"/> on failure.
/// </summary>
internal sealed class TrackedTree : IPresentNames, IDisposable
{
    private const int MaxListings = 100;

    private readonly Dictionary<ulong, TrackedFile> _files = [];

    public TrackedTree(string directory)
    {
        NodeFiles.RequireNoLink(directory);
        RootPath = Linux.RealPath(directory);

        // On 9P, a directory cannot be renamed while a file in it is open, and this class keeps all files open.
        if (new DriveInfo(RootPath).DriveFormat is "9p" or "v9fs")
        {
            throw new IOException($"{directory} is on a 9P share, such as a Windows drive in WSL2; use a Linux file system");
        }

        Root = Track(RootPath) ?? throw new IOException($"{directory} no longer exists");
    }

    public string RootPath { get; }

    public TrackedFile Root { get; }

    public IReadOnlyDictionary<ulong, TrackedFile> Files => _files;

    public bool IsAt(string directory) => Linux.Stat(directory)?.Inode == Root.Inode;

    /// <summary>
    /// Returns the tracked file at a path, or null if there is none. The contents of a newly tracked file count as
    /// durable.
    /// </summary>
    public TrackedFile? Track(string path, bool followsLink = false)
    {
        using var found = Linux.Open(path, Linux.PathOnly, followsLink);
        if (found is null)
        {
            return null;
        }

        var stat = Linux.Stat(found);
        if (!Enum.IsDefined(stat.Kind))
        {
            return null;
        }

        if (_files.TryGetValue(stat.Inode, out var known))
        {
            return Known(stat) ?? throw new IOException($"inode {known.Inode} is on two file systems in {RootPath}");
        }

        var handle = Linux.Reopen(found, stat.Kind == FileKind.Regular ? 0 : Linux.PathOnly);
        return _files[stat.Inode] = new TrackedFile(handle, stat);
    }

    public TrackedFile? Known(FileStat stat) =>
        _files.TryGetValue(stat.Inode, out var file) && file.Attributes.Device == stat.Device ? file : null;

    public ulong? Find(EntryName name) => _files.TryGetValue(name.Directory, out var directory)
        ? Track(Path.Join(Linux.LinkTo(directory.Handle), name.Text))?.Inode
        : null;

    /// <summary>Returns the directory entry for a path relative to the data directory.</summary>
    public EntryName? NameAt(string? path) =>
        path is not null && Track(Path.Join(RootPath, Path.GetDirectoryName(path))) is { } directory
            ? new EntryName(directory.Inode, Path.GetFileName(path))
            : null;

    public bool IsDirectory(ulong inode) => _files[inode].Kind == FileKind.Directory;

    public IReadOnlyList<EntryName> NamesOf(ulong inode)
    {
        var file = _files[inode];
        var links = Linux.Stat(file.Handle).Links;
        if (file == Root || links == 0)
        {
            return [];
        }

        if ((links == 1 || file.Kind == FileKind.Directory) && OnlyNameOf(file) is { } only)
        {
            return [only];
        }

        return [.. Walk(Root, "").Where(entry => entry.Inode == inode).Select(entry => entry.Name)];
    }

    /// <summary>
    /// Lists a directory until two consecutive listings agree, because a single listing can miss a file that is being
    /// renamed.
    /// </summary>
    public Dictionary<string, ulong> EntriesOf(TrackedFile directory)
    {
        var listed = Linux.List(directory.Handle);
        for (var listings = 1; listings < MaxListings; listings++)
        {
            var entries = new Dictionary<string, ulong>(listed.Count);
            foreach (var (text, number) in listed)
            {
                var name = new EntryName(directory.Inode, text);
                if ((_files.ContainsKey(number) ? number : Find(name)) is { } inode)
                {
                    entries[text] = inode;
                    _files[inode].LastName = name;
                }
            }

            var again = Linux.List(directory.Handle);
            if (again.SequenceEqual(listed))
            {
                return entries;
            }

            listed = again;
        }

        throw new IOException("cannot list a directory because it is changing too quickly");
    }

    /// <summary>Returns a map from current paths to inodes. Each directory precedes its contents.</summary>
    public SortedDictionary<string, ulong> Paths() =>
        new(Walk(Root, "").ToDictionary(entry => entry.Path, entry => entry.Inode), StringComparer.Ordinal);

    public void Release(TrackedFile file)
    {
        _files.Remove(file.Inode);
        file.Dispose();
    }

    public void Dispose() => _files.Values.ToList().ForEach(Release);

    private EntryName? OnlyNameOf(TrackedFile file)
    {
        if (file.LastName is { } last && Find(last) == file.Inode)
        {
            return last;
        }

        // The descriptor's /proc link shows the current path, even after a rename.
        var path = Linux.PathOf(file.Handle);
        if (!path.StartsWith(RootPath + '/', StringComparison.Ordinal)
            || Track(Path.GetDirectoryName(path)!) is not { } directory)
        {
            return null;
        }

        var name = new EntryName(directory.Inode, Path.GetFileName(path));
        file.LastName = Find(name) == file.Inode ? name : null;
        return file.LastName;
    }

    private List<(string Path, EntryName Name, ulong Inode)> Walk(TrackedFile directory, string prefix)
    {
        List<(string, EntryName, ulong)> found = [];
        foreach (var (text, inode) in EntriesOf(directory))
        {
            found.Add((prefix + text, new EntryName(directory.Inode, text), inode));
            if (_files[inode].Kind == FileKind.Directory)
            {
                found.AddRange(Walk(_files[inode], prefix + text + '/'));
            }
        }

        return found;
    }
}
