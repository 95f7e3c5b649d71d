using Testbed.Log;

namespace Testbed.Simulator;

/// <summary>
/// A node's simulated disk. It wraps an in-memory log directory that separates cached from durable data, and reports
/// each record as it becomes durable so that acknowledgements can be checked.
/// </summary>
internal sealed class SimDisk(bool fsync, SimRandom random, Action<byte, ReadOnlyMemory<byte>> durable)
    : ILogDirectory
{
    private readonly MemoryLogDirectory _disk = new();
    private readonly List<(string Name, byte[] Content)> _beforeDamage = [];
    private byte[] _read = [];

    /// <summary>The multiplier applied to the typical disk latency.</summary>
    public int Slowness { get; set; } = 1;

    /// <summary>True if durable data was damaged or removed. The node must then refuse to start.</summary>
    public bool IsCorrupt => _beforeDamage.Count > 0;

    /// <summary>The sequence number of the last durable record. Recovery may find torn records after it.</summary>
    public ulong DurableSequence { get; set; }

    /// <summary>
    /// The sequence number up to which the node has allowed its log to be compacted, once all its earlier writes were
    /// durable. Records up to this one may be missing from the log.
    /// </summary>
    public ulong Released { get; set; }

    /// <summary>
    /// The sequence number in the node's latest durability marker, which records how much of the log is durable.
    /// </summary>
    public ulong MarkedSequence { get; set; }

    public bool FailSyncs
    {
        get => _disk.FailSyncs;
        set => _disk.FailSyncs = value;
    }

    public IReadOnlyList<string> List() => _disk.List();

    public ILogFile Open(string name) => new SimDiskFile(this, _disk.Open(name), fsync);

    public void Delete(string name) => _disk.Delete(name);

    public void Rename(string name, string newName) => _disk.Rename(name, newName);

    public void Sync() => _disk.Sync();

    /// <summary>Limits the disk to roughly its current size, or removes the limit.</summary>
    public void SetFull(bool full) => _disk.CapacityBytes = full ? _disk.Bytes + random.Below(200) : long.MaxValue;

    /// <summary>Replaces the disk with an empty one.</summary>
    public void Wipe()
    {
        FailSyncs = false;
        _disk.Kill();
        foreach (var name in _disk.List())
        {
            _disk.Delete(name);
        }

        _disk.Sync();
        (DurableSequence, MarkedSequence, Released) = (0, 0, 0);
        _beforeDamage.Clear();
    }

    public void Kill() => _disk.Kill();

    /// <summary>
    /// Simulates a power loss. The disk keeps none, a prefix, or a random subset of the unsynced sectors.
    /// </summary>
    public void LosePower()
    {
        var way = random.Below(4);
        var left = random.Below(40);
        _disk.Crash(() => way switch
        {
            0 => false,
            1 => left-- > 0,
            2 => random.OneIn(2),
            _ => !random.OneIn(6),
        });
    }

    /// <summary>
    /// Flips a bit in a durable record group other than the last one. Recovery cannot mistake this for a torn write,
    /// because a valid group follows. Returns false if the log is too short.
    /// </summary>
    public bool Corrupt()
    {
        var names = Segments();
        if (IsCorrupt || names.Count == 0)
        {
            return false;
        }

        var name = names[(int)random.Below(names.Count)];
        var content = _disk.Content(name);
        var (last, behind, _) = Groups(content).LastOrDefault();
        var end = name == names[^1] ? last : behind;
        if (last <= SegmentFormat.HeaderBytes)
        {
            return false;
        }

        _beforeDamage.Add((name, content.ToArray()));
        var at = SegmentFormat.HeaderBytes + (int)random.Below(end - SegmentFormat.HeaderBytes);
        content[at] ^= (byte)(1 << (int)random.Below(8));
        _disk.SetContent(name, content);
        return true;
    }

    /// <summary>
    /// Removes a record that was marked as durable, usually along with all later records. Returns the kind of damage,
    /// or null if there is no such record.
    /// </summary>
    public string? Shorten(SimRandom draw)
    {
        var names = Segments();
        var marked = names.SelectMany(name => Groups(_disk.Content(name))
            .Where(group => group.FirstSequence <= MarkedSequence)
            .Select(group => (Name: name, group.Start, group.End))).ToList();
        if (IsCorrupt || marked.Count == 0)
        {
            return null;
        }

        // Flush all files first, so that a later power loss cannot undo the damage.
        _beforeDamage.AddRange(_disk.List().Select(name => (name, _disk.Content(name))));
        _beforeDamage.ForEach(file => _disk.SetContent(file.Name, file.Content));

        var (victim, start, end) = draw.Of(marked[0], marked[^1], marked[(int)draw.Below(marked.Count)]);
        var content = _disk.Content(victim);
        var at = (int)draw.Between(start, content.AsSpan(0, end).LastIndexOfAnyExcept((byte)0));
        var place = names.IndexOf(victim);
        var (way, left, from, to) = draw.Of<(string, byte[]?, int, int)>(
            ("cut", content[..at], place + 1, names.Count),
            ("zeroed", [.. content[..at], .. new byte[content.Length - at]], place + 1, names.Count),
            ("emptied", [], 0, 0),
            ("removed", null, place, place + 1),
            ("gone", null, 0, names.Count));
        if (left is not null)
        {
            _disk.SetContent(victim, left);
        }

        names[from..to].ForEach(_disk.Delete);
        (var failed, FailSyncs) = (FailSyncs, false);
        _disk.Sync();
        FailSyncs = failed;
        return way;
    }

    /// <summary>Restores the damaged files, as an operator would from a backup.</summary>
    public void Restore()
    {
        _beforeDamage.ForEach(file => _disk.SetContent(file.Name, file.Content));
        _beforeDamage.Clear();
    }

    private List<string> Segments() => [.. _disk.List().Where(name => SegmentFormat.TryNumber(name, out _))];

    private static IEnumerable<(int Start, int End, ulong FirstSequence)> Groups(byte[] content)
    {
        var at = SegmentFormat.HeaderBytes;
        while (at < content.Length && GroupFormat.TryRead(content.AsSpan(at), out var header)
            && header.Bytes <= content.Length - at
            && GroupFormat.CrcHolds(header, content.AsSpan(at, header.Bytes), SegmentFormat.Salt(content)))
        {
            yield return (at, at + header.Bytes, header.FirstSequence);
            at += header.Bytes;
        }
    }

    private void Announce(ILogFile file, long offset, int bytesWritten)
    {
        _read = _read.Length < bytesWritten ? new byte[2 * bytesWritten] : _read;
        file.Read(offset, _read.AsSpan(0, bytesWritten));
        ReadOnlyMemory<byte> written = _read.AsMemory(0, bytesWritten);
        if (!GroupFormat.TryRead(written.Span, out var header) || header.Bytes != written.Length)
        {
            return;
        }

        DurableSequence = header.FirstSequence + (ulong)header.Records - 1;
        var at = GroupFormat.HeaderBytes;
        for (var record = 0; record < header.Records; record++)
        {
            var bytes = BitConverter.ToInt32(written.Span[at..]);
            var type = written.Span[at + 4];
            at += GroupFormat.RecordHeaderBytes;
            durable(type, written.Slice(at, bytes));
            at += GroupFormat.Aligned(bytes);
        }
    }

    private sealed class SimDiskFile(SimDisk disk, ILogFile file, bool fsync) : ILogFile
    {
        private readonly List<(long Offset, int Bytes)> _unsynced = [];

        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            file.Write(offset, bytes);
            _unsynced.Add((offset, bytes.Length));
            if (!fsync)
            {
                // There are no power losses at this durability level, so treat the write as durable immediately.
                Sync();
            }
        }

        public void Truncate(long length) => file.Truncate(length);

        public void Sync()
        {
            file.Sync();
            foreach (var (offset, bytes) in _unsynced)
            {
                disk.Announce(file, offset, bytes);
            }

            _unsynced.Clear();
        }

        public void Dispose() => file.Dispose();
    }
}
