using Testbed.Reports;

namespace Testbed.Benchmarks.Study;

/// <summary>Draws the ratios over value sizes with their intervals, as a forest plot.</summary>
internal static class SizesChart
{
    private static readonly (string Label, string Cell)[] Sizes =
        [("1 KiB", "short-a"), ("16 KiB", "size-a-16KiB"), ("64 KiB", "size-a-64KiB"), ("256 KiB", "size-a-256KiB")];

    private static readonly (string Label, string Key)[] Drawn =
    [
        ("update p50", StudyMetrics.UpdateP50), ("read p50", StudyMetrics.ReadP50), ("CPU", Metrics.TotalCpu),
        ("bytes sent", StudyMetrics.Sent),
    ];

    public static Chart Draw(IReadOnlyList<RatioRow> ratios)
    {
        List<(string Label, RatioRow Row)> rows =
        [
            .. from metric in Drawn
            from size in Sizes
            let line = new StudyLine($"{metric.Label}, {size.Label}", size.Cell, metric.Key)
            select (line.Label, line.Find(ratios)),
        ];
        const string legend = "Mean ratio and 95 % interval, cut off at the edges. "
            + "Green: better. Orange: worse. Blue: equal within a tenth (the band). Grey: inconclusive.";
        return new Chart("sizes", "Value sizes without a bandwidth limit", legend, [DrawPanel(rows)]);
    }

    private static Panel DrawPanel(List<(string Label, RatioRow Row)> rows)
    {
        // The ratios alone set the scale, so that one wide interval does not squeeze the rest.
        var logs = rows.Select(line => Math.Log10(line.Row.Ratio)).Append(0).ToList();
        var axis = AxisScales.LogBetween("ECC / Raft", logs.Min() - 0.15, logs.Max() + 0.15, Units.Three);
        double Place(double ratio) => Math.Clamp(Math.Log10(ratio), axis.Min, axis.Max);
        var right = axis.Max + (0.08 * (axis.Max - axis.Min));
        List<Tick> labels = [];
        List<Mark> marks =
        [
            new BoxMark(Place(1 - RatioRow.EqualWithin), Place(1 + RatioRow.EqualWithin), 0, rows.Count, Tone.Muted)
            {
                Opacity = 0.12,
            },
            new RuleMark(Horizontal: false, 0, Tone.Ink) { Dashed = false },
        ];
        foreach (var (index, (label, row)) in rows.Index())
        {
            var y = rows.Count - index - 0.5;
            labels.Add(new Tick(y, label));
            marks.Add(new LineMark([axis.Min, axis.Max], [y, y], Tone.Muted) { Width = 0.8, Opacity = 0.25 });
            marks.Add(new WhiskerMark(
                Place(row.Low ?? row.Ratio), Place(row.Ratio), Place(row.High ?? row.Ratio), y, ToneOf(row)));
            marks.Add(new TextMark(right, y, StudyTables.FormatRatio(row.Ratio), Tone.Ink, Anchor.Right));
        }

        return new Panel
        {
            Title = "Workload a",
            X = axis with { Max = right },
            Y = new Axis("", 0, rows.Count, labels) { Grid = false },
            Height = 22 * rows.Count,
            LeftPadding = 30 + (6 * labels.Max(tick => tick.Label.Length)),
            Marks = marks,
        };
    }

    private static Tone ToneOf(RatioRow row) => row.Relation switch
    {
        Relation.Lower => Tone.Green,
        Relation.Higher => Tone.Vermilion,
        Relation.Equal => Tone.Blue,
        _ => Tone.Muted,
    };
}
