using Testbed.Reports;

namespace Testbed.Benchmarks.Study;

/// <summary>Draws ratios with their intervals as a forest plot, by default with a panel for each workload.</summary>
internal sealed record RatioPlot(string Name, string Title, IReadOnlyList<StudyLine> Lines)
{
    public static IReadOnlyList<(string Key, string Title)> Workloads { get; } =
        [("a", "Workload a: 50 % updates"), ("b", "Workload b: 5 % updates")];

    public IReadOnlyList<(string Key, string Title)> Panels { get; init; } = Workloads;

    public Chart Draw(IReadOnlyList<RatioRow> rows)
    {
        var found = Panels.Select(panel => Measured(rows, panel.Key)).ToList();

        // The ratios alone set the scale, so that one wide interval does not squeeze the rest.
        var logs = found.SelectMany(own => own).Select(line => Math.Log10(line.Row.Ratio)).ToList();
        var min = logs.Append(0).Min() - 0.2;
        var max = logs.Append(0).Max() + 0.2;
        var axis = AxisScales.LogBetween("ECC / Raft", min, max, Units.Three);
        const string legend = "Mean ratio and 95 % interval, cut off at the edges. "
            + "Green: better. Orange: worse. Blue: equal within a tenth (the band). Grey: inconclusive.";
        var panels = Panels.Zip(found, (panel, own) => DrawPanel(panel.Title, own, axis));
        return new Chart(Name, Title, legend, [.. panels], Columns: Panels.Count);
    }

    /// <summary>Some cells exist for one workload only, so a panel may have fewer lines than the plot.</summary>
    private List<(string Label, RatioRow Row)> Measured(IReadOnlyList<RatioRow> rows, string panel)
    {
        List<(string Label, RatioRow Row)> measured = [];
        foreach (var line in Lines)
        {
            var inPanel = line with { Cell = line.Cell.Replace("*", panel, StringComparison.Ordinal) };
            if (inPanel.Find(rows) is { } row)
            {
                measured.Add((line.Label, row));
            }
        }

        return measured;
    }

    private Panel DrawPanel(string title, List<(string Label, RatioRow Row)> rows, Axis axis)
    {
        double Place(double ratio) => Math.Clamp(Math.Log10(ratio), axis.Min, axis.Max);
        var right = axis.Max + (0.16 * (axis.Max - axis.Min));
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
            Title = title,
            X = axis with { Max = right },
            Y = new Axis("", 0, rows.Count, labels) { Grid = false },
            Height = 24 * rows.Count,
            LeftPadding = 30 + (6 * Lines.Max(line => line.Label.Length)),
            Marks = marks,
        };
    }

    private static Tone ToneOf(RatioRow row)
    {
        var better = row.Metric == Metrics.Goodput ? Relation.Higher : Relation.Lower;
        return row.Relation switch
        {
            Relation.Inconclusive => Tone.Muted,
            Relation.Equal => Tone.Blue,
            _ => row.Relation == better ? Tone.Green : Tone.Vermilion,
        };
    }
}
