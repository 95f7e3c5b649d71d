using System.Diagnostics;
using Testbed.Harness.Clusters.DiskModel;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// Models which parts of a node's data directory would survive a power failure. Each file operation is applied to the
/// model just before the kernel executes it. Writes save the old contents in a per-file undo log, and syncs mark
/// contents and directory entries as durable. A power failure rolls back the rest.
/// </summary>
/// <remarks>An instance lasts until one power failure, and is not thread-safe. Methods throw <see cref="IOException"/>
/// on failure.</remarks>
internal sealed class DurableState
{
    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestWrite = TimeSpan.FromSeconds(10);

    private readonly TrackedTree _tree;
    private readonly CopyBudget _copies = new(TimeProvider.System);

    // Maintain both the model of common file systems and the strict POSIX model, because each fault can use either.
    private readonly DurableNames _common;
    private readonly DurableNames _strict;
    private readonly SyncOrder _order;

    // Each thread's in-flight O_DSYNC write. The kernel does not report when such a write completes.
    private readonly Dictionary<int, (TrackedFile File, ByteRange Range, long UserTicks)> _writing = [];

    // Files outside the data directory that have unsynced writes, tracked in case they are moved in.
    private readonly HashSet<(ulong, FileTime)> _unsyncedOutside = [];
    private long _releasedAt = Stopwatch.GetTimestamp();

    /// <summary>Creates a model in which the tree's current contents are durable.</summary>
    public DurableState(TrackedTree tree)
    {
        _tree = tree;
        _common = new DurableNames(tree, tree.Root.Inode, isStrict: false);
        _strict = new DurableNames(tree, tree.Root.Inode, isStrict: true);
        _order = new SyncOrder(_common);
        SyncAllNames(tree.Root);
    }

    /// <summary>
    /// Marks a thread's in-flight write as complete. Called when the thread makes its next system call.
    /// </summary>
    public void EndWriteOf(int thread)
    {
        if (_writing.Remove(thread, out var write))
        {
            SyncContents(write.File, write.Range);
        }
    }

    public void Hold(DiskEvent sync)
    {
        if (FileOf(sync) is { } file)
        {
            file.History = file.History with { IsSyncHeld = true };
        }
    }

    /// <summary>Applies an event to the model. Must be called just before the kernel executes the operation.</summary>
    public void Apply(DiskEvent next)
    {
        ReleaseRemovedFiles();
        if (next.Action == DiskAction.SyncAll)
        {
            SyncAll(next);
        }
        else if (FileOf(next) is { } file)
        {
            Apply(next, file);
        }
        else if (next.Action == DiskAction.MoveIn && _tree.Track(next.Link) is { } directory)
        {
            // Syncs outside the data directory are not tracked, so assume that the moved directory was already synced.
            SyncAllNames(directory);
        }
        else if (next is { Action: DiskAction.Write or DiskAction.Map, File: { } written })
        {
            _unsyncedOutside.Add(written.Identity);
        }
        else if (next is { Action: DiskAction.Sync or DiskAction.Removal, File: { } settled })
        {
            _unsyncedOutside.Remove(settled.Identity);
        }
    }

    /// <summary>
    /// Scans the data directory for conditions that invalidate the model but cannot be detected from a single system
    /// call. Returns the reason (see <see cref="NodeDisk.Doubt"/>), or null if the model is valid.
    /// </summary>
    public string? FindDoubt()
    {
        if (!_tree.IsAt(_tree.RootPath))
        {
            return "has replaced its data directory; configure the store to use a subdirectory of {data}";
        }

        foreach (var (path, inode) in _tree.Paths().Prepend(new("{data}", _tree.Root.Inode)))
        {
            var file = _tree.Files[inode];
            if (_unsyncedOutside.Contains(file.Attributes.Identity))
            {
                return $"wrote {path} outside its data directory and moved it in without a sync; create the file inside {{data}} instead";
            }

            if (file.Kind != FileKind.Link && InodeAttributes.IsSynchronous(file.Handle))
            {
                return $"has chattr +S or +D on {path}, so changes become durable without a visible sync";
            }
        }

        return null;
    }

    /// <summary>Rolls back every change that is not durable. The node must be down.</summary>
    /// <param name="arrives">Decides whether unsynced data survives. Called once for the file system journal, then for
    /// each unsynced sector.</param>
    public Rollback PowerOff(bool isStrict, Func<bool> arrives)
    {
        _writing.Keys.ToList().ForEach(EndWriteOf);
        var present = _tree.Paths();
        var durable = (isStrict ? _strict : _common).Tree();
        if (arrives())
        {
            // Simulate a journal commit, which file systems perform every few seconds even without a sync. The commit
            // persists only metadata.
            durable = present;
            foreach (var file in _tree.Files.Values)
            {
                file.Contents?.CommitTruncation();
            }
        }

        return new DiskRestore(_tree, present, durable, arrives).Run(file => isStrict || _order.MayBeOvertaken(file));
    }

    private TrackedFile? FileOf(DiskEvent next)
    {
        if (next.File is not { } stat)
        {
            return null;
        }

        if (next.Path is null)
        {
            return _tree.Known(stat);
        }

        if (_tree.Files.TryGetValue(stat.Inode, out var known))
        {
            return known;
        }

        // Prefer the path, because the /proc link goes through a container's mounts. The link is the fallback for
        // unnamed files, such as those opened with O_TMPFILE.
        var named = _tree.Track(Path.Join(_tree.RootPath, next.Path));
        if (named?.Inode == stat.Inode)
        {
            return named;
        }

        return stat.Kind == FileKind.Regular ? _tree.Track(next.Link, followsLink: true) : null;
    }

    private void Apply(DiskEvent next, TrackedFile file)
    {
        if (next.Action != DiskAction.WriteThrough)
        {
            AwaitWritesTo(file);
        }

        _order.Note(next.Action, file);
        switch (next.Action)
        {
            case DiskAction.Write:
                file.Contents?.BeforeWrite(next.Range);
                break;
            case DiskAction.WriteThrough:
                BeginWriteThrough(next, file);
                break;
            case DiskAction.Resize:
                file.Contents?.BeforeResize(next.Range.From);
                break;
            case DiskAction.Map:
                file.Contents?.BeforeMap();
                break;
            case DiskAction.Sync when file.Kind == FileKind.Directory:
                var entries = _tree.EntriesOf(file);
                _common.SyncDirectory(file.Inode, entries);
                _strict.SyncDirectory(file.Inode, entries);
                break;
            case DiskAction.Sync:
                _common.SyncFile(file.Inode, next.IsDataOnly, file.Contents?.HasGrownIn(next.Range) == true);
                SyncContents(file, next.Range);
                break;
            case DiskAction.Rename:
                if (!next.IsExchange && _tree.NameAt(next.Path) is { } from)
                {
                    _common.BeforeRename(file.Inode, from);
                }

                file.History = file.History with { RenamedFrom = next.Path, RenamedAt = Stopwatch.GetTimestamp() };

                // Persist the file mode too: a journaling file system never commits a rename before an earlier chmod.
                file.Attributes = file.Attributes with { Mode = Linux.Stat(file.Handle).Mode };
                break;
            case DiskAction.Removal:
                file.History = file.History with { RemovedAt = Stopwatch.GetTimestamp() };
                break;
        }
    }

    private void BeginWriteThrough(DiskEvent write, TrackedFile file)
    {
        // If other threads append first, this write lands at a later offset, so treat the range up to EOF as synced.
        var appends = write.MayShift && write.Range.To > write.File?.Length;
        file.Contents?.BeforeWrite(write.Range);
        var range = appends ? ByteRange.Onward(write.Range.From) : write.Range;
        _writing[write.Thread] = (file, range, new Caller(write.Thread).UserTicks);
        var hasGrown = write.Range.To > write.File?.Length || file.Contents?.HasGrownIn(range) == true;
        _common.SyncFile(file.Inode, write.IsDataOnly, hasGrown);
    }

    /// <summary>
    /// Waits for in-flight synchronous writes to the file. If a page were saved during such a write, the rollback would
    /// undo durable data.
    /// </summary>
    private void AwaitWritesTo(TrackedFile file)
    {
        var begun = Stopwatch.GetTimestamp();
        foreach (var (thread, write) in _writing.Where(each => each.Value.File == file).ToList())
        {
            var writer = new Caller(thread);
            while (writer.MayBeWritingSince(write.UserTicks) && Stopwatch.GetElapsedTime(begun) < LongestWrite)
            {
                Thread.Sleep(1);
            }

            EndWriteOf(thread);
        }
    }

    private void SyncContents(TrackedFile file, ByteRange range)
    {
        var mapped = file.Contents?.MappedBytesIn(range) ?? 0;
        if (!_copies.Allows(mapped))
        {
            throw new IOException(FormattableString.Invariant(
                $"it syncs {mapped >> 20} MiB of memory-mapped data in {file.LastName?.Text ?? "a file"} too often for the harness to copy it each time"));
        }

        file.Contents?.Sync(range);
        file.Attributes = Linux.Stat(file.Handle);
        file.History = file.History with { SyncedAt = Stopwatch.GetTimestamp(), IsSyncHeld = false };
        _unsyncedOutside.Remove(file.Attributes.Identity);
    }

    private void SyncAll(DiskEvent sync)
    {
        if (sync is { Path: null, File: { } outside } && outside.Device != _tree.Root.Attributes.Device)
        {
            return;
        }

        SyncAllNames(_tree.Root);
        _unsyncedOutside.Clear();
        foreach (var file in _tree.Files.Values)
        {
            SyncContents(file, ByteRange.Onward(0));
        }
    }

    private void SyncAllNames(TrackedFile directory)
    {
        var entries = _tree.EntriesOf(directory);
        _ = _common.SetEntries(directory.Inode, entries);
        _ = _strict.SetEntries(directory.Inode, entries);
        foreach (var inode in entries.Values.Where(_tree.IsDirectory))
        {
            SyncAllNames(_tree.Files[inode]);
        }
    }

    /// <summary>
    /// Frees the descriptors and disk space of deleted files that a power failure can no longer restore.
    /// </summary>
    private void ReleaseRemovedFiles()
    {
        if (Stopwatch.GetElapsedTime(_releasedAt) < ReleaseInterval)
        {
            return;
        }

        _releasedAt = Stopwatch.GetTimestamp();
        var unnamed = _tree.Files.Values.Where(file => !_common.IsNamed(file.Inode) && !_strict.IsNamed(file.Inode));
        foreach (var file in unnamed.Where(file => file != _tree.Root && Linux.Stat(file.Handle).Links == 0).ToList())
        {
            AwaitWritesTo(file);
            _common.Forget(file.Inode);
            _strict.Forget(file.Inode);
            _tree.Release(file);
        }
    }
}
