using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Testbed.Workloads;

public enum RecordCheck : byte
{
    /// <summary>The value is intact and belongs to the key.</summary>
    Whole = 0,

    /// <summary>The value has an invalid header or checksum.</summary>
    Corrupt = 1,

    /// <summary>The value is intact but was written to another key.</summary>
    OtherKey = 2,
}

/// <summary>Builds and verifies record values that identify the write that produced them.</summary>
/// <remarks>
/// A value starts with a 32-byte little-endian header: magic u32, checksum u32, identity u64 (writer in the upper 24
/// bits, sequence number in the lower 40), key hash u64, length u32, zero u32. The body is generated from the identity
/// and key hash. The checksum covers everything except the magic and itself. It runs CRC32C over 8-byte words in four
/// interleaved lanes, which is four times as fast as one, and combines the lanes with CRC32C. It always detects a
/// change of up to 32 consecutive bits within one word, including any single bit flip.
/// </remarks>
public static class RecordValue
{
    /// <summary>The header size, which is also the minimum size of a value.</summary>
    public const int HeaderBytes = 32;

    public const uint MaxWriter = (1u << 24) - 1;

    /// <summary>The maximum number of writes per writer.</summary>
    public const long MaxSequence = (1L << 40) - 1;

    public const long SequencesPerShare = 10_000_000_000;

    private const uint Magic = 0x31564254;
    private const int IdentityAt = 8;
    private const int KeyHashAt = 16;
    private const int LengthAt = 24;
    private const ulong WordStep = 0x9E3779B97F4A7C15UL;
    private const ulong WordFactor = 0xD6E8FEB86659FD93UL;

    /// <summary>
    /// Returns the unique ID of a write, combining its writer and sequence number. The ID is 0 only if both are 0.
    /// </summary>
    public static ulong Identity(uint writer, long sequence) => ((ulong)writer << 40) | (ulong)sequence;

    /// <summary>
    /// Returns the ID that precedes those of a writer's values. In a data set, the harness and its generators share the
    /// run's writer ID, and each uses <see cref="SequencesPerShare"/> of its sequence numbers.
    /// </summary>
    public static ulong BaseIdentity(uint writer, uint? dataSetWriter) =>
        dataSetWriter is { } shared ? Identity(shared, (writer - 1) * SequencesPerShare) : Identity(writer, 0);

    public static ulong HashKey(ReadOnlySpan<byte> key)
    {
        var hash = WordStep ^ (ulong)key.Length;
        while (key.Length >= 8)
        {
            hash = (hash ^ BinaryPrimitives.ReadUInt64LittleEndian(key)) * WordFactor;
            hash ^= hash >> 32;
            key = key[8..];
        }

        ulong last = 0;
        for (var i = 0; i < key.Length; i++)
        {
            last |= (ulong)key[i] << (8 * i);
        }

        hash = (hash ^ last) * WordFactor;
        return hash ^ (hash >> 32);
    }

    /// <summary>
    /// Fills <paramref name="value"/> with a complete record. The buffer must hold at least <see cref="HeaderBytes"/>
    /// bytes.
    /// </summary>
    public static void Fill(Span<byte> value, ulong identity, ulong keyHash)
    {
        FillBody(value[HeaderBytes..], identity, keyHash);
        Seal(value, identity, keyHash);
    }

    /// <summary>
    /// Updates one field in a copy of an existing value. The body is divided into <paramref name="fields"/> parts of
    /// about equal size, and part <paramref name="field"/> is regenerated.
    /// </summary>
    public static void Merge(Span<byte> value, int field, int fields, ulong identity, ulong keyHash)
    {
        var body = value[HeaderBytes..];
        var from = (int)((long)body.Length * field / fields);
        var to = (int)((long)body.Length * (field + 1) / fields);
        FillBody(body[from..to], identity, keyHash);
        Seal(value, identity, keyHash);
    }

    /// <summary>
    /// Verifies in one pass that a value is intact and belongs to the key. Sets <c>identity</c> to the ID of the write
    /// that produced the value, or to 0 if the value is corrupt.
    /// </summary>
    public static RecordCheck Check(ReadOnlySpan<byte> value, ulong keyHash, out ulong identity)
    {
        identity = 0;
        if (value.Length < HeaderBytes
            || BinaryPrimitives.ReadUInt32LittleEndian(value) != Magic
            || BinaryPrimitives.ReadUInt64LittleEndian(value[LengthAt..]) != (ulong)value.Length
            || BinaryPrimitives.ReadUInt32LittleEndian(value[4..]) != Checksum(value))
        {
            return RecordCheck.Corrupt;
        }

        identity = BinaryPrimitives.ReadUInt64LittleEndian(value[IdentityAt..]);
        return BinaryPrimitives.ReadUInt64LittleEndian(value[KeyHashAt..]) == keyHash
            ? RecordCheck.Whole
            : RecordCheck.OtherKey;
    }

    /// <summary>
    /// Returns the write ID from a value's header without verifying the checksum, or null if there is no valid header.
    /// </summary>
    public static ulong? Claimed(ReadOnlySpan<byte> head) =>
        head.Length >= HeaderBytes && BinaryPrimitives.ReadUInt32LittleEndian(head) == Magic
            ? BinaryPrimitives.ReadUInt64LittleEndian(head[IdentityAt..]) : null;

    /// <summary>Returns true if the bytes could be a truncated value.</summary>
    public static bool IsIncomplete(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < sizeof(uint))
        {
            return true;
        }

        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Magic)
        {
            return false;
        }

        return bytes.Length < HeaderBytes
            || BinaryPrimitives.ReadUInt64LittleEndian(bytes[LengthAt..]) > (ulong)bytes.Length;
    }

    private static void Seal(Span<byte> value, ulong identity, ulong keyHash)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(value, Magic);
        BinaryPrimitives.WriteUInt64LittleEndian(value[IdentityAt..], identity);
        BinaryPrimitives.WriteUInt64LittleEndian(value[KeyHashAt..], keyHash);
        BinaryPrimitives.WriteUInt64LittleEndian(value[LengthAt..], (ulong)value.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(value[4..], Checksum(value));
    }

    // Word i is a hash of start + i * step, so the words can be computed independently.
    private static void FillBody(Span<byte> body, ulong identity, ulong keyHash)
    {
        var state = SeededRandom.Mix(identity) ^ keyHash;
        var words = MemoryMarshal.Cast<byte, ulong>(body);
        var filled = FillVectors(words, state);
        state += WordStep * (ulong)filled;
        for (var i = filled; i < words.Length; i++)
        {
            state += WordStep;
            var word = (state ^ (state >> 32)) * WordFactor;
            words[i] = BitConverter.IsLittleEndian ? word : BinaryPrimitives.ReverseEndianness(word);
        }

        state += WordStep;
        var last = (state ^ (state >> 32)) * WordFactor;
        for (var i = words.Length * 8; i < body.Length; i++)
        {
            body[i] = (byte)last;
            last >>= 8;
        }
    }

    /// <summary>Generates the body with SIMD. Returns the number of words written; the caller fills the rest.</summary>
    private static int FillVectors(Span<ulong> words, ulong state)
    {
        var width = Vector<ulong>.Count;
        if (width <= 2 || !BitConverter.IsLittleEndian)
        {
            // Two-word vectors are multiplied one element at a time, so they give no speedup.
            return 0;
        }

        var states = Vector.CreateSequence(state + WordStep, WordStep);
        var step = new Vector<ulong>(WordStep * (ulong)width);
        var vectors = MemoryMarshal.Cast<ulong, Vector<ulong>>(words);
        foreach (ref var vector in vectors)
        {
            vector = (states ^ (states >>> 32)) * WordFactor;
            states += step;
        }

        return vectors.Length * width;
    }

    private static uint Checksum(ReadOnlySpan<byte> value)
    {
        var header = value[IdentityAt..HeaderBytes];
        var lane0 = BitOperations.Crc32C(~0u, BinaryPrimitives.ReadUInt64LittleEndian(header));
        var lane1 = BitOperations.Crc32C(~0u, BinaryPrimitives.ReadUInt64LittleEndian(header[8..]));
        var lane2 = BitOperations.Crc32C(~0u, BinaryPrimitives.ReadUInt64LittleEndian(header[16..]));
        var lane3 = ~0u;
        var body = value[HeaderBytes..];
        while (body.Length >= 32)
        {
            var block = body[..32];
            lane0 = BitOperations.Crc32C(lane0, BinaryPrimitives.ReadUInt64LittleEndian(block));
            lane1 = BitOperations.Crc32C(lane1, BinaryPrimitives.ReadUInt64LittleEndian(block[8..]));
            lane2 = BitOperations.Crc32C(lane2, BinaryPrimitives.ReadUInt64LittleEndian(block[16..]));
            lane3 = BitOperations.Crc32C(lane3, BinaryPrimitives.ReadUInt64LittleEndian(block[24..]));
            body = body[32..];
        }

        while (body.Length >= 8)
        {
            lane3 = BitOperations.Crc32C(lane3, BinaryPrimitives.ReadUInt64LittleEndian(body));
            body = body[8..];
        }

        foreach (var octet in body)
        {
            lane3 = BitOperations.Crc32C(lane3, octet);
        }

        var pair = BitOperations.Crc32C(~0u, lane0 | ((ulong)lane1 << 32));
        return BitOperations.Crc32C(pair, lane2 | ((ulong)lane3 << 32));
    }
}
