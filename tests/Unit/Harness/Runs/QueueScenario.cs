using System.Globalization;
using CsCheck;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Runs;

/// <summary>A store with one queue, and the load and the trouble that it meets. Times are in milliseconds.</summary>
/// <param name="Capacity">The requests that it serves per second.</param>
internal sealed record QueueScenario(int Capacity, IReadOnlyList<LoadStage> Stages)
{
    private const long Second = 1_000_000_000;

    // A constant rate is clearly below or above the capacity. In between, the true answer would depend on chance.
    private static readonly Gen<double> Bearable = Gen.Int[15, 70].Select(percent => percent / 100.0);
    private static readonly Gen<double> Excessive = Gen.Int[125, 250].Select(percent => percent / 100.0);
    private static readonly Gen<int> Capacities = Gen.Int[150, 400];
    private static readonly Gen<bool> Sometimes = Gen.Int[0, 3].Select(number => number == 0);

    public int RoundTrip { get; init; }

    /// <summary>The further time that every third request takes, because it goes to the node n2.</summary>
    public int SlowMember { get; init; }

    /// <summary>True if a request times out after half a second in the queue. The store still works on it.</summary>
    public bool TimesOut { get; init; }

    public int Retries { get; init; }

    /// <summary>When the store stops working, from the start of the measurement.</summary>
    public (int At, int For)? Fault { get; init; }

    /// <summary>When the whole machine stands still, from the start of the run.</summary>
    public (int At, int For)? Pause { get; init; }

    public ulong Seed { get; init; } = 1;

    public int Timeout => TimesOut ? RoundTrip + SlowMember + 500 : 60_000;

    /// <summary>Ramps from well below the capacity to well above it.</summary>
    public static Gen<QueueScenario> Ramps => WithTrouble(
        from capacity in Capacities
        from low in Gen.Int[10, 50]
        from high in Gen.Int[130, 220]
        from seconds in Gen.Int[16, 30]
        select new QueueScenario(capacity, [Stage(capacity, low / 100.0, high / 100.0, seconds)]));

    /// <summary>Up to four stages or ramps of any height, and then a long bearable one.</summary>
    public static Gen<QueueScenario> Shapes => WithFault(WithTrouble(Staged(Gen.Bool)));

    /// <summary>The same shapes, but below the capacity throughout.</summary>
    public static Gen<QueueScenario> Harmless =>
        WithTrouble(Staged(Gen.Const(false))).Select(scenario => scenario with { TimesOut = false });

    public int Millis => (int)(Stages.Sum(stage => stage.DurationNs) / 1_000_000);

    public string[] Options =>
    [
        "--rate=" + string.Join(" then ", Stages.Select(Text)), "--max-lag=1m", $"--timeout={Timeout}ms",
        $"--retries={Retries}", .. Fault is var (at, length) ? [$"--fault=pause:n0@{at}ms for {length}ms"] : (string[])[],
    ];

    /// <summary>Returns the times in nanoseconds at which the rate falls below the capacity.</summary>
    public IEnumerable<long> OverloadEnds()
    {
        long start = 0;
        var before = 0.0;
        foreach (var stage in Stages)
        {
            if (before > Capacity && stage.FromPerSecond < Capacity)
            {
                yield return start;
            }

            if (stage.FromPerSecond > Capacity && stage.ToPerSecond < Capacity)
            {
                var share = (stage.FromPerSecond - Capacity) / (stage.FromPerSecond - stage.ToPerSecond);
                yield return start + (long)(share * stage.DurationNs);
            }

            start += stage.DurationNs;
            before = stage.ToPerSecond;
        }
    }

    public override string ToString() =>
        $"capacity {Capacity}, round trip {RoundTrip}, slow member {SlowMember}, pause {Pause}, seed {Seed}: "
        + string.Join(' ', Options);

    private static Gen<QueueScenario> Staged(Gen<bool> isExcessive)
    {
        var level = isExcessive.SelectMany(isHigh => isHigh
            ? Gen.Select(Excessive, Gen.Int[2, 4], Sometimes) : Gen.Select(Bearable, Gen.Int[3, 12], Sometimes));
        return
            from capacity in Capacities
            from levels in level.Array[1, 4]
            from last in Gen.Select(Bearable, Gen.Int[12, 30], Gen.Const(false))
            select new QueueScenario(capacity, Join(capacity, [.. levels, last]));
    }

    private static List<LoadStage> Join(int capacity, (double Share, int Seconds, bool IsRamp)[] levels) =>
    [
        .. levels.Select((level, i) => Stage(
            capacity, level.IsRamp && i > 0 ? levels[i - 1].Share : level.Share, level.Share, level.Seconds)),
    ];

    private static Gen<QueueScenario> WithTrouble(Gen<QueueScenario> scenarios) =>
        from scenario in scenarios
        from roundTrip in Gen.OneOf<int>(0, 0, 60, 300)
        from slowMember in Gen.OneOf<int>(0, 0, 100, 600)
        from timesOut in Gen.Bool
        from retries in Gen.OneOf<int>(0, 0, 1, 3)
        from pause in Maybe(Gen.Int[2000, 25_000], Gen.Int[200, 1500])
        from seed in Gen.ULong[1, 1000]
        select scenario with
        {
            RoundTrip = roundTrip, SlowMember = slowMember, TimesOut = timesOut, Retries = retries, Pause = pause,
            Seed = seed,
        };

    private static Gen<QueueScenario> WithFault(Gen<QueueScenario> scenarios) =>
        from scenario in scenarios
        from fault in Maybe(Gen.Int[2000, scenario.Millis - 5000], Gen.Int[500, 3000])
        select scenario with { Fault = fault };

    private static Gen<(int At, int For)?> Maybe(Gen<int> at, Gen<int> length) =>
        Gen.Select(Sometimes, at, length, (happens, start, millis) => happens ? (start, millis) : ((int, int)?)null);

    private static LoadStage Stage(int capacity, double from, double to, int seconds) =>
        new(Math.Round(from * capacity), Math.Round(to * capacity), seconds * Second);

    private static string Text(LoadStage stage)
    {
        var from = stage.IsRamp ? string.Create(CultureInfo.InvariantCulture, $"{stage.FromPerSecond}..") : "";
        return string.Create(CultureInfo.InvariantCulture, $"{from}{stage.ToPerSecond} for {stage.DurationNs / Second}s");
    }
}
