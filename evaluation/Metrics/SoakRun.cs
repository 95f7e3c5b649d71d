using System.Globalization;
using Testbed.Judging;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <param name="Seconds">The time since measurement began.</param>
internal readonly record struct TimedValue(double Seconds, double Value);

/// <summary>
/// The values that checks read from a run. Time series end at its first fault. Unknown values are null or omitted.
/// </summary>
internal sealed class SoakRun(RunAnalysis analysis)
{
    private const double WindowSeconds = WindowSeries.WindowNs / 1e9;

    public RunData Run => analysis.Run;

    public Footprint? Footprint => Run.Summary.Footprint;

    /// <summary>The measured duration before the first fault.</summary>
    public double Seconds { get; } = analysis.Clock.Phases.FirstOrDefault(phase => phase.Name == PhaseNames.Steady).End;

    /// <summary>
    /// True for an open-loop run. In a closed loop the faster side writes more, so accumulated memory and disk use are
    /// not comparable.
    /// </summary>
    public bool HasFixedRate => Run.Manifest.Load.FixedRate is not null;

    public IEnumerable<TimedValue> Memory => OfAllNodes(row => row.RssBytes);

    /// <summary>The growth of resident memory from the loading of the records until late in the run.</summary>
    public double? MemoryGrowth =>
        LateMedian(Memory) - Footprint?.LoadedRssBytes is double grown ? Math.Max(0, grown) : null;

    public IEnumerable<TimedValue> DiskKept => (Footprint?.DataSizes ?? [])
        .Select(size => new TimedValue(analysis.Clock.Seconds(size.AtNs), size.Bytes));

    /// <summary>Bytes written to disk since the nodes started.</summary>
    public IEnumerable<TimedValue> DiskWritten => OfAllNodes(row => row.DiskWriteBytes);

    public IEnumerable<TimedValue> Descriptors => Handles(sample => sample.Descriptors);

    public IEnumerable<TimedValue> Threads => Handles(sample => sample.Threads);

    /// <summary>
    /// The longest stall after the first fault, including stalls caused by late failure detection or by the node
    /// rejoining.
    /// </summary>
    public double? FaultStallMicros => analysis.StallNs / 1e3;

    /// <summary>True if <see cref="FaultStallMicros"/> is an outage that began once a node was restarted.</summary>
    public bool StallsAtReturn => analysis.Outages.Any(outage =>
        outage.StartNs >= Run.Faults.Min(fault => fault.HealRequestedNs) && outage.LengthNs / 1e3 >= FaultStallMicros);

    public RunPeriod? WhileDown => RunPeriod.WhileDown(analysis);

    public RunPeriod? AfterRecovery => RunPeriod.AfterRecovery(analysis);

    /// <summary>The fraction of unanswered operations in the whole run, including the time after its faults.</summary>
    public double? NotOkShare => PhaseValues.NotOkShare(analysis);

    public long Attempted => analysis.Attempted;

    /// <summary>
    /// Estimates the writes between the loading of the records and the time of a <see cref="LateMedian"/>, which is
    /// the middle of the last third.
    /// </summary>
    public double WritesUntilLate
    {
        get
        {
            string? records = Run.Manifest.WorkloadProperties.GetValueOrDefault("recordcount");
            long loaded = long.TryParse(records, CultureInfo.InvariantCulture, out long count) ? count : 0;
            long measured = Operations.Where(each => OperationNames.IsWrite(each.Operation)).Sum(each => each.Ok);
            return Run.Summary.Check.AcknowledgedWrites - loaded - (measured / 6.0);
        }
    }

    /// <summary>Node CPU time per operation, for each second.</summary>
    public IEnumerable<TimedValue> CpuMicros
    {
        get
        {
            TimedValue[] used = [.. CpuSeconds.Where(at => at.Seconds >= 0).DistinctBy(at => Math.Round(at.Seconds))];
            return used.Zip(used.Skip(1), (from, to) => new TimedValue(to.Seconds, CpuMicrosBetween(from, to)));
        }
    }

    public double? LateCpuMicros =>
        Late(CpuSeconds) is [var first, .., var last] ? Units.Finite(CpuMicrosBetween(first, last)) : null;

    public IEnumerable<TimedValue> ReadP50Micros => Windows(analysis.Reads, (series, i) => series.P50Us[i]);

    public IEnumerable<TimedValue> WriteP50Micros => Windows(analysis.Writes, (series, i) => series.P50Us[i]);

    public IEnumerable<TimedValue> P99Micros => WorstOf(Windows((series, i) => series.P99Us[i]));

    /// <summary>The highest latency in each window, minus any pause in the harness itself.</summary>
    public IEnumerable<TimedValue> StallMicros
    {
        get
        {
            ILookup<long, PauseRow> pauses = Run.Pauses.ToLookup(pause => pause.TNs / PauseRow.WindowNanos);
            return
                from wait in WorstOf(Windows((series, i) => series.MaxUs[i]))
                where wait.Seconds + WindowSeconds + (wait.Value / 1e6) < Seconds || Run.Faults.Count == 0
                let window = analysis.Clock.Nanos(wait.Seconds + (WindowSeconds / 2)) / PauseRow.WindowNanos
                let pauseNs = pauses[window].Concat(pauses[window + 1]).Max(pause => (long?)pause.LongestNs) ?? 0
                select wait with { Value = Math.Max(0, wait.Value - (pauseNs / 1e3)) };
        }
    }

    public IEnumerable<TimedValue> GoodputPerSecond => Windows((series, i) => series.Good[i] / WindowSeconds)
        .GroupBy(each => each.Seconds, (seconds, same) => new TimedValue(seconds, same.Sum(each => each.Value)));

    public IEnumerable<TimedValue> FailedShares => PerSecond((series, i) => series.All[i]).Zip(
        PerSecond((series, i) => series.Answered[i]), (all, ok) => all with { Value = 1 - (ok.Value / all.Value) });

    public long Offered => Operations.Sum(each => each.Offered);

    public double? Goodput => Offered > 0 ? Operations.Sum(each => each.GoodputPerSecond) : null;

    /// <summary>
    /// The fraction of operations that failed. Excludes the second before a fault, because a kill fails the operations
    /// in flight.
    /// </summary>
    public double? FailedShare => Run.Faults.Count > 0
        ? FailedShares.Where(at => at.Seconds + 1.5 < Seconds).Average(at => Units.Finite(at.Value))
        : Units.Finite(1 - ((double)Operations.Sum(each => each.Answered) / Offered));

    /// <summary>The time from restarting a killed node until it caught up, or infinity if it never did.</summary>
    public double? RecoveryMicros => Run.Faults
        .Where(row => row.Kind == Faults.FaultKinds.Kill.Name && row.HealRequestedNs is not null)
        .Join(Run.Summary.Faults, row => row.Id, kill => kill.Id, (row, kill) => kill.CaughtUpNs - row.HealRequestedNs)
        .Max(nanos => (double?)(nanos / 1e3 ?? double.PositiveInfinity));

    private IEnumerable<OperationSummary> Operations => analysis.Ordered(PhaseNames.Steady);

    private IEnumerable<TimedValue> CpuSeconds => OfAllNodes(row => row.CpuSeconds);

    /// <summary>
    /// Returns the percentile for the slowest operation type. Failures are excluded because they have a separate check.
    /// </summary>
    public double? Latency(LatencyPoint point, string phase = PhaseNames.Steady) =>
        analysis.Ordered(phase).Max(point.Good);

    /// <summary>
    /// Returns a count of handles near the end of the load. Saturation rounds have none, because a faster build may
    /// need more.
    /// </summary>
    public double? LateHandles(Func<HandleSample, long?> count) => Run.Round.Load switch
    {
        { IsSoak: true } => LateMedian(Handles(count)),
        { IsAtPeak: true } => null,
        _ => Footprint?.Handles?.Select(count).LastOrDefault(),
    };

    /// <summary>Returns the median over the last third of the period before the first fault.</summary>
    public double? LateMedian(IEnumerable<TimedValue> values) =>
        Late(values) is [_, ..] late ? Quantiles.Median([.. late.Select(each => each.Value)]) : null;

    private static IEnumerable<TimedValue> WorstOf(IEnumerable<TimedValue> windows) =>
        windows.GroupBy(each => each.Seconds, (_, same) => same.MaxBy(each => each.Value)).OrderBy(at => at.Seconds);

    private TimedValue[] Late(IEnumerable<TimedValue> values) => [.. values.Where(at => at.Seconds >= Seconds * 2 / 3)];

    private double CpuMicrosBetween(TimedValue from, TimedValue to) =>
        (to.Value - from.Value) * 1e6 / (to.Seconds - from.Seconds) / (Offered / Seconds);

    private IEnumerable<TimedValue> Handles(Func<HandleSample, long?> count) =>
        from sample in Footprint?.Handles ?? []
        let seconds = analysis.Clock.Seconds(sample.AtNs)
        where seconds <= Seconds && count(sample) is not null
        select new TimedValue(seconds, count(sample)!.Value);

    private IEnumerable<TimedValue> OfAllNodes(Func<NodeRow, double?> value) =>
        from row in Run.Nodes
        group value(row) by analysis.Clock.Seconds(row.TNs) into sample
        where sample.Key <= Seconds && sample.Count() == Run.Manifest.Nodes && !sample.Contains(null)
        select new TimedValue(sample.Key, sample.Sum() ?? 0);

    private IEnumerable<TimedValue> PerSecond(Func<WindowSeries, int, double> count) =>
        from window in Windows(count)
        group window.Value by Math.Floor(window.Seconds) into second
        select new TimedValue(second.Key, second.Sum());

    private IEnumerable<TimedValue> Windows(Func<WindowSeries, int, double> value) =>
        Windows(analysis.Reads, value).Concat(Windows(analysis.Writes, value));

    private IEnumerable<TimedValue> Windows(WindowSeries series, Func<WindowSeries, int, double> value) =>
        series.Seconds.Select((seconds, i) => new TimedValue(seconds, value(series, i)))
            .Where(at => at.Seconds >= 0 && at.Seconds + WindowSeconds <= Seconds && !double.IsNaN(at.Value));
}
