using System.Text.Json.Serialization;
using CsvHelper;

namespace Testbed.Results;

/// <summary>
/// A row of <c>stages.csv</c>: one stage of the load, or one step of a ramp. Goodput counts the responses that arrived
/// in that time, so that a growing backlog shows. All other figures cover the operations that were due in it.
/// </summary>
/// <param name="Stage">The number of the stage, from 1.</param>
/// <param name="Step">The number of the step within a ramp, from 1, or 0 for a whole stage.</param>
/// <param name="AttemptsPerSecond">The rate of the first attempts and retries that were sent.</param>
/// <param name="LatencyP50Us">The median over the answered operations.</param>
/// <param name="OfferedP50Us">The median over all operations, or null if it falls among the unanswered.</param>
/// <param name="LimitedBy">One of <see cref="StageLimits"/>.</param>
/// <param name="Behind">One of <see cref="KindNames"/> if only that kind fell behind. Otherwise empty.</param>
/// <param name="ReadsP50Us">The median over the answered reads.</param>
[CsvRecord]
public sealed partial record StageRow(
    [CsvColumn("stage")] int Stage,
    [CsvColumn("step")] int Step,
    [CsvColumn("start_ns")] long StartNs,
    [CsvColumn("end_ns")] long EndNs,
    [CsvColumn("planned_per_second")] double PlannedPerSecond,
    [CsvColumn("offered_per_second")] double OfferedPerSecond,
    [CsvColumn("attempts_per_second")] double AttemptsPerSecond,
    [CsvColumn("goodput_per_second")] double GoodputPerSecond,
    [CsvColumn("offered")] long Offered,
    [CsvColumn("failed")] long Failed,
    [CsvColumn("unknown")] long Unknown,
    [CsvColumn("shed")] long Shed,
    [CsvColumn("latency_p50_us")] double? LatencyP50Us,
    [CsvColumn("latency_p99_us")] double? LatencyP99Us,
    [CsvColumn("offered_p50_us")] double? OfferedP50Us,
    [CsvColumn("offered_p99_us")] double? OfferedP99Us,
    [CsvColumn("limited_by")] string LimitedBy,
    [CsvColumn("behind")] string Behind = "",
    [CsvColumn("writes_planned_per_second")] double WritesPlannedPerSecond = 0,
    [CsvColumn("writes_goodput_per_second")] double WritesGoodputPerSecond = 0,
    [CsvColumn("reads_p50_us")] double? ReadsP50Us = null,
    [CsvColumn("reads_p99_us")] double? ReadsP99Us = null,
    [CsvColumn("writes_p50_us")] double? WritesP50Us = null,
    [CsvColumn("writes_p99_us")] double? WritesP99Us = null)
{
    [CsvIgnore]
    [JsonIgnore]
    public bool KeptUp => LimitedBy == StageLimits.None;

    /// <summary>Returns the constant stages and the steps of the ramps, in order.</summary>
    public static List<StageRow> Finest(IReadOnlyList<StageRow> rows)
    {
        HashSet<int> ramps = [.. rows.Where(row => row.Step > 0).Select(row => row.Stage)];
        return [.. rows.Where(row => row.Step > 0 || !ramps.Contains(row.Stage))];
    }
}

/// <summary>Names the reason why fewer operations were answered than offered.</summary>
public static class StageLimits
{
    public const string None = "none";

    public const string Store = "store";

    /// <summary>The generator fell behind its schedule, or reached its limit of operations in flight.</summary>
    public const string Harness = "harness";

    /// <summary>Operations waited for the client's connections, while the store was about as fast as before.</summary>
    public const string Pool = "pool";
}

/// <summary>A peak of the rate, and the recovery from it. <see cref="RecoveryMetrics"/> has more detail.</summary>
/// <param name="ObservedNs">The time from its end until the next spike or the end of the measurement.</param>
/// <param name="RecoveryNs">The time from its end until normal service began, or null if it did not.</param>
/// <param name="IsMeasured">False if the run was too short before or after the spike to show a recovery.</param>
/// <param name="IsGoodputBack">True if goodput was normal at the end of the observed time, whatever the latency.
/// </param>
public sealed record SpikeMetrics(
    long StartNs, long EndNs, long ObservedNs, long? RecoveryNs, bool IsMeasured, bool IsGoodputBack);
