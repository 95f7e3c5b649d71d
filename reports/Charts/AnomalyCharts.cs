using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Charts stale reads and lost writes over time, grouped by the node that served the request.</summary>
internal static class AnomalyCharts
{
    /// <summary>The maximum number of bars in a timeline. Adjacent windows are merged for longer runs.</summary>
    private const int MaxBars = 400;
    private const int MaxShares = 12;

    /// <summary>Returns timeline panels for lost writes and stale reads, if any occurred.</summary>
    public static IEnumerable<Panel> Panels(RunAnalysis analysis, TimeFrame frame) => new[]
    {
        Counts(analysis, frame, "Lost writes, by time of acknowledgement", row => row.LostWrites),
        Counts(analysis, frame, "Stale reads", row => row.StaleReads),
    }.OfType<Panel>();

    /// <summary>Charts the age and share of stale reads. Returns no chart if no read was stale.</summary>
    public static IEnumerable<Chart> Staleness(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        if (summary.Staleness.FirstOrDefault(row => row is { Phase: PhaseNames.Measured, StaleReads: > 0 })
            is not { } total)
        {
            return [];
        }

        TimeFrame frame = new(analysis);
        AnomalyRow[] rows = [.. Shown(analysis, frame).Where(row => row.StaleReads > 0)];
        PromiseFinding? promise = summary.Promises.FirstOrDefault(finding => finding.Promise == Promise.Staleness);
        double? bound = promise?.BoundNs / 1e6;
        List<Mark> marks = [.. frame.Background(), .. rows.GroupBy(row => row.Node).Select(node => new LineMark(
            [.. node.Select(row => analysis.Clock.Seconds(row.TNs))], [.. node.Select(row => row.AgeMaxNs / 1e6)],
            Of(node.Key).Tone) { Width = 0, DotRadius = 2.2, Opacity = 0.8, Name = Of(node.Key).Label })];
        List<LegendEntry> legend = [.. Legend(rows, LegendShape.Dot)];
        if (bound is double limit)
        {
            marks.Add(new RuleMark(true, limit, Tone.Vermilion) { Width = 1.5, Name = PromiseText.Of(promise!) });
            legend.Add(new LegendEntry(PromiseText.Of(promise!), Tone.Vermilion, LegendShape.Dashed));
        }

        Panel ages = new()
        {
            Title = "Age of the stalest read per 100 ms", X = frame.X, Height = 200, Marks = marks, Legend = legend,
            Y = AxisScales.FromZero("age in ms", rows.Select(row => row.AgeMaxNs / 1e6).Append(bound ?? 0).Max()),
        };
        string title = $"{Units.Percent(total.StaleShare)} of the reads were stale: "
            + $"p50 {Units.Nanos(total.AgeP50Ns)}, p99 {Units.Nanos(total.AgeP99Ns)}, max {Units.Nanos(total.AgeMaxNs)}";
        Panel[] panels = frame.WithFaultNames([ages, Shares(summary)]);
        return [new Chart("staleness", title, RunWords.Line(analysis.Run.Manifest), panels)];
    }

    /// <summary>Charts the highest shares of stale reads by phase and node, or by phase if nodes are unknown.</summary>
    private static Panel Shares(Summary summary)
    {
        StalenessRow[] rows =
            [.. summary.Staleness.Where(row => row.Phase != PhaseNames.Measured && PhaseNames.IsMeasured(row.Phase))];
        bool hasNodes = rows.Any(row => row is { StaleReads: > 0, Node: not StalenessRow.AllNodes });
        rows = [.. rows.Where(row => hasNodes == (row.Node != StalenessRow.AllNodes))];
        string which = rows.Length > MaxShares ? $": the {MaxShares} largest of {rows.Length}" : "";
        return BytesChart.Bars("Share of stale reads" + which, "percent of reads",
            [.. rows.Intersect(rows.OrderByDescending(row => row.StaleShare).Take(MaxShares)).Select(row =>
                (hasNodes ? $"{row.Phase}: {row.Node}" : row.Phase, (double?)row.StaleShare * 100, Of(row.Node).Tone))],
            percent => Units.Percent(percent / 100), [], 0) with { Height = 130 };
    }

    private static Panel? Counts(RunAnalysis analysis, TimeFrame frame, string title, Func<AnomalyRow, long> count)
    {
        long all = analysis.Run.Anomalies.Sum(count);
        if (all == 0)
        {
            return null;
        }

        AnomalyRow[] rows = [.. Shown(analysis, frame).Where(row => count(row) > 0)];
        long nanos = WindowSeries.WindowNs * (long)Math.Ceiling((frame.X.Max - frame.X.Min) * 10 / MaxBars);
        List<Mark> marks = [.. frame.Background()];
        double largest = 1;
        foreach (IGrouping<long, AnomalyRow> bar in rows.GroupBy(row => row.TNs / nanos))
        {
            (double x, double top) = (analysis.Clock.Seconds(bar.Key * nanos), 0);
            foreach (IGrouping<string, AnomalyRow> node in bar.GroupBy(row => row.Node))
            {
                marks.Add(new BoxMark(x, x + (nanos / 1e9), top, top += node.Sum(count), Of(node.Key).Tone)
                {
                    Name = Of(node.Key).Label, Value = node.Sum(count),
                });
            }

            largest = Math.Max(largest, top);
        }

        long outside = all - rows.Sum(count);
        return new Panel
        {
            Title = title + (outside == 0 ? "" : $" ({Units.Count(outside)} of {Units.Count(all)} outside this range)"),
            X = frame.X, Y = AxisScales.FromZero($"per {nanos / 1_000_000} ms", largest, minStep: 1), Height = 80,
            Marks = marks, Legend = [.. Legend(rows, LegendShape.Box)],
        };
    }

    private static IEnumerable<AnomalyRow> Shown(RunAnalysis analysis, TimeFrame frame) => analysis.Run.Anomalies.Where(
        row => analysis.Clock.Seconds(row.TNs + WindowSeries.WindowNs) > frame.X.Min
            && analysis.Clock.Seconds(row.TNs) < frame.X.Max);

    private static IEnumerable<LegendEntry> Legend(IEnumerable<AnomalyRow> rows, LegendShape shape) =>
        rows.Select(row => row.Node).Distinct().Order(StringComparer.Ordinal).Select(n => Of(n) with { Shape = shape });

    /// <summary>Returns a node's legend entry, in the same colour as in the resources chart.</summary>
    private static LegendEntry Of(string node) => byte.TryParse(node.TrimStart('n'), out byte number)
        ? new LegendEntry(node, Palette.Of(number)) : new LegendEntry("any node", Tone.Vermilion);
}
