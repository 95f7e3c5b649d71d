namespace Testbed.Log;

/// <summary>A simulated file: its cached contents, its durable contents, and the changes since the last sync.</summary>
internal sealed class MemoryLogFile
{
    private readonly List<Change> _changes = [];
    private readonly MemoryStream _cached = new();
    private readonly MemoryStream _durable = new();

    /// <summary>The contents visible to readers, including unsynced writes.</summary>
    public ReadOnlySpan<byte> Cached => _cached.GetBuffer().AsSpan(0, (int)_cached.Length);

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        Put(_cached, offset, bytes);
        _changes.Add(new Change(offset, bytes.ToArray()));
    }

    public void Truncate(long length)
    {
        _cached.SetLength(length);
        _changes.Add(new Change(length, null));
    }

    public void Sync() => Settle(static () => true);

    /// <summary>Simulates a power failure. Only the unsynced sectors that <c>keep</c> selects survive.</summary>
    public void Crash(Func<bool> keep)
    {
        Settle(keep);
        _cached.SetLength(0);
        _durable.WriteTo(_cached);
    }

    private void Settle(Func<bool> keep)
    {
        foreach (var change in _changes)
        {
            if (change.Bytes is null)
            {
                if (keep())
                {
                    _durable.SetLength(change.Offset);
                }

                continue;
            }

            for (var at = 0; at < change.Bytes.Length;)
            {
                const int sector = MemoryLogDirectory.SectorBytes;
                var sectorEnd = (((change.Offset + at) / sector) + 1) * sector;
                var bytes = (int)Math.Min(sectorEnd - change.Offset - at, change.Bytes.Length - at);
                if (keep())
                {
                    Put(_durable, change.Offset + at, change.Bytes.AsSpan(at, bytes));
                }

                at += bytes;
            }
        }

        _changes.Clear();
    }

    // Null Bytes represents a truncation to Offset.
    private readonly record struct Change(long Offset, byte[]? Bytes);

    // Writing past the end of a MemoryStream fills the gap with zeros.
    private static void Put(MemoryStream image, long offset, ReadOnlySpan<byte> bytes)
    {
        image.Position = offset;
        image.Write(bytes);
    }
}

/// <summary>An open handle to a simulated file. A simulated crash invalidates it.</summary>
internal sealed class MemoryLogHandle(MemoryLogDirectory directory, MemoryLogFile file) : ILogFile
{
    private readonly long _life = directory.Life;
    private bool _disposed;

    public long Length => File.Cached.Length;

    public int Read(long offset, Span<byte> buffer)
    {
        var from = (int)Math.Min(offset, File.Cached.Length);
        var bytes = Math.Min(buffer.Length, File.Cached.Length - from);
        File.Cached.Slice(from, bytes).CopyTo(buffer);
        return bytes;
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        directory.ThrowIfFailing(directory.FailWrites);
        directory.ThrowIfFull(Math.Max(0, offset + bytes.Length - File.Cached.Length));
        directory.Writes++;
        File.Write(offset, bytes);
    }

    public void Truncate(long length)
    {
        directory.ThrowIfFailing(directory.FailWrites);
        File.Truncate(length);
    }

    public void Sync()
    {
        directory.ThrowIfFailing(directory.FailSyncs);
        directory.Syncs++;
        File.Sync();
    }

    public void Dispose() => _disposed = true;

    private MemoryLogFile File =>
        _disposed || _life != directory.Life ? throw new ObjectDisposedException(nameof(MemoryLogHandle)) : file;
}
