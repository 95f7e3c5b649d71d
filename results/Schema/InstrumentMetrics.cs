using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>The harness's own overhead during the measurement phase.</summary>
/// <param name="CpuMicrosPerOperation">The CPU time of the harness, its generators and client programs.</param>
/// <param name="ProxyCpuMicrosPerOperation">The CPU time of the link proxy, or null if there was no proxy or it was not
/// measured.</param>
/// <param name="Warning">A warning that the generator, not the store, was the bottleneck. Null if there is no sign of
/// that.</param>
public sealed record InstrumentMetrics(
    double CpuMicrosPerOperation, double? ProxyCpuMicrosPerOperation, string? Warning);

/// <summary>CPU steal time and CPU usage by other processes, averaged over the measurement phase.</summary>
/// <param name="OtherCpus">The CPUs used by other programs, or null if not measured.</param>
/// <param name="Spans">The periods in which this usage disturbed the run.</param>
public sealed record DisturbanceMetrics(
    double Cpus, double? OtherCpus, double StolenCpus, IReadOnlyList<DisturbedSpan> Spans)
{
    /// <summary>
    /// The number of periods in which the harness's cgroup was throttled by its CPU quota, or null if it never was.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? ThrottledPeriods { get; init; }
}

/// <summary>A continuous period of CPU contention from outside the run, with the average CPU capacity lost.</summary>
public sealed record DisturbedSpan(long FromNs, long UntilNs, double? OtherCpus, double StolenCpus);
