using System.Globalization;

namespace Testbed.Checker;

/// <summary>
/// Encodes the ID of a written value as a writer ID and that writer's sequence number, formatted as
/// <c>writer.sequence</c>. ID 0 means absent, so either writer IDs or sequence numbers must start at 1. The two highest
/// writer IDs are reserved for imported histories: one for integers and one for values stored in
/// <see cref="HistoryTexts"/>. Different values therefore never share an ID.
/// </summary>
public static class ValueIdentity
{
    /// <summary>The number of low bits that hold the sequence number. The remaining bits hold the writer.</summary>
    public const int SequenceBits = 40;

    /// <summary>The highest writer ID. Its sequence numbers are indexes into <see cref="HistoryTexts"/>.</summary>
    public const uint MaxWriter = (1u << (64 - SequenceBits)) - 1;

    /// <summary>The writer ID for integer values, which are stored as the sequence number.</summary>
    public const uint WholeNumbers = MaxWriter - 1;

    public const ulong MaxSequence = (1ul << SequenceBits) - 1;

    /// <summary>Combines a writer and a sequence number. Throws if either is too large.</summary>
    public static ulong Compose(uint writer, ulong sequence)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(writer, MaxWriter);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(sequence, MaxSequence);
        return ((ulong)writer << SequenceBits) | sequence;
    }

    public static uint Writer(ulong value) => (uint)(value >> SequenceBits);

    public static ulong Sequence(ulong value) => value & MaxSequence;

    /// <summary>Formats a value ID. Zero is formatted as "absent".</summary>
    public static string Format(ulong value) =>
        value == 0 ? "absent"
        : Writer(value) == WholeNumbers ? Sequence(value).ToString(CultureInfo.InvariantCulture)
        : string.Create(CultureInfo.InvariantCulture, $"{Writer(value)}.{Sequence(value)}");
}
