using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// Describes the distance to the store, and the time that operations waited in the client's own pool.
/// </summary>
public static class PoolText
{
    /// <summary>The mark of a point in a sweep at which the pool limited the load.</summary>
    internal const string Mark = "*";

    /// <summary>What to do if operations found no free connection.</summary>
    public const string Remedy = "lower --rate, or allow more connections with --client-setting pool_size=N";

    internal const string Advice = "raise the client setting 'pool_size'";

    private const string Limited = "the client's connections limited the load";

    /// <summary>Returns the clause for the verdict line, or null if the pool did not limit the load.</summary>
    public static string? Limit(PoolWaitMetrics? wait) => wait is not { ClientLimited: true } ? null
        : $"{Limited}: {Units.Percent(wait.ShareOfLatency)} of the latency was spent waiting for one";

    /// <summary>Explains why a run did not send its load.</summary>
    public static string Unsent(PoolWaitMetrics wait) =>
        $"{Limited}: {Units.Percent((double)wait.GaveUp / wait.Operations)} of the operations found none free, and "
        + "were never sent";

    internal static bool IsLimited(Summary run) => run.PoolWait is { ClientLimited: true };

    /// <summary>Returns the warning for a report on several runs, or null if the pool limited none.</summary>
    internal static string? Caution(IReadOnlyCollection<Summary> runs) => runs.Count(IsLimited) is > 0 and int count
        ? $"Warning: in {count} of {Units.Count(runs.Count, "run")} {Limited}, not the store; {Advice}." : null;

    internal static string[] RoundTrip(Summary run) =>
        run.RoundTripNs is long nanos ? [$"the round trip to the store is {Units.Nanos(nanos)}"] : [];

    internal static string[] Wait(Summary run)
    {
        // Waits of fewer operations do not reach the 99th percentile.
        if (run.PoolWait is not { } wait || (wait.Waited < wait.Operations / 100 && wait.GaveUp == 0))
        {
            return [];
        }

        string line = $"{Units.Percent((double)wait.Waited / wait.Operations)} of the operations waited for a connection "
            + $"of the client, for {Units.Micros(wait.MeanUs)} on average; the latencies above include that";
        return [wait.ClientLimited ? $"{line}; to avoid it, {Advice}" : line];
    }
}
