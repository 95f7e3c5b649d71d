namespace Testbed.Wire;

/// <summary>
/// A version of a key's value in the ECC strategy. The fields (hlc, client, gen, rid, width) are packed so that integer
/// comparison orders by (hlc, client, gen, rid). The tag (hlc, client) identifies the value. The generation and
/// repairer id distinguish encodings of the same value.
/// </summary>
/// <param name="Value">The packed form; 0 is <see cref="None"/>.</param>
public readonly record struct EccVersion(UInt128 Value) : IComparable<EccVersion>
{
    /// <summary>The maximum generation number. A value at this generation cannot be re-encoded.</summary>
    public const int MaxGen = 255;

    /// <summary>The version of a key that was never written. It sorts below all other versions.</summary>
    public static readonly EccVersion None;

    public static EccVersion Of(ulong hlc, uint client, int gen, int rid, int width) =>
        new(((UInt128)hlc << 56) | ((UInt128)client << 24) | ((UInt128)(byte)gen << 16) | ((UInt128)(
            byte)rid << 8)
            | (byte)width);

    /// <summary>The hybrid logical clock: wall time in microseconds, advanced past any observed timestamp.</summary>
    public ulong Hlc => (ulong)(Value >> 56);

    public uint Client => (uint)(Value >> 24);

    /// <summary>The generation, which numbers the encodings of the value.</summary>
    public int Gen => (byte)(Value >> 16);

    /// <summary>The id of the repairer that made this encoding, or 0 if the writer made it.</summary>
    public int Rid => (byte)(Value >> 8);

    /// <summary>
    /// The number of data elements, and so the number of elements needed to decode. 0 marks a tombstone.
    /// </summary>
    public int Width => (byte)Value;

    /// <summary>The timestamp and client id, packed into one number that identifies and orders writes.</summary>
    public UInt128 Tag => Value >> 24;

    /// <summary>True if the key was never written.</summary>
    public bool IsNone => ((ulong)Value | (ulong)(Value >> 64)) == 0;

    /// <summary>
    /// True if the clock is within the valid range. A clock too far in the future is rejected, because no later write
    /// could exceed it.
    /// </summary>
    public bool IsPlausible => Value >> 118 == 0;

    public bool IsTombstone => Value != 0 && Width == 0;

    public int CompareTo(EccVersion other) => Value.CompareTo(other.Value);

    public static bool operator <(EccVersion left, EccVersion right) => left.Value < right.Value;

    public static bool operator >(EccVersion left, EccVersion right) => left.Value > right.Value;

    public static bool operator <=(EccVersion left, EccVersion right) => left.Value <= right.Value;

    public static bool operator >=(EccVersion left, EccVersion right) => left.Value >= right.Value;

    public override string ToString() => IsNone ? "none" : $"{Hlc}.{Client:x8}.g{Gen}.r{Rid}.w{Width}";
}
