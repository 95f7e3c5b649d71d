namespace Testbed.Workloads;

public enum ArrivalKind : byte
{
    /// <summary>Independent arrivals with exponentially distributed intervals.</summary>
    Poisson = 0,

    Constant = 1,
}

/// <summary>
/// Generates the intended start times of an open-loop load, as non-decreasing nanoseconds since its start.
/// Deterministic and not thread-safe.
/// </summary>
public sealed class ArrivalSchedule
{
    /// <summary>The time of arrivals after a load has ended at the rate 0. Adding a start cannot overflow it.</summary>
    private const double NeverNanos = long.MaxValue / 2;

    private readonly SeededRandom? _random;
    private readonly double _gap;
    private readonly LoadShape? _varying;
    private double _now;
    private long _count;

    private ArrivalSchedule(double ratePerSecond, SeededRandom? random)
    {
        _random = random;
        _gap = ratePerSecond is > 0 and <= 1e8 ? 1e9 / ratePerSecond : throw new ArgumentOutOfRangeException(
            nameof(ratePerSecond), ratePerSecond, "the rate must be greater than 0 and at most 100,000,000 per second");
    }

    private ArrivalSchedule(LoadShape varying, SeededRandom? random) =>
        (_varying, _random, _gap) = (varying, random, 1);

    /// <summary>Creates a schedule with equal intervals. The first arrival is at time 0.</summary>
    public static ArrivalSchedule Constant(double ratePerSecond) => new(ratePerSecond, null);

    /// <summary>Creates a schedule with exponentially distributed intervals.</summary>
    public static ArrivalSchedule Poisson(double ratePerSecond, ulong seed) =>
        new(ratePerSecond, SeededRandom.For(seed, 6));

    /// <summary>
    /// Creates a schedule whose rate changes. It draws arrivals at a mean distance of one operation, and the shape
    /// converts their positions to times.
    /// </summary>
    public static ArrivalSchedule Varying(LoadShape shape, ArrivalKind arrival, ulong seed) =>
        new(shape, arrival == ArrivalKind.Constant ? null : SeededRandom.For(seed, 6));

    public long NextNanos()
    {
        // At a constant rate, compute the time from the count so that rounding errors do not accumulate.
        _now = _random is null ? _count++ * _gap : _now + (-StableMath.Log(1 - _random.NextUnit()) * _gap);
        return (long)(_varying is null ? _now : Math.Min(NeverNanos, _varying.NanosFor(_now)));
    }
}
