namespace Testbed.Faults;

/// <summary>
/// The intensity of random faults: how often they occur, how long they last and how many nodes they hit.
/// </summary>
public sealed record ChaosLevel
{
    private const long Milli = 1_000_000;

    private ChaosLevel(string name) => Name = name;

    /// <summary>Faults hit one node at a time, with time to recover in between.</summary>
    public static ChaosLevel Mild { get; } = new("mild")
    {
        IsOneAtATime = true, Gap = (4_000 * Milli, 10_000 * Milli), Length = (1_000 * Milli, 4_000 * Milli),
    };

    /// <summary>Occasional faults hit up to as many nodes as the cluster tolerates.</summary>
    public static ChaosLevel Rough { get; } = new("rough")
    {
        Gap = (1_500 * Milli, 6_000 * Milli), Length = (1_000 * Milli, 6_000 * Milli),
    };

    /// <summary>Frequent faults hit up to as many nodes as the cluster tolerates.</summary>
    public static ChaosLevel Brutal { get; } = new("brutal")
    {
        Gap = (300 * Milli, 2_000 * Milli), Length = (500 * Milli, 8_000 * Milli),
    };

    /// <summary>All levels, the mildest first.</summary>
    public static IReadOnlyList<ChaosLevel> All { get; } = [Mild, Rough, Brutal];

    public string Name { get; }

    /// <summary>True if a fault starts only after the previous one is healed.</summary>
    public bool IsOneAtATime { get; private init; }

    /// <summary>The minimum and maximum time between faults, in nanoseconds.</summary>
    public (long Min, long Max) Gap { get; private init; }

    /// <summary>The minimum and maximum duration of a fault, in nanoseconds.</summary>
    public (long Min, long Max) Length { get; private init; }

    public override string ToString() => Name;
}
