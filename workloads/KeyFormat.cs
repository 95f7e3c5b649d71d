using System.Buffers.Text;
using System.Globalization;

namespace Testbed.Workloads;

/// <summary>
/// The records that a run inserts into a data set, numbered from <paramref name="First"/>. Their names end with the
/// run's writer ID. They therefore sort as in YCSB, but never collide with the inserts of another run.
/// </summary>
public sealed record OwnInserts(long First, uint Writer);

/// <summary>
/// Converts record numbers to key names exactly as YCSB does: <c>user</c> followed by the zero-padded number (ordered)
/// or its FNV-1a hash (hashed). An optional prefix, which YCSB does not have, separates a run's keys from other keys in
/// the same cluster.
/// </summary>
public sealed class KeyFormat
{
    /// <summary>The maximum zero padding, chosen so that keys fit in 1,024 bytes.</summary>
    public const int MaxZeroPadding = 1000;

    /// <summary>The maximum prefix length. A key fits in 1,024 bytes even with the maximum padding.</summary>
    public const int MaxPrefixBytes = 20;

    private const int MaxDigits = 20;
    private const int SuffixBytes = 7;
    private readonly bool _ordered;
    private readonly int _zeroPadding;
    private readonly byte[] _head;
    private readonly int _prefixBytes;

    /// <summary>
    /// Creates a key format. <paramref name="zeroPadding"/> is the minimum number of digits, and
    /// <paramref name="prefix"/> is ASCII text prepended to every key.
    /// </summary>
    public KeyFormat(bool ordered, int zeroPadding, string prefix = "")
    {
        ArgumentOutOfRangeException.ThrowIfNegative(zeroPadding);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(zeroPadding, MaxZeroPadding);
        ArgumentNullException.ThrowIfNull(prefix);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(prefix.Length, MaxPrefixBytes, nameof(prefix));
        _ordered = ordered;
        _zeroPadding = zeroPadding;
        _head = System.Text.Encoding.ASCII.GetBytes(prefix + "user");
        _prefixBytes = prefix.Length;
    }

    /// <summary>The records whose names end with a suffix, or null if there are none.</summary>
    public OwnInserts? Inserts { get; init; }

    public int MaxKeyBytes => _head.Length + Math.Max(MaxDigits, _zeroPadding) + (Inserts is null ? 0 : SuffixBytes);

    /// <summary>Returns true if the name starts with this format's prefix.</summary>
    public bool IsOwn(ReadOnlySpan<byte> name) => name.StartsWith(_head.AsSpan(0, _prefixBytes));

    /// <summary>
    /// Returns the record that has this name, or null if there is none. Hashed names are recognized only up to record
    /// <see cref="Fnv.MaxInvertible"/>.
    /// </summary>
    public long? NumberOf(ReadOnlySpan<byte> name)
    {
        if (!name.StartsWith(_head) || !Utf8Parser.TryParse(name[_head.Length..], out long digits, out _) || digits < 0)
        {
            return null;
        }

        if ((_ordered ? digits : Fnv.NumberOf(digits)) is not { } key)
        {
            return null;
        }

        Span<byte> own = stackalloc byte[MaxKeyBytes];
        return name.SequenceEqual(own[..Write(key, own)]) ? key : null;
    }

    public int Write(long key, Span<byte> destination)
    {
        var length = WriteAsYcsb(key, destination);
        if (Inserts is not { } own || key < own.First)
        {
            return length;
        }

        destination[length] = (byte)'-';
        own.Writer.TryFormat(destination[(length + 1)..], out _, "x6", CultureInfo.InvariantCulture);
        return length + SuffixBytes;
    }

    private int WriteAsYcsb(long key, Span<byte> destination)
    {
        var number = _ordered ? key : Fnv.HashNumber(key);
        _head.CopyTo(destination);
        var digits = destination[_head.Length..];
        number.TryFormat(digits, out var length, default, CultureInfo.InvariantCulture);
        if (length >= _zeroPadding)
        {
            return _head.Length + length;
        }

        var zeros = _zeroPadding - length;
        digits[..length].CopyTo(digits[zeros..]);
        digits[..zeros].Fill((byte)'0');
        return _head.Length + _zeroPadding;
    }

    public string Text(long key)
    {
        Span<byte> buffer = stackalloc byte[MaxKeyBytes];
        return System.Text.Encoding.ASCII.GetString(buffer[..Write(key, buffer)]);
    }
}
