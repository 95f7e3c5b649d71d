namespace Testbed.Wire;

/// <summary>
/// The seeded random number generator used by the protocol state machines (Steele, Lea and Flood, "Fast splittable
/// pseudorandom number generators", OOPSLA 2014). A seed yields the same sequence on every machine.
/// </summary>
public sealed class SplitMix64(ulong seed)
{
    private ulong _state = seed;

    /// <summary>Returns the next 64 random bits.</summary>
    public ulong Next()
    {
        var z = _state += 0x9E3779B97F4A7C15UL;
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9UL;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EBUL;
        return z ^ (z >> 31);
    }

    /// <summary>
    /// Returns a random number from 0 to <paramref name="bound"/> - 1. It uses multiply-shift reduction, whose bias is
    /// below 2^-32 for small bounds.
    /// </summary>
    public long Below(long bound) => (long)Math.BigMul(Next(), (ulong)bound, out _);
}
