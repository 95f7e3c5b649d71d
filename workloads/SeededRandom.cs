namespace Testbed.Workloads;

/// <summary>
/// The random number generator for workloads (SplitMix64: Steele, Lea, Flood, OOPSLA 2014). A seed gives the same
/// sequence on any machine.
/// </summary>
public sealed class SeededRandom(ulong seed)
{
    private const ulong Step = 0x9E3779B97F4A7C15UL;
    private const double UnitPerBit = 1.0 / (1UL << 53);
    private ulong _state = seed;

    /// <summary>
    /// Creates an independent generator for one purpose, so that its use does not affect other sequences.
    /// </summary>
    public static SeededRandom For(ulong seed, ulong purpose) => new(Mix(seed + Mix(purpose * Step)));

    /// <summary>Returns 64 random bits.</summary>
    public ulong NextBits() => Mix(_state += Step);

    /// <summary>Returns a random multiple of 2^-53 in [0, 1).</summary>
    public double NextUnit() => (NextBits() >> 11) * UnitPerBit;

    /// <summary>Returns a random number from 0 to <paramref name="bound"/> - 1, using multiply-shift.</summary>
    public long Below(long bound) => (long)Math.BigMul(NextBits(), (ulong)bound, out _);

    /// <summary>
    /// The SplitMix64 finaliser, a bijection on 64-bit words in which every input bit affects every output bit.
    /// </summary>
    internal static ulong Mix(ulong word)
    {
        word = (word ^ (word >> 30)) * 0xBF58476D1CE4E5B9UL;
        word = (word ^ (word >> 27)) * 0x94D049BB133111EBUL;
        return word ^ (word >> 31);
    }
}
