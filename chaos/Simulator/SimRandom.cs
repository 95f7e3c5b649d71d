namespace Testbed.Simulator;

/// <summary>
/// The purpose of a random stream. Each purpose has its own streams, so removing a fault or a client does not change
/// the random numbers used elsewhere.
/// </summary>
internal enum Concern : ulong
{
    /// <summary>Selects the cluster size, the timings and the enabled fault kinds.</summary>
    Shape = 1,

    Faults = 2,

    /// <summary>The random decisions made while a fault is active.</summary>
    Fault = 3,

    Link = 4,
    Stream = 5,
    Operations = 6,
    Process = 7,

    /// <summary>A disk's latencies, and the data it keeps after a power loss.</summary>
    Disk = 8,

    Core = 9,

    /// <summary>The random decisions about nodes that restart without their data.</summary>
    Memory = 10,

    /// <summary>The schedule of rolling restarts.</summary>
    Operators = 11,

    /// <summary>The schedule of log truncation faults.</summary>
    ShortLogs = 12,
}

/// <summary>The simulator's random number generator (SplitMix64: Steele, Lea, Flood, OOPSLA 2014).</summary>
internal sealed class SimRandom(ulong seed)
{
    private const ulong Step = 0x9E3779B97F4A7C15UL;
    private ulong _state = seed;

    public static SimRandom For(ulong seed, Concern concern, int index) =>
        new(Seed(seed, concern, index));

    public static ulong Seed(ulong seed, Concern concern, int index) =>
        Mix(seed + Mix(((ulong)concern * Step) + Mix((ulong)index + Step)));

    public ulong Next() => Mix(_state += Step);

    /// <summary>Returns a number from 0 to <paramref name="bound"/> - 1, or 0 if the bound is less than 1.</summary>
    public long Below(long bound) => bound <= 1 ? 0 : (long)Math.BigMul(Next(), (ulong)bound, out _);

    /// <summary>Returns a number from <c>min</c> to <c>max</c>, inclusive.</summary>
    public long Between(long min, long max) => min + Below(max - min + 1);

    /// <summary>Returns a roughly log-uniform duration between <c>min</c> and <c>min * 2^doublings</c>.</summary>
    public long AnyScale(long min, int doublings)
    {
        var scale = min << (int)Below(doublings);
        return scale + Below(scale);
    }

    public bool OneIn(long draws) => Below(draws) == 0;

    public T Of<T>(params ReadOnlySpan<T> choices) => choices[(int)Below(choices.Length)];

    /// <summary>The SplitMix64 finaliser, a bijection on 64-bit words.</summary>
    public static ulong Mix(ulong word)
    {
        word = (word ^ (word >> 30)) * 0xBF58476D1CE4E5B9UL;
        word = (word ^ (word >> 27)) * 0x94D049BB133111EBUL;
        return word ^ (word >> 31);
    }
}
