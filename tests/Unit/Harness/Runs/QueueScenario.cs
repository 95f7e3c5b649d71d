using System.Globalization;
using CsCheck;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Runs;

/// <summary>A store with one queue, and the load and the trouble that it meets. Times are in milliseconds.</summary>
/// <param name="Capacity">The rate of the workload at which the queue is saturated.</param>
internal sealed record QueueScenario(int Capacity, IReadOnlyList<LoadStage> Stages)
{
    private const long Second = 1_000_000_000;

    // A constant rate is clearly below or above the capacity. In between, the true answer would depend on chance.
    private static readonly Gen<double> Bearable = Gen.Int[15, 70].Select(percent => percent / 100.0);
    private static readonly Gen<double> Excessive = Gen.Int[125, 250].Select(percent => percent / 100.0);
    private static readonly Gen<int> Capacities = Gen.Int[150, 400];
    private static readonly Gen<int> Lateness = Gen.OneOf(Gen.Int[0, 50], Gen.Int[500, 2500], Gen.Int[2500, 8000]);
    private static readonly Gen<bool> Sometimes = Gen.Int[0, 3].Select(number => number == 0);

    /// <summary>The workload a, with 50 % writes, or b, with 5 %.</summary>
    public string Workload { get; init; } = "b";

    /// <summary>The only kind that has to queue, or empty if both do. The other kind takes a millisecond.</summary>
    public string Bottleneck { get; init; } = "";

    /// <summary>From when, in the measurement, requests take 20 times as long. An empty kind means both.</summary>
    public (int At, string Kind)? Slowdown { get; init; }

    public int RoundTrip { get; init; }

    /// <summary>The further time that every third request takes, because it goes to the node n2.</summary>
    public int SlowMember { get; init; }

    /// <summary>True if a request times out after <see cref="Patience"/>. The store still works on it.</summary>
    public bool TimesOut { get; init; }

    public int Retries { get; init; }

    /// <summary>When the store stops working, from the start of the measurement.</summary>
    public (int At, int For)? Fault { get; init; }

    /// <summary>A pause of the node n1, which the store does not need.</summary>
    public (int At, int For)? OtherFault { get; init; }

    /// <summary>The times from the start of each fault until its evidence arrives.</summary>
    public (int OfFault, int OfOther) Confirmation { get; init; }

    /// <summary>When the whole machine stands still, from the start of the run.</summary>
    public (int At, int For)? Pause { get; init; }

    public ulong Seed { get; init; } = 1;

    /// <summary>The share of the requests that have to queue.</summary>
    public double QueuedShare => (Bottleneck, Workload) switch
    {
        ("", _) => 1,
        (_, "a") => 0.5,
        (KindNames.Writes, _) => 0.05,
        _ => 0.95,
    };

    /// <summary>The time that the server needs for one request of the queue.</summary>
    public TimeSpan Turn => TimeSpan.FromSeconds(1 / (QueuedShare * Capacity));

    /// <summary>The wait in the queue after which a request times out. Random arrivals alone do not cause it.</summary>
    public int Patience => Math.Max(500, (int)(20 * Turn).TotalMilliseconds);

    public int Timeout => TimesOut ? RoundTrip + SlowMember + Patience : 60_000;

    /// <summary>Ramps from well below the capacity to well above it.</summary>
    public static Gen<QueueScenario> Ramps => WithTrouble(
        from capacity in Capacities
        from low in Gen.Int[10, 50]
        from high in Gen.Int[130, 220]
        from seconds in Gen.Int[16, 30]
        select new QueueScenario(capacity, [Stage(capacity, low / 100.0, high / 100.0, seconds)]));

    /// <summary>Ramps at which only the reads or only the writes saturate, down to ten writes per second.</summary>
    public static Gen<QueueScenario> RampsOfOneKind => WithTrouble(
        from workload in Gen.OneOf<string>("a", "b")
        from kind in Gen.OneOf<string>(KindNames.Reads, KindNames.Writes, KindNames.Writes)
        let isRare = (workload, kind) is ("b", KindNames.Writes)
        from capacity in workload == "a" ? Gen.Int[300, 500] : Gen.Int[200, 400]
        from low in Gen.Int[10, 50]
        from high in isRare ? Gen.Int[220, 350] : Gen.Int[130, 220]
        from seconds in Gen.Int[16, 30]
        select new QueueScenario(capacity, [Stage(capacity, low / 100.0, high / 100.0, seconds)])
        {
            Workload = workload, Bottleneck = kind,
        });

    /// <summary>Up to four stages or ramps of any height, and then a long bearable one.</summary>
    public static Gen<QueueScenario> Shapes => WithFault(WithTrouble(Staged(Capacities, Gen.Bool)));

    /// <summary>The same shapes for a store whose writes are its limit.</summary>
    public static Gen<QueueScenario> ShapesOfOneKind => WithFault(WithTrouble(Staged(Gen.Int[300, 500], Gen.Bool)))
        .Select(scenario => scenario with { Workload = "a", Bottleneck = KindNames.Writes });

    /// <summary>The same shapes, but below the capacity throughout.</summary>
    public static Gen<QueueScenario> Harmless =>
        WithTrouble(Staged(Capacities, Gen.Const(false))).Select(scenario => scenario with { TimesOut = false });

    /// <summary>
    /// A store that stays slower from a spike or a fault on, although the rate is no higher than before. The spike
    /// may be below its capacity.
    /// </summary>
    public static Gen<QueueScenario> Slowdowns =>
        from capacity in Gen.OneOf<int>(400, 1000, 4000)
        from rate in Gen.Int[100, 200]
        from before in Gen.Int[4, 8]
        from height in Gen.OneOf<int>(0, 60, 130)
        from after in Gen.Select(Gen.OneOf<int>(100, 100, 70), Gen.Int[10, 14])
        from kind in Gen.OneOf<string>("", "", KindNames.Reads, KindNames.Writes)
        from roundTrip in Gen.OneOf<int>(0, 0, 0, 60)
        from pause in Maybe(Gen.Int[2000, 18_000], Gen.Int[200, 1500])
        from seed in Gen.ULong[1, 1000]
        let stages = height == 0 ? (LoadStage[])[Stage(rate, 1, 1, before + 1 + after.Item2)] :
        [
            Stage(rate, 1, 1, before), Stage(capacity, height / 100.0, height / 100.0, 1),
            Stage(rate, after.Item1 / 100.0, after.Item1 / 100.0, after.Item2),
        ]
        select new QueueScenario(capacity, stages)
        {
            Slowdown = ((1000 * before) + 500, kind), Fault = height == 0 ? (1000 * before, 1000) : null,
            RoundTrip = roundTrip, Pause = pause, Seed = seed,
        };

    /// <summary>Two faults whose evidence may arrive in either order, or only after the measurement.</summary>
    public static Gen<QueueScenario> LateFaults =>
        from at in Gen.Int[1000, 11_800]
        from otherAt in Gen.Int[Math.Max(500, at - 3000), Math.Min(11_800, at + 3000)]
        from confirmation in Gen.Select(Lateness, Lateness)
        from length in Gen.Select(Gen.Int[100, 4000], Gen.Int[100, 4000])
        from seed in Gen.ULong[1, 1000]
        select new QueueScenario(200, [Stage(50, 1, 1, 12)])
        {
            Fault = (at, Math.Min(confirmation.Item1 + length.Item1, 12_000 - at)),
            OtherFault = (otherAt, Math.Min(confirmation.Item2 + length.Item2, 12_000 - otherAt)),
            Confirmation = confirmation, Seed = seed,
        };

    public int Millis => (int)(Stages.Sum(stage => stage.DurationNs) / 1_000_000);

    public string[] Options =>
    [
        "--rate=" + string.Join(" then ", Stages.Select(Text)), "--max-lag=1m", $"--timeout={Timeout}ms",
        $"--retries={Retries}", $"--workload={Workload}", .. FaultOption("n0", Fault), .. FaultOption("n1", OtherFault),
        .. OtherFault is null ? [] : (string[])["--nodes=5"],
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
        $"capacity {Capacity} {Bottleneck}, round trip {RoundTrip}, slow member {SlowMember}, slowdown {Slowdown}, "
        + $"confirmation {Confirmation}, pause {Pause}, seed {Seed}: {string.Join(' ', Options)}";

    private static string[] FaultOption(string node, (int At, int For)? fault) =>
        fault is var (at, length) ? [$"--fault=pause:{node}@{at}ms for {length}ms"] : [];

    private static Gen<QueueScenario> Staged(Gen<int> capacities, Gen<bool> isExcessive)
    {
        var level = isExcessive.SelectMany(isHigh => isHigh
            ? Gen.Select(Excessive, Gen.Int[2, 4], Sometimes) : Gen.Select(Bearable, Gen.Int[3, 12], Sometimes));
        return
            from capacity in capacities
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
        from lateShare in Gen.OneOf<int>(0, 0, 50, 90)
        select scenario with { Fault = fault, Confirmation = (fault?.For * lateShare / 100 ?? 0, 0) };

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
