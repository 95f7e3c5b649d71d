using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Charts the latency distribution of each phase, with separate panels for reads and writes.</summary>
internal static class LatencySpectrumChart
{
    public static Chart Build(RunAnalysis analysis)
    {
        IReadOnlyList<string> phases = PhasesToDraw(analysis);
        LatencyRow[] rows = [.. analysis.Run.Latencies.Where(r =>
            r.IsLatency && OutcomeNames.Find(r.Outcome) == Outcome.Ok && r.ValueUs > 0
            && phases.Contains(r.Phase))];
        IReadOnlyList<string> operations = OperationWords.Sorted(rows.Select(r => r.Operation));
        string[] reads = [.. operations.Where(OperationNames.IsRead)];
        string[] writes = [.. operations.Where(OperationNames.IsWrite)];
        Axis y = AxisScales.Log(
            "latency from intended start",
            rows.Where(r => OperationNames.Find(r.Operation) is not null && r.Percentile >= 1)
                .Select(r => r.ValueUs),
            Units.LatencyTick);
        List<Panel> panels = [];
        AddPanels(panels, phases, rows, reads, "reads", y);
        AddPanels(panels, phases, rows, writes, "writes", y);
        return new Chart("latency-spectrum", Finding(analysis), RunWords.Line(analysis.Run.Manifest),
            panels, 2);
    }

    /// <summary>Returns the measured phases that have latencies, or the whole measurement if none do.</summary>
    private static IReadOnlyList<string> PhasesToDraw(RunAnalysis analysis)
    {
        string[] phases =
        [
            .. analysis.Clock.Phases.Select(p => p.Name).Distinct()
                .Where(p => PhaseNames.IsMeasured(p))
                .Where(p => analysis.Run.Latencies.Any(r => r.Phase == p && r.IsLatency)),
        ];

        // A load with stages is not steady, although its only phase has that name.
        bool isWhole = phases.Length == 0 || (phases is [PhaseNames.Steady] && analysis.Run.Manifest.Load.HasStages);
        return isWhole ? [PhaseNames.Measured] : phases;
    }

    private static void AddPanels(
        List<Panel> panels, IReadOnlyList<string> phases, LatencyRow[] rows, string[] operations,
        string kind, Axis y)
    {
        if (operations.Length == 0)
        {
            panels.Add(new Panel
            {
                Title = ChartNames.Sentence(kind), X = AxisScales.Percentile(3), Y = y, Height = 330,
                Empty = $"no {kind} in this workload",
            });
        }

        foreach (string operation in operations)
        {
            panels.Add(SpectrumPanel(
                phases, [.. rows.Where(r => r.Operation == operation)], operation, y));
        }
    }

    private static Panel SpectrumPanel(
        IReadOnlyList<string> phases, LatencyRow[] rows, string operation, Axis y)
    {
        List<Mark> marks = [];
        List<LegendEntry> legend = [];
        double right = 1.1;
        foreach (string phase in phases)
        {
            LatencyRow[] points = [.. rows.Where(r => r.Phase == phase).OrderBy(r => r.Percentile)];
            if (points.Length == 0)
            {
                continue;
            }

            (double[] xs, double[] ys) = Curve(points);
            right = Math.Max(right, xs[^1]);
            Tone tone = ChartNames.PhaseTone(phase);
            marks.Add(new LineMark(xs, ys, tone) { Width = 2, Name = phase });
            legend.Add(new LegendEntry(phase, tone));
        }

        return new Panel
        {
            Title = ChartNames.Sentence(OperationWords.Plural(operation)),
            X = AxisScales.Percentile(right + 0.05), Y = y, Height = 330, Marks = marks, Legend = legend,
        };
    }

    /// <summary>
    /// Computes the coordinates of a percentile curve. With n samples nothing is known beyond percentile 1 - 1/n, so
    /// the curve ends there with the maximum.
    /// </summary>
    internal static (double[] Xs, double[] Ys) Curve(IReadOnlyList<LatencyRow> points)
    {
        double threshold = Math.Max(0.31, Math.Log10(Math.Max(2, points[^1].Count)));
        List<double> xs = [];
        List<double> ys = [];
        foreach (LatencyRow point in points)
        {
            double x = Math.Min(threshold, AxisScales.PercentilePosition(point.Percentile));
            if (xs.Count > 0 && x <= xs[^1])
            {
                ys[^1] = Math.Max(ys[^1], Math.Log10(point.ValueUs));
                continue;
            }

            xs.Add(x);
            ys.Add(Math.Log10(point.ValueUs));
        }

        return ([.. xs], [.. ys]);
    }

    private static string Finding(RunAnalysis analysis)
    {
        ILookup<bool, string> isDisturbed = new[] { PhaseNames.Steady, PhaseNames.Fault, PhaseNames.Degraded }
            .Where(_ => analysis.Faults.Count > 0).ToLookup(analysis.IsDisturbed);
        string[] phases = [.. analysis.Phases.Where(PhaseNames.IsMeasured).Where(analysis.IsDisturbed)];
        string disturbed = analysis.Disturbed.Count == 0 ? "" : "; the machine was disturbed"
            + (analysis.Faults.Count > 0 && phases.Length > 0 ? " in " + string.Join(", ", phases) : "");
        string[] parts =
            [.. analysis.Total.Take(2).Select(total => OperationWords.Plural(total.Operation) + " "
            + string.Join(", ", isDisturbed[false]
                .Select(phase => analysis.Of(phase, total.Operation)).OfType<OperationSummary>()
                .Select(o => $"{P99(o)} in {o.Phase}")
                .DefaultIfEmpty(P99(total))))];
        return parts.Length == 0 ? "No operation was measured" : "p99 latency: " + string.Join("; ", parts) + disturbed;

        static string P99(OperationSummary charts) => Units.P99InWords(LatencyPoint.P99.Of(charts));
    }
}
