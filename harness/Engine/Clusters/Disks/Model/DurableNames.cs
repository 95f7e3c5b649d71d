namespace Testbed.Harness.Clusters.Disks.Model;

/// <summary>
/// What the disk holds of a directory tree. By POSIX, each directory has the entries of its own last sync. ext4, XFS
/// and btrfs all keep more, and the tests hold each rule for that against images of the three.
/// </summary>
/// <param name="isStrict">Only what POSIX promises is kept.</param>
internal sealed class DurableNames(IPresentNames present, ulong root, bool isStrict)
{
    // The durable entries, by directory and by the inode that they name. Only Set writes to the two.
    private readonly Dictionary<ulong, Dictionary<string, ulong>> _entries = [];
    private readonly Dictionary<ulong, List<EntryName>> _names = [];

    // New files that got a durable name by their own sync, their new directories, and what these were renamed from.
    // ext4 and XFS write all earlier renames with their journal, but btrfs only those of such files.
    private readonly HashSet<ulong> _journaled = [];
    private readonly Dictionary<ulong, EntryName> _renamed = [];

    // Durable names that a rename has left free, if only for a moment.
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

    /// <param name="isDataOnly">As with <c>fdatasync</c>, for which ext4 does not write a mere rename.</param>
    /// <param name="hasGrown">Data were appended or fill a hole, so that the sync has to write the journal.</param>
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
            // On btrfs, any other file that was moved here keeps its former name too.
            if (_renamed.Remove(inode))
            {
                KeepNamesOf(inode, []);
            }

            KeepReachable(inode, []);
        }
    }

    /// <summary>Its number may be given to another file.</summary>
    public void Forget(ulong inode)
    {
        _ = SetEntries(inode, new Dictionary<string, ulong>());
        _journaled.Remove(inode);
        _renamed.Remove(inode);
    }

    /// <summary>Changes this directory alone, and returns the inodes that gained or lost a name.</summary>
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

    /// <summary>The inodes by their durable paths. A directory comes before what is in it.</summary>
    public SortedDictionary<string, ulong> Tree()
    {
        var tree = new SortedDictionary<string, ulong>(StringComparer.Ordinal);
        Add("", [root]);
        return tree;

        // Directories that changed places between their syncs can contain each other.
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
        // Another thread's rename may have been announced, and not have happened yet.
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

    /// <summary>Keeps its present names, and drops those that it was renamed from. It keeps no removal.</summary>
    /// <param name="callers">The inodes whose names are being kept already.</param>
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

        // A directory is empty when it is removed: what was moved out of it must not vanish with it.
        if (names.Count == 0 && inode != root)
        {
            affected.AddRange(EntriesOf(inode).Values);
        }

        affected.ForEach(other => KeepReachable(other, [.. callers, inode]));
    }

    /// <summary>Nothing vanishes because its name was given away, and no directory is in two places.</summary>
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

    /// <summary>Returns the inodes that gained or lost the name.</summary>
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
