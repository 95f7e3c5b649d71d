namespace Testbed.Log;

/// <summary>
/// Manages a log's closed segments and its spare files for reuse. Segments are removed oldest first, and each removal
/// is durable before the next. A new segment is created only when the previous one is complete. After any crash, the
/// segment numbers therefore have no gaps, and only the last segment's header can be torn.
/// </summary>
internal sealed class SegmentFiles(ILogDirectory directory, LogOptions options)
{
    private readonly Queue<Segment> _closed = new();
    private readonly Queue<string> _spares = new();

    public long Bytes { get; private set; }

    /// <summary>The number of closed segments.</summary>
    public int Count => _closed.Count;

    /// <summary>
    /// Creates a segment, reusing a spare file if possible. The header is durable on return. Stale groups in a reused
    /// file cannot be mistaken for groups of this segment.
    /// </summary>
    public ILogFile Begin(long number, ulong firstSequence, uint chain, out uint salt)
    {
        var name = SegmentFormat.Name(number);
        if (_spares.TryDequeue(out var spare))
        {
            directory.Rename(spare, name);
        }

        var file = directory.Open(name);
        Span<byte> header = stackalloc byte[SegmentFormat.HeaderBytes];
        salt = SegmentFormat.Write(header, number, firstSequence, chain);
        file.Write(0, header);
        if (!options.WriteIsDurable)
        {
            file.Sync();
        }

        SyncDirectory();
        return file;
    }

    /// <summary>Adds a closed segment, which must be complete and durable.</summary>
    public void Add(Segment segment)
    {
        _closed.Enqueue(segment);
        Bytes += segment.Bytes;
    }

    /// <summary>Keeps a file for reuse, or deletes it if there are enough spares.</summary>
    public void AddSpare(string name)
    {
        if (_spares.Count < options.SpareSegments)
        {
            _spares.Enqueue(name);
        }
        else
        {
            directory.Delete(name);
        }
    }

    /// <summary>
    /// Returns the last record that <see cref="Release"/> would remove, or 0 if it would remove none.
    /// </summary>
    public ulong LastReleased(ulong upTo)
    {
        var last = 0UL;
        foreach (var segment in _closed)
        {
            if (segment.LastSequence > upTo)
            {
                break;
            }

            last = segment.LastSequence;
        }

        return last;
    }

    /// <summary>Removes or recycles the segments that end at or before the given sequence number.</summary>
    public void Release(ulong upTo)
    {
        while (_closed.TryPeek(out var oldest) && oldest.LastSequence <= upTo)
        {
            _closed.Dequeue();
            Bytes -= oldest.Bytes;
            var name = SegmentFormat.Name(oldest.Number);

            // Do not reuse a file that a large group has grown beyond the segment size.
            if (_spares.Count < options.SpareSegments && oldest.Bytes <= options.SegmentBytes)
            {
                var spare = SegmentFormat.SpareName(oldest.Number);
                directory.Rename(name, spare);
                _spares.Enqueue(spare);
            }
            else
            {
                directory.Delete(name);
            }

            SyncDirectory();
        }
    }

    /// <summary>
    /// Syncs the directory if the log must survive a power failure. A process crash alone cannot lose directory
    /// changes.
    /// </summary>
    public void SyncDirectory()
    {
        if (!options.WriteIsDurable)
        {
            directory.Sync();
        }
    }
}

/// <summary>A closed segment.</summary>
/// <param name="LastSequence">The sequence number of the segment's last record.</param>
internal readonly record struct Segment(long Number, ulong LastSequence, long Bytes);
