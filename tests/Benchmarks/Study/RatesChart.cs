using Testbed.Reports;

namespace Testbed.Benchmarks.Study;

/// <summary>Draws each store's latency over the offered rate, up to saturation.</summary>
internal static class RatesChart
{
    private static readonly (string Side, LegendEntry Legend)[] Sides =
        [("raft", new("Raft", ComparisonCharts.BaselineTone)), ("ecc", new("ECC", ComparisonCharts.CandidateTone))];

    public static Chart Draw(IReadOnlyList<CurveRow> rows)
    {
        var workloads = rows.ToLookup(row => row.Workload);
        Panel[] panels =
        [
            DrawPanel("Workload a, reads", workloads["a"], row => row.ReadP50, row => row.ReadP99),
            DrawPanel("Workload b, reads", workloads["b"], row => row.ReadP50, row => row.ReadP99),
            DrawPanel("Workload a, updates", workloads["a"], row => row.UpdateP50, row => row.UpdateP99),
            DrawPanel("Workload b, updates", workloads["b"], row => row.UpdateP50, row => row.UpdateP99),
        ];
        const string subtitle = "Medians of the valid runs. Solid: p50. Dashed: p99. "
            + "Vertical: the next rate after the highest that the store sustained.";
        return new Chart("rates", "Latency over the offered rate", subtitle, panels, Columns: 2);
    }

    private static Panel DrawPanel(
        string title, IEnumerable<CurveRow> rows, Func<CurveRow, double?> median, Func<CurveRow, double?> tail)
    {
        List<Mark> marks = [];
        List<double> latencies = [];
        double highestRate = 0;
        foreach (var (side, legend) in Sides)
        {
            var own = rows.Where(row => row.Side == side).OrderBy(row => row.Offered).ToList();

            // One stall can make a run VOID, so a lower rate may be missing from the curve.
            var curve = own.FindAll(row => row.IsSustained);
            var saturated = own.Find(row => row.Offered > curve[^1].Offered)
                ?? throw new InvalidOperationException($"{side} sustains every rate; add higher ones to study.sh");
            marks.Add(Line(curve, median, legend.Tone));
            marks.Add(Line(curve, tail, legend.Tone) with { Dashed = true });
            marks.Add(new RuleMark(Horizontal: false, saturated.Offered, legend.Tone) { Dashed = false });
            latencies.AddRange(curve.Select(median).Concat(curve.Select(tail)).OfType<double>());
            highestRate = Math.Max(highestRate, saturated.Offered);
        }

        return new Panel
        {
            Title = title,
            X = AxisScales.FromZero("operations/s", highestRate),
            Y = AxisScales.Log("", latencies, Units.LatencyTick),
            Marks = marks,
            Legend = [.. Sides.Select(each => each.Legend)],
        };
    }

    private static LineMark Line(List<CurveRow> curve, Func<CurveRow, double?> latency, Tone tone)
    {
        var logs = curve.ConvertAll(row => Math.Log10(latency(row) ?? double.NaN));
        return new LineMark(curve.ConvertAll(row => row.Offered), logs, tone) { Width = 2, DotRadius = 3 };
    }
}
