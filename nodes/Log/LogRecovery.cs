using System.Buffers.Binary;

namespace Testbed.Log;

/// <summary>
/// Replays a log and finds its end. Recovery reads groups in order for as long as their sequence numbers and chained
/// CRCs are valid. Invalid data after that is treated as a torn write and truncated. If a later group or the
/// <see cref="LogExtent"/> shows that the data had been durable, recovery throws <see cref="LogCorruptException"/>
/// instead.
/// </summary>
internal sealed class LogRecovery(
    ILogDirectory directory, LogOptions options, SegmentFiles files,
    Action<byte, ReadOnlyMemory<byte>> recovered)
{
    // The checksum salt of the segment being read.
    private uint _salt;

    // True if an incomplete group follows the last valid one.
    private bool _tailIsTorn;

    // True if the writer of the last group did not maintain the extent file.
    private bool _ignoredExtent;

    /// <summary>The sequence number of the first record found, or of the next record if the log is empty.</summary>
    public ulong FirstSequence { get; private set; } = 1;

    public ulong NextSequence { get; private set; } = 1;

    /// <summary>The CRC of the last valid record group, which seeds the next group's CRC.</summary>
    public uint Chain { get; private set; } = SegmentFormat.FirstChain;

    /// <summary>The number of the segment to append to, or 0 if there is none.</summary>
    public long LastSegment { get; private set; }

    /// <summary>The offset of the next group in the last segment.</summary>
    public long Position { get; private set; }

    /// <summary>The checksum salt of the last segment.</summary>
    public uint Salt => _salt;

    /// <summary>See <see cref="LogExtent.Adopted"/>.</summary>
    public ulong Adopted { get; private set; }

    public List<TornTail> Cuts { get; } = [];

    /// <summary>
    /// Throws <see cref="LogFormatException"/> if any log file, including a spare, has another release's format.
    /// Modifies nothing.
    /// </summary>
    public static void CheckFormat(ILogDirectory directory)
    {
        Span<byte> header = stackalloc byte[SegmentFormat.HeaderBytes];
        foreach (var name in directory.List().Where(WriteAheadLog.IsFile))
        {
            using var file = directory.Open(name);
            var bytes = file.Read(0, header);
            if (SegmentFormat.OtherFormat(header[..bytes]) is { } format)
            {
                throw new LogFormatException(name, format, SegmentFormat.Format);
            }
        }
    }

    /// <summary>
    /// Replays all records, then truncates the torn tail. Nothing is modified until every record has been delivered, so
    /// the callback can still reject the log.
    /// </summary>
    public void Run()
    {
        CheckFormat(directory);
        var extent = options.TestAcceptShortLog ? null : LogExtent.Read(directory);
        var numbers = SegmentNumbers(out var spares);
        for (var i = 0; i < numbers.Count; i++)
        {
            using var file = directory.Open(SegmentFormat.Name(numbers[i]));
            var reader = new SegmentReader(file);
            var before = new Segment(LastSegment, NextSequence - 1, Position);
            if (!ReadHeader(reader, numbers[i], isFirst: i == 0))
            {
                CheckTornSegment(reader, numbers, i);
                break;
            }

            if (i > 0)
            {
                files.Add(before);
            }

            LastSegment = numbers[i];
            Position = ReadGroups(reader, SegmentFormat.HeaderBytes);
            SearchTail(reader, Position, headerHolds: true);
            if (i < numbers.Count - 1 && !options.WriteIsDurable)
            {
                // If the log was written at durability level "os", this segment may exist only in the page cache. The
                // last segment is synced when it is opened.
                file.Sync();
            }
        }

        CheckExtent(extent);
        if (numbers.Count > 0 && numbers[^1] != LastSegment)
        {
            Cuts.Add(new TornTail(SegmentFormat.Name(numbers[^1]), 0, NextSequence - 1));
            directory.Delete(Cuts[0].File);
            files.SyncDirectory();
        }

        if (_tailIsTorn)
        {
            CutTail();
        }

        spares.ForEach(files.AddSpare);
    }

    private void CheckExtent(LogExtent? extent)
    {
        var last = NextSequence - 1;
        if (LastSegment == 0 && (options.MustExist || extent is not null))
        {
            throw new LogCorruptException("the log is missing: no segment files were found");
        }

        // The extent file is always written before any record group that depends on it, so an empty file indicates
        // corruption. A missing file is allowed, because operators delete it to accept data loss.
        if (extent is null && last >= FirstSequence && !_ignoredExtent && !options.TestAcceptShortLog
            && directory.List().Contains(LogExtent.FileName))
        {
            throw new LogCorruptException(LogExtent.FileName, 0, "the file is empty");
        }

        // An older release may have changed the log without updating the extent file, which is then stale.
        if (extent is not { } known || (_ignoredExtent && last > known.Adopted))
        {
            Adopted = last;
            return;
        }

        Adopted = known.Adopted;
        if (last < known.Last)
        {
            throw new LogCorruptException(SegmentFormat.Name(LastSegment), Position,
                $"the log ends with record {last}, but records up to {known.Last} were written");
        }

        if (FirstSequence > known.First)
        {
            throw new LogCorruptException(SegmentFormat.Name(LastSegment - files.Count - 1), 0,
                $"the segment with records {known.First} to {FirstSequence - 1} is missing");
        }
    }

    private List<long> SegmentNumbers(out List<string> spares)
    {
        var numbers = new List<long>();
        spares = [];
        foreach (var name in directory.List())
        {
            if (SegmentFormat.IsSpare(name))
            {
                spares.Add(name);
            }

            if (!SegmentFormat.TryNumber(name, out var number))
            {
                continue;
            }

            if (numbers.Count > 0 && number != numbers[^1] + 1)
            {
                throw new LogCorruptException(SegmentFormat.Name(numbers[^1] + 1), 0,
                    "the segment is missing");
            }

            numbers.Add(number);
        }

        if (numbers.Count == 0 && spares.Count > 0)
        {
            throw new LogCorruptException(spares[^1], 0, "this spare file exists, but all segments are missing");
        }

        return numbers;
    }

    // Returns false if the header is damaged. A valid header must continue where the previous segment ended, because
    // that segment was durable before this one was created.
    private bool ReadHeader(SegmentReader reader, long number, bool isFirst)
    {
        var header = reader.Read(0, SegmentFormat.HeaderBytes).Span;
        if (!SegmentFormat.TryRead(header, number, out var firstSequence, out var chain))
        {
            return false;
        }

        if (isFirst)
        {
            FirstSequence = firstSequence;
            NextSequence = firstSequence;
            Chain = chain;
        }
        else if (firstSequence != NextSequence || chain != Chain)
        {
            throw new LogCorruptException(SegmentFormat.Name(LastSegment), Position,
                $"expected the next segment to start at record {NextSequence}, but it starts at {firstSequence}");
        }

        _salt = SegmentFormat.Salt(header);
        _tailIsTorn = false;
        return true;
    }

    // Checks that an interrupted segment creation explains a damaged header. Such a segment is the last one and has no
    // groups, because the header is durable before the first group is written. A group that matches the expected header
    // therefore proves corruption.
    private void CheckTornSegment(SegmentReader reader, List<long> numbers, int place)
    {
        var name = SegmentFormat.Name(numbers[place]);
        if (place < numbers.Count - 1 || (place == 0 && numbers[0] != 1))
        {
            throw new LogCorruptException(name, 0, "the segment header is damaged");
        }

        if (!SegmentFormat.MayBeTorn(reader.Read(0, SegmentFormat.HeaderBytes).Span))
        {
            throw new LogCorruptException(name, 0, "the file does not start with a log segment header");
        }

        Span<byte> header = stackalloc byte[SegmentFormat.HeaderBytes];
        var salt = _salt;
        _salt = SegmentFormat.Write(header, numbers[place], NextSequence, Chain);
        SearchTail(reader, 0, headerHolds: false);
        _salt = salt;
    }

    private long ReadGroups(SegmentReader reader, long position)
    {
        while (true)
        {
            var start = reader.Read(position, GroupFormat.HeaderBytes);
            if (!GroupFormat.TryRead(start.Span, out var header)
                || header.FirstSequence != NextSequence || header.Chain != Chain
                || header.Bytes > reader.Length - position)
            {
                return position;
            }

            var group = reader.Read(position, header.Bytes);
            if (!GroupFormat.CrcHolds(header, group.Span, _salt) && !options.TestAcceptTornTail)
            {
                return position;
            }

            HandOver(header, group, position);
            _ignoredExtent = group.Span[GroupFormat.KeepsExtentOffset] == 0;
            NextSequence += (ulong)header.Records;
            Chain = header.Crc;
            position += header.Bytes;
        }
    }

    private void HandOver(in GroupHeader header, ReadOnlyMemory<byte> group, long position)
    {
        var at = GroupFormat.HeaderBytes;
        for (var i = 0; i < header.Records; i++)
        {
            var payloadBytes = group.Length - at < GroupFormat.RecordHeaderBytes
                ? -1
                : BinaryPrimitives.ReadInt32LittleEndian(group.Span[at..]);
            if (payloadBytes < 0 || payloadBytes > group.Length - at - GroupFormat.RecordHeaderBytes)
            {
                // The CRC is valid, so the bad record was written by another program or by a bug.
                throw new LogCorruptException(SegmentFormat.Name(LastSegment), position + at,
                    "a record extends past the end of its group");
            }

            var type = group.Span[at + 4];
            at += GroupFormat.RecordHeaderBytes;
            recovered(type, group.Slice(at, payloadBytes));
            at += GroupFormat.Aligned(payloadBytes);
        }
    }

    // Scans past the last valid group to distinguish corruption from a torn write. A later group that was written after
    // NextSequence became durable proves that durable data was lost. If the segment header is damaged, any later group
    // proves this. Stale groups in a reused file have lower sequence numbers and are ignored.
    private void SearchTail(SegmentReader reader, long position, bool headerHolds)
    {
        const int windowBytes = 64 * 1024;
        Span<byte> magic = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(magic, GroupFormat.Magic);
        for (var at = position; at < reader.Length; at += windowBytes)
        {
            // Groups and windows are both aligned to 8 bytes, so a magic number never spans two windows.
            var window = reader.Read(at, windowBytes).Span;
            for (var from = 0; from < window.Length;)
            {
                var found = window[from..].IndexOf(magic);
                if (found < 0)
                {
                    break;
                }

                var offset = from + found;
                if (offset % GroupFormat.Alignment == 0)
                {
                    Judge(reader, position, at + offset, headerHolds);
                }

                from = offset + 1;
            }
        }
    }

    private void Judge(SegmentReader reader, long position, long candidate, bool headerHolds)
    {
        if (!GroupFormat.TryRead(reader.Read(candidate, GroupFormat.HeaderBytes).Span, out var header))
        {
            // An invalid header directly after the last valid group is a torn write.
            _tailIsTorn |= headerHolds && candidate == position;
            return;
        }

        if (header.FirstSequence < NextSequence)
        {
            return;
        }

        _tailIsTorn |= headerHolds;
        if ((header.DurableBefore >= NextSequence || !headerHolds)
            && header.Bytes <= reader.Length - candidate
            && GroupFormat.CrcHolds(header, reader.Read(candidate, header.Bytes).Span, _salt))
        {
            var segment = headerHolds ? LastSegment : LastSegment + 1;
            throw new LogCorruptException(SegmentFormat.Name(segment), position,
                $"record {NextSequence} is damaged; this is not a torn write, because it was durable before " +
                $"record {header.FirstSequence} was written");
        }
    }

    // Truncate so that the torn tail can never be recovered. Otherwise, if a new group were identical to one in the
    // tail, the stale groups after it would continue its CRC chain.
    private void CutTail()
    {
        Cuts.Add(new TornTail(SegmentFormat.Name(LastSegment), Position, NextSequence - 1));
        using var file = directory.Open(SegmentFormat.Name(LastSegment));
        file.Truncate(Position);
        file.Sync();
    }
}
