using Testbed.Harness.Options;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Comparing;

/// <summary>
/// The defaults for a sweep over value sizes. Each run is short, because a sweep has many runs. The data set is large
/// enough to dominate a node's memory use, and the data rate is capped to suit a small machine.
/// </summary>
internal static class Sweep
{
    public const string Defaults =
        "workload a, a 3s warm-up, a 10s measurement, 256MiB of data (64 to 300000 records), and "
        + "2000 operations/s capped at 32MiB/s";

    private const long LoadedBytes = 256L << 20;
    private const long FewestRecords = 64;
    private const long MaxRecords = 300_000;
    private const double BytesPerSecond = 32 << 20;

    public static RunSpec DefaultsOf(long valueBytes) => RunSpec.Empty
        .With(Flags.Workload, "a")
        .With(Flags.Duration, 10_000_000_000)
        .With(Flags.Warmup, 3_000_000_000)
        .With(Flags.Records, Math.Clamp(LoadedBytes / valueBytes, FewestRecords, MaxRecords))
        .With(Flags.Rate, LoadShape.Of(Math.Min(Flags.DefaultRate, BytesPerSecond / valueBytes)))
        .AsDefaults();
}
