using System.Globalization;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// Rolls a stopped node's data directory back to its durable state. Never follows symbolic links or writes to a file
/// with a hard link outside the directory. Throws <see cref="IOException"/> or
/// <see cref="UnauthorizedAccessException"/> on failure.
/// </summary>
/// <param name="present">Maps the current paths to inodes.</param>
/// <param name="durable">Maps the paths after the rollback to inodes.</param>
/// <param name="arrives">Called for each unsynced sector. Returns true if the sector survives.</param>
internal sealed class DiskRestore(
    TrackedTree tree, SortedDictionary<string, ulong> present, SortedDictionary<string, ulong> durable,
    Func<bool> arrives)
{
    private const int OwnerReadsAndWrites = 0x180;

    private readonly ILookup<ulong, string> _presentPaths = present.ToLookup(entry => entry.Value, entry => entry.Key);
    private readonly ILookup<ulong, string> _durablePaths = durable.ToLookup(entry => entry.Value, entry => entry.Key);

    // Restored files are staged here, because other files may still occupy their final paths.
    private readonly string _staging = Path.Join(tree.RootPath, ".testbed-power-off");
    private readonly HashSet<ulong> _staged = [];
    private long _tornBytes;

    /// <param name="isOvertaken">Returns true if the node may have issued a sync after it created, renamed or deleted
    /// the given file.</param>
    public Rollback Run(Func<TrackedFile, bool> isOvertaken)
    {
        Linux.MakeDirectory(_staging);
        List<FileLoss> losses = [];
        foreach (var file in present.Values.Union(durable.Values).Select(inode => tree.Files[inode]))
        {
            var unsynced = file.Contents?.UnsyncedBytes() ?? 0;
            var hasChanged = unsynced > 0 || file.Contents?.HasDurableLength == false;
            var (path, fate) = FateOf(file);
            if (hasChanged || fate != NameFate.Kept)
            {
                var isReordered = fate != NameFate.Kept && isOvertaken(file);
                losses.Add(new FileLoss(path, unsynced, fate, file.History) { IsReordered = isReordered });
            }

            if (file.Kind == FileKind.Regular && _durablePaths.Contains(file.Inode))
            {
                RestoreFile(file, hasChanged, keepsNames: fate == NameFate.Kept);
            }
        }

        RestoreNames();
        Directory.Delete(_staging, recursive: true);
        var ordered = losses.OrderBy(loss => loss.History.IsSyncHeld).ThenByDescending(loss => loss.UnsyncedBytes);
        return new Rollback([.. ordered], _tornBytes);
    }

    private static void SetAttributes(string path, FileStat attributes)
    {
        Linux.GiveTo(path, attributes.User, attributes.Group);
        if (attributes.Kind != FileKind.Link)
        {
            Linux.SetMode(path, attributes.Mode);
            Linux.SetModified(path, attributes.Modified);
        }
    }

    private (string Path, NameFate Fate) FateOf(TrackedFile file)
    {
        var now = _presentPaths[file.Inode];
        var then = _durablePaths[file.Inode];
        if (now.Except(then).FirstOrDefault() is { } lost)
        {
            return (lost, NameFate.Lost);
        }

        return then.Except(now).FirstOrDefault() is { } back ? (back, NameFate.Back) : (now.First(), NameFate.Kept);
    }

    private void RestoreFile(TrackedFile file, bool hasChanged, bool keepsNames)
    {
        var stat = Linux.Stat(file.Handle);
        if (keepsNames && !hasChanged && stat.Mode == file.Attributes.Mode)
        {
            return;
        }

        var staged = StagedPathOf(file.Inode);
        var names = _presentPaths[file.Inode].ToList();
        var needsCopy = names.Count == 0 || stat.Links > names.Count;
        if (!needsCopy)
        {
            // Linking can fail if a sidecar, which keeps running, has replaced the file in the meantime.
            needsCopy = !Linux.TryLink(file.Handle, staged);
        }

        Linux.SetMode(staged, OwnerReadsAndWrites);
        using (var handle = Linux.Open(staged, Linux.ReadWrite | Linux.Create) ?? throw Linux.Failure(staged))
        {
            var target = new OpenContents(handle);
            if (needsCopy)
            {
                new OpenContents(file.Handle).CopyTo(target);
                InodeAttributes.CopyExtended(file.Handle, staged);
            }

            _tornBytes += file.Contents!.Undo(target, arrives);
        }

        SetAttributes(staged, file.Attributes with { User = stat.User, Group = stat.Group });
        _staged.Add(file.Inode);
    }

    private void RestoreNames()
    {
        foreach (var (name, inode) in present.Reverse().Where(entry => !Stays(entry.Key)))
        {
            if (tree.IsDirectory(inode))
            {
                Directory.Delete(PathOf(name), recursive: true);
            }
            else
            {
                File.Delete(PathOf(name));
            }
        }

        var missing = durable.Where(entry => !Stays(entry.Key)).ToList();
        foreach (var (name, inode) in missing)
        {
            Make(PathOf(name), tree.Files[inode]);
        }

        // Set attributes last, because a directory's mode may forbid creating entries.
        foreach (var (name, inode) in missing.Where(entry => !_staged.Contains(entry.Value)))
        {
            SetAttributes(PathOf(name), Linux.Stat(tree.Files[inode].Handle));
        }
    }

    private void Make(string path, TrackedFile file)
    {
        switch (file.Kind)
        {
            case FileKind.Directory:
                Linux.MakeDirectory(path);
                InodeAttributes.CopyExtended(file.Handle, path);
                break;
            case FileKind.Link:
                File.CreateSymbolicLink(path, Linux.TargetOf(file.Handle));
                break;
            default:
                Linux.Link(StagedPathOf(file.Inode), path);
                break;
        }
    }

    private bool Stays(string name)
    {
        if (!present.TryGetValue(name, out var now) || !durable.TryGetValue(name, out var then))
        {
            return false;
        }

        return (tree.IsDirectory(now) && tree.IsDirectory(then)) || (now == then && !_staged.Contains(now));
    }

    private string PathOf(string name) => Path.Join(tree.RootPath, name);

    private string StagedPathOf(ulong inode) => Path.Join(_staging, inode.ToString(CultureInfo.InvariantCulture));
}
