namespace Testbed.Harness.Clusters.DiskModel;

/// <summary>
/// Models which directory entries are durable. POSIX guarantees only the entries that a directory had when it was last
/// synced. ext4, XFS and btrfs all persist more, such as the name of a new file when that file is synced. The tests
/// check each such rule against disk images of all three file systems.
/// </summary>
/// <param name="isStrict">True to persist only the entries that POSIX guarantees.</param>
internal sealed class DurableNames(IPresentNames present, ulong root, bool isStrict)
{
    // The durable entries, indexed by directory and by target inode. Only Set modifies these two maps.
    private readonly Dictionary<ulong, Dictionary<string, ulong>> _entries = [];
    private readonly Dictionary<ulong, List<EntryName>> _names = [];

    // _journaled holds the new files whose directory entries became durable when the file was synced, and their new
    // parent directories. _renamed holds the old name of each of those that has since been renamed. On btrfs, a journal
    // commit persists only these renames, whereas ext4 and XFS persist all earlier renames.
    private readonly HashSet<ulong> _journaled = [];
    private readonly Dictionary<ulong, EntryName> _renamed = [];

    // The durable directory entries that were the source of a rename, even if another file has since taken the name.
    private readonly HashSet<EntryName> _vacated = [];

    public bool IsNamed(ulong inode) => _names.ContainsKey(inode);

    public bool HasDurableNames(ulong inode) => present.NamesOf(inode).ToHashSet().SetEquals(NamesOf(inode));

    public void BeforeRename(ulong inode, EntryName from)
    {
        if (!NamesOf(inode).Contains(from))
        {
            return;
        }

        _vacated.Add(from);
        if (_journaled.Contains(inode))
        {
            _renamed[inode] = from;
        }
    }

    /// <param name="isDataOnly">True for <c>fdatasync</c>, which on ext4 does not persist a rename alone.</param>
    /// <param name="hasGrown">True if data was appended or filled a hole, so the sync must commit the journal.</param>
    public void SyncFile(ulong inode, bool isDataOnly = false, bool hasGrown = false)
    {
        if (isStrict)
        {
            return;
        }

        HashSet<ulong> durablePath = [];
        var isNew = !IsReachable(inode, durablePath);
        if (isNew)
        {
            _journaled.Add(inode);
        }

        var writesInode = hasGrown || !isDataOnly;
        if (isNew || (writesInode && present.NamesOf(inode).Except(NamesOf(inode)).Any()))
        {
            KeepNamesOf(inode, []);
        }

        if (hasGrown)
        {
            KeepRenames(renamed => !present.IsDirectory(renamed) || durablePath.Contains(renamed));
        }
    }

    public void SyncDirectory(ulong directory, IReadOnlyDictionary<string, ulong> entries)
    {
        var changed = SetEntries(directory, entries);
        if (isStrict)
        {
            return;
        }

        KeepNamesOf(directory, []);
        foreach (var inode in changed)
        {
            // On btrfs, a moved file that is not in _renamed also keeps its old name.
            if (_renamed.Remove(inode))
            {
                KeepNamesOf(inode, []);
            }

            KeepReachable(inode, []);
        }
    }

    /// <summary>Drops the state of a deleted inode, because its number may be reused.</summary>
    public void Forget(ulong inode)
    {
        _ = SetEntries(inode, new Dictionary<string, ulong>());
        _journaled.Remove(inode);
        _renamed.Remove(inode);
    }

    /// <summary>Replaces one directory's durable entries, and returns the inodes that gained or lost a name.</summary>
    public List<ulong> SetEntries(ulong directory, IReadOnlyDictionary<string, ulong> entries)
    {
        List<ulong> changed = [];
        foreach (var text in EntriesOf(directory).Keys.Where(text => !entries.ContainsKey(text)).ToList())
        {
            changed.AddRange(Set(new EntryName(directory, text), null));
        }

        foreach (var (text, inode) in entries)
        {
            changed.AddRange(Set(new EntryName(directory, text), inode));
        }

        return changed;
    }

    /// <summary>Returns a map from durable paths to inodes. Each directory precedes its contents.</summary>
    public SortedDictionary<string, ulong> Tree()
    {
        var tree = new SortedDictionary<string, ulong>(StringComparer.Ordinal);
        Add("", [root]);
        return tree;

        // Guard against cycles, which arise if a parent and a child directory swap places between their syncs.
        void Add(string prefix, ulong[] ancestors)
        {
            foreach (var (text, inode) in EntriesOf(ancestors[^1]).Where(entry => !ancestors.Contains(entry.Value)))
            {
                tree[prefix + text] = inode;
                Add(prefix + text + '/', [.. ancestors, inode]);
            }
        }
    }

    private Dictionary<string, ulong> EntriesOf(ulong directory) => _entries.GetValueOrDefault(directory) ?? [];

    private List<EntryName> NamesOf(ulong inode) => _names.GetValueOrDefault(inode) ?? [];

    private void KeepRenames(Func<ulong, bool> isKept)
    {
        // A rename by another thread may have been intercepted but not executed yet.
        var done = _renamed.Where(rename => isKept(rename.Key) && present.Find(rename.Value) != rename.Key).ToList();
        foreach (var (inode, from) in done)
        {
            _renamed.Remove(inode);
            _journaled.Remove(inode);
            if (present.NamesOf(inode) is [var only] && only.Directory == from.Directory)
            {
                KeepNamesOf(inode, []);
            }
        }
    }

    /// <summary>
    /// Marks an inode's current directory entries as durable, and removes its entries from before a rename. Deletions
    /// are not made durable.
    /// </summary>
    /// <param name="callers">The inodes already being processed, to prevent infinite recursion.</param>
    private void KeepNamesOf(ulong inode, ulong[] callers)
    {
        if (!IsNamed(inode) && present.IsDirectory(inode))
        {
            _journaled.Add(inode);
        }

        var names = present.NamesOf(inode);
        var hasMoved = names.Count == 1 && (NamesOf(inode).Count == 1 || present.IsDirectory(inode));
        List<ulong> affected = [];
        foreach (var former in NamesOf(inode).Except(names).ToList())
        {
            if (names.Count > 0 && _vacated.Contains(former))
            {
                _ = Set(former, null);
            }
            else if (hasMoved)
            {
                affected.AddRange(Set(former, present.Find(former)));
            }
        }

        foreach (var name in names)
        {
            affected.AddRange(Set(name, inode));
            affected.Add(name.Directory);
        }

        // A directory must be empty to be deleted, so files that were moved out of it must stay reachable.
        if (names.Count == 0 && inode != root)
        {
            affected.AddRange(EntriesOf(inode).Values);
        }

        affected.ForEach(other => KeepReachable(other, [.. callers, inode]));
    }

    /// <summary>
    /// Ensures that an inode stays reachable after its name is reused, and that a directory has only one name.
    /// </summary>
    private void KeepReachable(ulong inode, ulong[] callers)
    {
        var isTwice = present.IsDirectory(inode) && NamesOf(inode).Count > 1;
        if (!callers.Contains(inode) && (isTwice || !IsReachable(inode, [])))
        {
            KeepNamesOf(inode, callers);
        }
    }

    private bool IsReachable(ulong inode, HashSet<ulong> visited) =>
        inode == root || (visited.Add(inode) && NamesOf(inode).Exists(name => IsReachable(name.Directory, visited)));

    /// <summary>Sets or removes a durable entry, and returns the inodes that gained or lost the name.</summary>
    private ulong[] Set(EntryName name, ulong? inode)
    {
        _vacated.Remove(name);
        var entries = EntriesOf(name.Directory);
        var wasTaken = entries.TryGetValue(name.Text, out var former);
        if (wasTaken && former == inode)
        {
            return [];
        }

        List<ulong> changed = [];
        if (wasTaken)
        {
            entries.Remove(name.Text);
            _names[former].Remove(name);
            if (_names[former].Count == 0)
            {
                _names.Remove(former);
            }

            changed.Add(former);
        }

        if (inode is { } named)
        {
            entries[name.Text] = named;
            _entries[name.Directory] = entries;
            _names.TryAdd(named, []);
            _names[named].Add(name);
            changed.Add(named);
        }

        return [.. changed];
    }
}
