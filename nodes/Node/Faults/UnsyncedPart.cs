using Testbed.Log;
using Testbed.Wire;

namespace Testbed.Node.Faults;

/// <summary>
/// Tracks the data written to a file since its last sync, which a power failure destroys. The log writes sequentially,
/// so this is a single range. Zeros written to preallocate space are ignored.
/// </summary>
internal sealed class UnsyncedPart
{
    private const int SectorBytes = 512;
    private static readonly byte[] s_zeros = new byte[64 * 1024];

    private long _from = long.MaxValue;
    private long _to;
    private int _firstBytes;

    public long Bytes { get; private set; }

    public void Add(long offset, ReadOnlySpan<byte> bytes)
    {
        if (!bytes.ContainsAnyExcept((byte)0))
        {
            return;
        }

        if (offset < _from)
        {
            (_from, _firstBytes) = (offset, bytes.Length);
        }

        _to = Math.Max(_to, offset + bytes.Length);
        Bytes += bytes.Length;
    }

    /// <summary>Marks all data as synced.</summary>
    public void Clear() => (_from, _to, _firstBytes, Bytes) = (long.MaxValue, 0, 0, 0);

    /// <summary>
    /// Overwrites the unsynced range with zeros, except for some leading sectors of the first write, which simulates a
    /// torn write. Returns the number of bytes kept.
    /// </summary>
    public long Lose(ILogFile file, SplitMix64 random)
    {
        var end = _from + random.Below(_firstBytes);
        var arrived = Math.Max(0, end - (end % SectorBytes) - _from);
        for (var at = _from + arrived; at < _to;)
        {
            var bytes = (int)Math.Min(s_zeros.Length, _to - at);
            file.Write(at, s_zeros.AsSpan(0, bytes));
            at += bytes;
        }

        Clear();
        return arrived;
    }
}
