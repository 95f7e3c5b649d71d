namespace Testbed.Harness.Clusters.DiskModel;

/// <summary>
/// Models a file's durable contents as an undo log: the length at the last sync, plus the old contents of the pages
/// changed since then. A page is always saved after its last sync, so a rollback never discards synced data. An
/// overwrite that the model was not notified of simply survives.
/// </summary>
internal sealed class DurableFile
{
    public const int PageBytes = 4096;
    public const int SectorBytes = 512;
    public const int MaxSavedMebibytes = 256;

    // Caps the range of a write, because calls that copy up to EOF pass a count near 2^63.
    private const long MaxGrowthOfOneWrite = 16 << 20;

    private readonly IFileContents _file;

    // Maps page offsets to durable contents. Trailing zeros are trimmed, so an appended page is an empty array.
    private readonly Dictionary<long, byte[]> _saved = [];
    private long _savedBytes;

    // The file length that would survive a power failure.
    private long _length;

    // The smallest observed file length. It is less than _length after an unsynced truncation.
    private long _shortest;

    // The smallest length passed to BeforeResize. All durable data beyond this offset has been saved.
    private long _savedFrom;

    // The length last requested by ftruncate or fallocate, or 0 once that length is durable.
    private long _resizedTo;

    // True once the file has been memory-mapped. Writes through a mapping cannot be intercepted, so all data pages are
    // copied to the undo log, and any page missing from the log is a hole.
    private bool _isMapped;

    /// <summary>Creates a model in which the file's current contents are durable.</summary>
    public DurableFile(IFileContents file)
    {
        _file = file;
        SetDurableLength(file.Length);
    }

    public bool HasDurableLength => _file.Length == _length;

    /// <summary>
    /// Returns true if the range has unsynced data beyond the durable length or in a formerly empty page.
    /// </summary>
    public bool HasGrownIn(ByteRange range)
    {
        if (_isMapped)
        {
            return DataPagesIn(range).Any(page => _saved.GetValueOrDefault(page, []).Length == 0 && !IsAsSaved(page));
        }

        var length = _file.Length;
        return SavedPagesIn(range with { To = Math.Min(range.To, length) }).Any(IsNew);

        bool IsNew(long page) => _saved[page].Length == 0 || Math.Min(page + PageBytes, length) > _shortest;
    }

    /// <summary>Returns the number of mapped bytes that the model must read to sync this range.</summary>
    public long MappedBytesIn(ByteRange range) => _isMapped ? _file.DataIn(range).Sum(data => data.To - data.From) : 0;

    public void BeforeWrite(ByteRange range)
    {
        var length = ObserveLength();
        if (!_isMapped)
        {
            var limit = ByteRange.Of(Math.Max(length, range.From), MaxGrowthOfOneWrite).To;
            Save(PagesOf(range with { To = Math.Min(range.To, limit) }));
        }
    }

    public void BeforeResize(long length)
    {
        _ = ObserveLength();
        if (!_isMapped)
        {
            Save(DataPagesIn(new ByteRange(length, _length)));
        }

        _savedFrom = Math.Min(_savedFrom, length);
        _resizedTo = length;
    }

    /// <summary>
    /// Saves all data pages before the file is mapped for writing, since it can then change at any time.
    /// </summary>
    public void BeforeMap()
    {
        _ = ObserveLength();
        if (!_isMapped)
        {
            Save(DataPagesIn(new ByteRange(0, _length)));
            _isMapped = true;
        }
    }

    /// <summary>Marks the pages in a range as durable, along with any pending truncation or preallocation.</summary>
    public void Sync(ByteRange range)
    {
        var length = ObserveLength();
        CommitTruncation();
        var endOfPage = (Math.Min(range.To, length) + PageBytes - 1) / PageBytes * PageBytes;
        var reached = Math.Min(length, Math.Max(endOfPage, _resizedTo));
        SetDurableLength(Math.Max(_length, reached));
        _resizedTo = 0;
        foreach (var page in SavedPagesIn(range).ToList())
        {
            // Keep the saved copies of unchanged pages in a memory-mapped file. Most pages are unchanged, and copying
            // them again would add GC pressure.
            if (!_isMapped || !IsAsSaved(page))
            {
                _savedBytes -= _saved[page].Length;
                _saved.Remove(page);
            }
        }

        if (_isMapped)
        {
            Save(DataPagesIn(range));
        }
    }

    /// <summary>Makes a pending truncation durable, but not the writes that followed it.</summary>
    public void CommitTruncation()
    {
        var cut = Math.Min(_shortest, _file.Length);
        if (cut == _length)
        {
            return;
        }

        SetDurableLength(cut);
        foreach (var (page, bytes) in _saved.ToList())
        {
            var kept = Math.Min(bytes.Length, DurableBytesOf(page));
            _savedBytes -= bytes.Length - kept;
            _saved[page] = bytes[..kept];
        }
    }

    /// <summary>Counts the unsynced bytes. In each sector, counts from the first changed byte to the last.</summary>
    public long UnsyncedBytes()
    {
        var bytes = 0L;
        foreach (var (_, durable, present) in ChangedPages())
        {
            for (var at = 0; at < PageBytes; at += SectorBytes)
            {
                bytes += ChangedBytes(durable.AsSpan(at, SectorBytes), present.AsSpan(at, SectorBytes));
            }
        }

        return bytes;
    }

    /// <summary>Rolls back the unsynced changes, and returns the number of unsynced bytes that survive.</summary>
    /// <param name="target">The file itself, or a copy of it.</param>
    /// <param name="arrives">Called for each changed sector. Returns true if the sector reached the disk.</param>
    public long Undo(IFileContents target, Func<bool> arrives)
    {
        var presentLength = ObserveLength();

        // Data written after a truncation is in new blocks, so it cannot survive if the truncation is rolled back.
        var tearsUpTo = _shortest < _length ? _shortest : long.MaxValue;
        var length = _length;
        var torn = 0L;
        foreach (var (page, durable, present) in ChangedPages())
        {
            for (var at = 0; at < PageBytes && page + at + SectorBytes <= tearsUpTo; at += SectorBytes)
            {
                var changed = ChangedBytes(durable.AsSpan(at, SectorBytes), present.AsSpan(at, SectorBytes));
                if (changed > 0 && arrives())
                {
                    present.AsSpan(at, SectorBytes).CopyTo(durable.AsSpan(at));
                    length = Math.Max(length, Math.Min(page + at + SectorBytes, presentLength));
                    torn += changed;
                }
            }

            target.Write(page, durable);
        }

        target.Length = length;
        return torn;
    }

    private static IEnumerable<long> PagesOf(ByteRange range)
    {
        for (var page = range.From / PageBytes; range.From < range.To && page <= (range.To - 1) / PageBytes; page++)
        {
            yield return page * PageBytes;
        }
    }

    private static int ChangedBytes(ReadOnlySpan<byte> durable, ReadOnlySpan<byte> present)
    {
        var from = durable.CommonPrefixLength(present);
        var to = durable.Length;
        while (to > from && durable[to - 1] == present[to - 1])
        {
            to--;
        }

        return to - from;
    }

    private IEnumerable<long> DataPagesIn(ByteRange range)
    {
        var fromPageStart = range with { From = range.From - (range.From % PageBytes) };
        return _file.DataIn(fromPageStart).SelectMany(PagesOf);
    }

    private IEnumerable<long> SavedPagesIn(ByteRange range) =>
        _saved.Keys.Where(page => page + PageBytes > range.From && page < range.To);

    private bool IsAsSaved(long page)
    {
        Span<byte> present = stackalloc byte[PageBytes];
        _file.Read(page, present);
        var saved = _saved.GetValueOrDefault(page, []);
        return present.StartsWith(saved) && !present[saved.Length..].ContainsAnyExcept((byte)0);
    }

    private int DurableBytesOf(long page) => (int)Math.Clamp(_length - page, 0, PageBytes);

    private void SetDurableLength(long length)
    {
        _length = length;
        _shortest = length;
        _savedFrom = length;
    }

    /// <summary>
    /// Returns the current length. A truncation that was not intercepted cannot be undone, so it is treated as durable.
    /// </summary>
    private long ObserveLength()
    {
        var length = _file.Length;
        _shortest = Math.Min(_shortest, length);
        if (length < _savedFrom)
        {
            CommitTruncation();
        }

        return length;
    }

    /// <summary>
    /// Adds pages to the undo log. Throws <see cref="InsufficientMemoryException"/> if the log exceeds
    /// <see cref="MaxSavedMebibytes"/>.
    /// </summary>
    private void Save(IEnumerable<long> pages)
    {
        Span<byte> buffer = stackalloc byte[PageBytes];
        foreach (var page in pages.Where(page => !_saved.ContainsKey(page)))
        {
            var durable = buffer[..DurableBytesOf(page)];
            _file.Read(page, durable);
            var used = durable.LastIndexOfAnyExcept((byte)0) + 1;
            _saved[page] = durable[..used].ToArray();
            _savedBytes += used;
            if (_savedBytes > MaxSavedMebibytes << 20)
            {
                throw new InsufficientMemoryException();
            }
        }
    }

    /// <summary>Enumerates the pages that differ from their durable contents. The two buffers are reused.</summary>
    private IEnumerable<(long Page, byte[] Durable, byte[] Present)> ChangedPages()
    {
        _ = ObserveLength();
        var durable = new byte[PageBytes];
        var present = new byte[PageBytes];
        var unsaved = DataPagesIn(ByteRange.Onward(_isMapped ? 0 : _length));
        foreach (var page in _saved.Keys.Union(unsaved).Order().ToList())
        {
            _file.Read(page, present);
            Array.Clear(durable);
            if (_saved.TryGetValue(page, out var saved))
            {
                saved.CopyTo(durable, 0);
            }
            else if (!_isMapped)
            {
                Array.Copy(present, durable, DurableBytesOf(page));
            }

            if (!durable.AsSpan().SequenceEqual(present))
            {
                yield return (page, durable, present);
            }
        }
    }
}
