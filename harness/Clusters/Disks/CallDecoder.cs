using Testbed.Harness.Clusters.DiskModel;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>Decodes an intercepted system call into disk events. Throws <see cref="IOException"/> on failure.</summary>
internal readonly struct CallDecoder(int node, WatchedLife life, WaitingCall call)
{
    private readonly Caller _caller = new(call.Thread);

    /// <summary>Returns an open call's flags. Those of <c>openat2</c> are in memory, and null if unreadable.</summary>
    public long? OpenFlags() =>
        call.Has(Parameter.Flags) ? call[Parameter.Flags] : _caller.NumberAt(call[Parameter.FlagsPointer]);

    public IReadOnlyList<DiskEvent> Decode()
    {
        if (call.Call.Kind == CallKind.MapSync)
        {
            return SyncsOfMappings();
        }

        if (call.Call.Kind == CallKind.Rename)
        {
            return Rename();
        }

        var found = call.Call.Kind switch
        {
            CallKind.FileSync or CallKind.DataSync => Sync(DiskAction.Sync),
            CallKind.SystemSync when call.Has(Parameter.Descriptor) => Sync(DiskAction.SyncAll),
            CallKind.SystemSync => new DiskEvent(node, call.Thread, DiskAction.SyncAll, null, "", null),
            CallKind.Write => Write(),
            CallKind.Open => Open(),
            CallKind.Truncate => Resize(call[Parameter.Count]),
            CallKind.Allocate => Allocate(),
            CallKind.Map => Map(),
            CallKind.Removal => OnPath(DiskAction.Removal, followsLink: false),
            _ => null,
        };
        return found is null ? [] : [found];
    }

    private DiskEvent EventOn(DiskAction action, string fullPath, string link, FileStat file) =>
        new(node, call.Thread, action, life.Relative(fullPath), link, file)
        {
            FullPath = fullPath,
            IsDataOnly = call.Call.Kind is CallKind.DataSync or CallKind.MapSync,
        };

    /// <summary>
    /// Returns an event for the call's descriptor, or null if it is not a file or directory. Most writes go to sockets,
    /// and are ruled out with a single system call.
    /// </summary>
    private DiskEvent? OnDescriptor(DiskAction action)
    {
        var link = call.Link;
        if (Linux.Stat(link, followsLink: true) is not { Kind: FileKind.Regular or FileKind.Directory } file)
        {
            return null;
        }

        return EventOn(action, new FileInfo(link).LinkTarget ?? "", link, file);
    }

    /// <summary>
    /// Decodes a sync. Returns null for an <c>O_PATH</c> descriptor, because the kernel rejects that sync and the store
    /// may not notice.
    /// </summary>
    private DiskEvent? Sync(DiskAction action)
    {
        var sync = OnDescriptor(action);
        return sync is null || (_caller.StateOf(call.Descriptor).Flags & Linux.PathOnly) != 0 ? null : sync;
    }

    private List<DiskEvent> Rename()
    {
        if (OnPath(DiskAction.Rename, followsLink: false) is not { } rename)
        {
            return [];
        }

        const int ExchangeFlag = 0x2; // RENAME_EXCHANGE
        rename = rename with { IsExchange = (call[Parameter.Flags] & ExchangeFlag) != 0 };
        var target = PathArgument(Parameter.NewDirectory, Parameter.NewPath)?.TrimEnd('/');
        if (rename is { Path: null, File: { Kind: FileKind.Directory } moved }
            && OnPath(DiskAction.MoveIn, Path.GetDirectoryName(target), followsLink: true) is { Path: not null } parent
            && parent.File?.Device == moved.Device)
        {
            rename = rename with { Action = DiskAction.MoveIn };
        }

        var replacement = OnPath(DiskAction.Replacement, target, followsLink: false);
        return replacement is null ? [rename] : [rename, replacement];
    }

    private string? PathArgument(Parameter directory, Parameter path) =>
        _caller.PathAt(call.Has(directory) ? (int)call[directory] : Linux.CurrentDirectory, call[path]);

    private DiskEvent? OnPath(DiskAction action, bool followsLink) =>
        OnPath(action, PathArgument(Parameter.Directory, Parameter.Path), followsLink);

    private DiskEvent? OnPath(DiskAction action, string? link, bool followsLink)
    {
        if (link is null)
        {
            return null;
        }

        try
        {
            using var file = Linux.Open(link, Linux.PathOnly, followsLink);
            if (file is null)
            {
                return null;
            }

            return EventOn(action, Linux.PathOf(file), link, Linux.Stat(file));
        }
        catch (IOException)
        {
            // Ignore the error: the node's own system call will fail on this path too.
            return null;
        }
    }

    private DiskEvent? Write()
    {
        const int SyncFlag = 0x4, AppendFlag = 0x10; // RWF_SYNC, RWF_APPEND
        if (OnDescriptor(DiskAction.Write) is not { File: { } file } write)
        {
            return null;
        }

        var (position, openFlags) = _caller.StateOf(call.Descriptor);
        var count = GivenCount();
        if ((openFlags & Linux.AnyWrite) == 0 || count == 0)
        {
            // An empty write, or a write to a read-only descriptor, changes nothing and syncs nothing, even with
            // O_DSYNC.
            return null;
        }

        var appends = (openFlags & Linux.Append) != 0 || (call[Parameter.Flags] & AppendFlag) != 0;
        var given = GivenOffset();
        var offset = appends ? file.Length : given ?? position;
        var isDurable = call.IsSync || (openFlags & Linux.DataSync) != 0;
        return write with
        {
            Action = isDurable ? DiskAction.WriteThrough : DiskAction.Write,
            Range = ByteRange.Of(offset, count ?? long.MaxValue),
            MayShift = appends || given is null,
            IsDataOnly = (openFlags & Linux.MetadataSync) == 0 && (call[Parameter.Flags] & SyncFlag) == 0,
        };
    }

    /// <summary>Returns the write's explicit offset, or null if it uses the current file position.</summary>
    private long? GivenOffset()
    {
        if (call[Parameter.OffsetPointer] != 0)
        {
            return _caller.NumberAt(call[Parameter.OffsetPointer])
                ?? throw new IOException($"cannot read the offset argument of {call.Call.Name}");
        }

        return call.Has(Parameter.Offset) && call[Parameter.Offset] >= 0 ? call[Parameter.Offset] : null;
    }

    private long? GivenCount()
    {
        if (call.Has(Parameter.Vectors))
        {
            return _caller.BytesOfVectors(call[Parameter.Vectors], call[Parameter.Count]);
        }

        return call.Has(Parameter.Count) && call[Parameter.Count] >= 0 ? call[Parameter.Count] : null;
    }

    private DiskEvent? Open() => (OpenFlags() & Linux.Truncate) > 0 ? Resize(0) : null;

    private DiskEvent? Resize(long length)
    {
        var resize = call.Has(Parameter.Descriptor)
            ? OnDescriptor(DiskAction.Resize)
            : OnPath(DiskAction.Resize, followsLink: true);
        return resize is null || length < 0 ? null : resize with { Range = ByteRange.Onward(length) };
    }

    private DiskEvent? Allocate()
    {
        const int KeepSize = 0x1, PunchHole = 0x2, CollapseRange = 0x8, ZeroRange = 0x10, InsertRange = 0x20;
        if (OnDescriptor(DiskAction.Write) is not { File: { } file } write)
        {
            return null;
        }

        var mode = call[Parameter.Flags];
        var range = ByteRange.Of(call[Parameter.Offset], call[Parameter.Count]);
        if ((mode & (CollapseRange | InsertRange)) != 0 && write.Path is not null)
        {
            throw new IOException($"unsupported fallocate range insertion or collapse in {write.Path}");
        }

        if ((mode & (PunchHole | ZeroRange)) != 0)
        {
            return write with { Range = range };
        }

        return (mode & KeepSize) == 0 && range.To > file.Length ? Resize(range.To) : null;
    }

    private DiskEvent? Map()
    {
        const int Writable = 0x2, Anonymous = 0x20, ValidatedSync = 0x80003;
        var writesFile = (call[Parameter.Protection] & Writable) != 0 && (call[Parameter.Flags] & Anonymous) == 0;
        var mapping = writesFile ? OnDescriptor(DiskAction.Map) : null;

        // The kernel refuses MAP_SHARED_VALIDATE with MAP_SYNC except on persistent memory. InnoDB probes for it so.
        var needsDax = (call[Parameter.Flags] & ValidatedSync) == ValidatedSync;
        return needsDax && mapping is { File.IsDax: false } ? null : mapping;
    }

    private List<DiskEvent> SyncsOfMappings()
    {
        // The kernel rejects an unaligned address, and MS_SYNC combined with any flag except MS_INVALIDATE.
        const int SyncAndInvalidate = 0x4 | 0x2;
        var hasOtherFlags = ((int)call[Parameter.Flags] & ~SyncAndInvalidate) != 0;
        if (hasOtherFlags || call[Parameter.Address] % Environment.SystemPageSize != 0)
        {
            return [];
        }

        var pages = (call[Parameter.Count] + Environment.SystemPageSize - 1) / Environment.SystemPageSize;
        var addresses = ByteRange.Of(call[Parameter.Address], pages * Environment.SystemPageSize);
        List<DiskEvent> syncs = [];
        foreach (var mapping in _caller.SharedMappings())
        {
            var from = Math.Max(addresses.From, mapping.Start);
            var to = Math.Min(addresses.To, mapping.End);
            if (from < to && SyncOf(mapping) is { } sync)
            {
                syncs.Add(sync with { Range = ByteRange.Of(mapping.Offset + (from - mapping.Start), to - from) });
            }
        }

        return syncs;
    }

    /// <summary>Returns the sync event for a mapping, or null for shared memory with no backing file.</summary>
    private DiskEvent? SyncOf(Mapping mapping)
    {
        if (life.Relative(mapping.Path) is not { } path)
        {
            return OnPath(DiskAction.Sync, _caller.LinkTo(mapping.Path), followsLink: false);
        }

        // Only the inode number is reliable, because the file may have been renamed or deleted.
        var file = default(FileStat) with { Inode = mapping.Inode };
        return EventOn(DiskAction.Sync, mapping.Path, Path.Join(life.Directory, path), file);
    }
}
