using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// The values that checks read from the time in which a node is down, or from the time after its return. Unknown values
/// are null.
/// </summary>
/// <param name="analysis">The run.</param>
/// <param name="start">The start of the period, in seconds since measurement began.</param>
/// <param name="end">The end of the period.</param>
internal sealed class RunPeriod(RunAnalysis analysis, double start, double end)
{
    /// <summary>
    /// The time after a recovery that is not judged, in which a backlog drains and the node warms up again. At least as
    /// much time must remain.
    /// </summary>
    private const double SettlingSeconds = 0.5;

    private const double WindowSeconds = WindowSeries.WindowNs / 1e9;

    public double Seconds => end - start;

    /// <summary>
    /// The geometric mean of the median read and write latencies, so that slow writes do not hide a change in reads.
    /// </summary>
    public double? MedianMicros
    {
        get
        {
            double? reads = MedianMicrosOf(analysis.Reads);
            double? writes = MedianMicrosOf(analysis.Writes);
            return reads * writes is double product ? Math.Sqrt(product) : reads ?? writes;
        }
    }

    /// <summary>The CPU time per operation of the nodes that ran throughout.</summary>
    public double? CpuMicros
    {
        get
        {
            if (SamplesBetween(start, end) is not [var first, .., var last])
            {
                return null;
            }

            double[] used = [.. Changes(first, last, row => row.CpuSeconds).Where(seconds => seconds >= 0)];
            double operations = (RateOf(analysis.Reads) + RateOf(analysis.Writes)) * (last.Key - first.Key);
            return used.Length == 0 ? null : Units.Finite(used.Sum() * 1e6 / operations);
        }
    }

    /// <summary>
    /// The largest growth of any node's memory, from before the first fault until the end of the period. A sum over the
    /// nodes would hide growth behind the memory that the killed node gave up.
    /// </summary>
    public double? MemoryGrowth
    {
        get
        {
            if (SampleBeforeFault is not { } before || SamplesBetween(start, end) is not [.., var last])
            {
                return null;
            }

            return Changes(before, last, row => row.RssBytes).Max(bytes => (double?)Math.Max(0, bytes));
        }
    }

    /// <summary>The memory of the largest node before the first fault.</summary>
    public double? MemoryBeforeFault => SampleBeforeFault?.Max(row => row.RssBytes);

    private IGrouping<double, NodeRow>? SampleBeforeFault => SamplesBetween(
        double.NegativeInfinity, analysis.Clock.Phases.FirstOrDefault(IsDown).Start).LastOrDefault();

    /// <summary>Returns the time from the first fault until its healing begins, or null if there is no fault.</summary>
    public static RunPeriod? WhileDown(RunAnalysis run)
    {
        ReportPhase[] down = [.. run.Clock.Phases.SkipWhile(phase => !IsDown(phase)).TakeWhile(IsDown)];
        return down.Length == 0 ? null : new RunPeriod(run, down[0].Start, down[^1].End);
    }

    /// <summary>Returns the settled time after the last recovery, or null if the load ended too early.</summary>
    public static RunPeriod? AfterRecovery(RunAnalysis run)
    {
        ReportPhase recovered = run.Clock.Phases.LastOrDefault(phase => phase.Name == PhaseNames.Recovered);
        bool isLongEnough = recovered.End - recovered.Start >= 2 * SettlingSeconds;
        return isLongEnough ? new RunPeriod(run, recovered.Start + SettlingSeconds, recovered.End) : null;
    }

    private static bool IsDown(ReportPhase phase) => phase.Name is PhaseNames.Fault or PhaseNames.Degraded;

    /// <summary>Returns the change of a value for each node that has it in both samples.</summary>
    private static IEnumerable<double> Changes(
        IEnumerable<NodeRow> first, IEnumerable<NodeRow> last, Func<NodeRow, double?> value) =>
        first.Join(last, row => row.Node, row => row.Node, (before, after) => value(after) - value(before))
            .OfType<double>();

    private IGrouping<double, NodeRow>[] SamplesBetween(double from, double until) =>
    [
        .. analysis.Run.Nodes.GroupBy(row => analysis.Clock.Seconds(row.TNs))
            .Where(sample => sample.Key >= from && sample.Key < until).OrderBy(sample => sample.Key),
    ];

    private double? MedianMicrosOf(WindowSeries series)
    {
        double[] medians = [.. Within(series, series.P50Us).Where(double.IsFinite)];
        return medians.Length == 0 ? null : Quantiles.Median(medians);
    }

    private double RateOf(WindowSeries series) => Within(series, series.All).DefaultIfEmpty().Average() / WindowSeconds;

    private IEnumerable<T> Within<T>(WindowSeries series, T[] values) =>
        values.Where((_, i) => series.Seconds[i] >= start && series.Seconds[i] + WindowSeconds <= end);
}
