using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>A metric with the interval and the verdict that its table gives it.</summary>
internal sealed record JudgedRatio(MetricOutcome Outcome, Interval? Interval, string Word, Tone Tone);

/// <summary>Charts ratios with their intervals on a log axis, next to the numbers of the table.</summary>
internal static class RatioChart
{
    private const int MaxHeaderChars = 14;

    /// <summary>How far the axis follows an interval beyond the outermost ratio, as a base-10 logarithm.</summary>
    private const double MaxOverhang = 0.35;

    public static Chart Of(ComparisonModel model) => Of(model, [.. KeyMetrics.Of(model).Select(o =>
        new JudgedRatio(o, o.VerdictInterval, CompareText.Word(o.Verdict), ComparisonCharts.VerdictTone(o)))]);

    public static Chart Of(ComparisonModel model, IReadOnlyList<JudgedRatio> rows)
    {
        Axis x = Across(model, rows);
        double[] margins = [.. rows.Select(row => row.Outcome.Margin).Distinct()];
        Panel panel = new()
        {
            Title = $"Ratio of {model.CandidateLabel} to {model.BaselineLabel}"
                + (rows.Any(row => row.Interval is not null) ? ", with its interval" : ""),
            X = x,
            Y = new Axis("", 0.5 - rows.Count, 0.7, [.. rows.Select((r, i) => new Tick(-i, r.Outcome.Metric.Label))]),
            Height = Math.Max(60, 33 * rows.Count),
            LeftPadding = 30 + (7 * rows.Select(row => row.Outcome.Metric.Label.Length).DefaultIfEmpty().Max()),
            Marks =
            [
                .. from row in rows.Index()
                   let margin = Math.Log10(1 + row.Item.Outcome.Margin)
                   select new BoxMark(-margin, margin, -row.Index - 0.4, -row.Index + 0.4, Tone.Muted)
                   {
                       Opacity = 0.18,
                   },
                new RuleMark(false, 0, Tone.Ink) { Dashed = false },
                .. rows.SelectMany((row, i) => Whisker(row, x, -i)),
            ],
            Side = [.. Columns(model, rows).Where(column => column.Cells.Any(cell => cell.Length > 0))],
            Legend = [new(margins is [var one] ? $"margin of {Units.Percent(one)}" : "margin", Tone.Muted, LegendShape.Band)],
            Empty = rows.Count == 0 ? "no metric has a value in both runs of a pair" : null,
        };
        string title = $"{model.CandidateLabel} against {model.BaselineLabel}";
        return new Chart("compare-ratios", title, ComparisonCharts.Subtitle(model), [panel]);
    }

    private static Axis Across(ComparisonModel model, IReadOnlyList<JudgedRatio> rows)
    {
        double[] ratios = [0, .. rows.Select(row => Math.Log10(row.Outcome.Ratio ?? 1))];
        double low = Math.Log10(rows.Min(row => row.Interval?.Low) ?? 1) - 0.03;
        double high = Math.Log10(rows.Max(row => row.Interval?.High) ?? 1) + 0.03;
        double min = Math.Clamp(low, ratios.Min() - MaxOverhang, ratios.Min() - 0.12);
        double max = Math.Clamp(high, ratios.Max() + 0.12, ratios.Max() + MaxOverhang);
        string label = $"{model.CandidateLabel} / {model.BaselineLabel}";
        Axis axis = AxisScales.LogBetween(label, min, max, Label);
        if (max - min > 0.9)
        {
            return axis;
        }

        // A log axis has no round number between 1 and 2, where most ratios are.
        double[] near = [0.2, 0.3, 0.5, 0.8, 1, 1.25, 2, 3, 5];
        IEnumerable<Tick> ticks = near.Select(ratio => new Tick(Math.Log10(ratio), Label(ratio)));
        return axis with { Ticks = [.. ticks.Where(tick => tick.Position >= min && tick.Position <= max)], Minor = [] };

        static string Label(double ratio) => Units.Three(ratio) + "x";
    }

    private static IEnumerable<Mark> Whisker(JudgedRatio row, Axis x, double y)
    {
        if (row.Outcome.Ratio is not double ratio)
        {
            yield break;
        }

        double low = Math.Max(x.Min, Math.Log10(row.Interval?.Low ?? ratio));
        double high = Math.Min(x.Max, Math.Log10(row.Interval?.High ?? ratio));
        yield return new WhiskerMark(low, Math.Log10(ratio), high, y, row.Tone);

        // An arrowhead shows that the interval continues beyond the axis.
        foreach (double end in new[] { low, high }.Intersect([x.Min, x.Max]))
        {
            double back = end - (Math.Sign(end) * (x.Max - x.Min) / 60);
            yield return new LineMark([back, end, back], [y - 0.14, y, y + 0.14], row.Tone) { Width = 2 };
        }
    }

    private static SideColumn[] Columns(ComparisonModel model, IReadOnlyList<JudgedRatio> rows)
    {
        string[] sides = ChartNames.Shortened([model.BaselineLabel, model.CandidateLabel], MaxHeaderChars);
        return
        [
            Column(sides[0], row => model.MetricOf(row.Outcome).Format(row.Outcome.BaselineValue)),
            Column(sides[1], row => model.MetricOf(row.Outcome).Format(row.Outcome.CandidateValue)),
            Column("ratio", row => Units.Times(row.Outcome.Ratio)) with { IsKey = true },
            Column("interval", row => CompareText.Range(row.Interval)),
            Column("pairs", row => Units.Count(row.Outcome.Pairs)),
            Column("verdict", row => row.Word) with { IsKey = true },
        ];

        SideColumn Column(string header, Func<JudgedRatio, string> cell) => new(header, [.. rows.Select(cell)]);
    }
}
