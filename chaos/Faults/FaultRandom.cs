namespace Testbed.Faults;

/// <summary>
/// A seeded random number generator for fault plans (SplitMix64: Steele, Lea, Flood 2014). A separate generator keeps
/// the plan independent of other uses of the seed.
/// </summary>
public sealed class FaultRandom(ulong seed)
{
    // The constant separates this stream from those of other components that use the same seed.
    private ulong _state = seed ^ 0x6661756C74730000UL;

    /// <summary>Returns a random number from 0 to <paramref name="bound"/> - 1.</summary>
    public long Below(long bound)
    {
        var z = _state += 0x9E3779B97F4A7C15UL;
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9UL;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EBUL;
        z ^= z >> 31;
        return (long)Math.BigMul(z, (ulong)bound, out _);
    }

    public int Below(int bound) => (int)Below((long)bound);
}
