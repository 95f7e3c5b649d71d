using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;

namespace Testbed.Benchmarks.Study;

/// <summary>Draws the lines of the study's tables, so that the side of a mark shows the better store.</summary>
internal static class StudyChart
{
    /// <summary>The distance between the marks of a line's cases, in rows.</summary>
    private const double CaseStep = 0.17;

    private static readonly int[] Factors = [3, 10, 30, 100];

    public static Chart Of(IReadOnlyList<RatioRow> ratios)
    {
        StudyLine[] lines = [.. StudyLines.ByTable.SelectMany(table => table.Value)];
        var cases = Array.ConvertAll(
            lines, line => line.Find(ratios).OrderBy(each => each.Row.AdvantageOfEcc).ToList());
        var whiskers = cases.SelectMany((found, row) => found.Select((each, i) =>
            Whisker(each.Row, -row + (CaseStep * (((found.Count - 1) / 2.0) - i))))).ToList();
        var reach = 1.05 * whiskers.Max(whisker => Math.Max(-whisker.Low, whisker.High));
        SideColumn[] sides =
        [
            new("best for Raft", [.. cases.Select(found => found.Count > 1 ? found[0].Case.Label : "")]),
            new("best for ECC", [.. cases.Select(found => found.Count > 1 ? found[^1].Case.Label : "")]),
        ];
        Tick[] ticks =
        [
            .. Factors.Select(factor => new Tick(-Math.Log10(factor), $"{factor}x")), new(0, "equal"),
            .. Factors.Select(factor => new Tick(Math.Log10(factor), $"{factor}x")),
        ];
        Panel panel = new()
        {
            Title = "Each mark is one measured case, with its 95 % interval",
            X = new Axis("how many times better", -reach, reach, ticks),
            Y = new Axis("", 0.5 - lines.Length, 0.5, [.. lines.Select((line, i) => new Tick(-i, line.Label))]),
            Height = 27 * lines.Length,
            LeftPadding = 30 + (6 * lines.Max(line => line.Label.Length)),
            Marks = [new RuleMark(false, 0, Tone.Ink) { Dashed = false }, .. whiskers],
            Side = sides,
            Legend =
            [
                new("Raft is better", ComparisonText.BaselineTone, LegendShape.Dot),
                new("equal or undecided", Tone.Muted, LegendShape.Dot),
                new("ECC is better", ComparisonText.CandidateTone, LegendShape.Dot),
            ],
        };
        return new Chart("ratios", "Where each store wins", "five nodes · 1 KiB values and workload a, unless named", [panel]);
    }

    private static WhiskerMark Whisker(RatioRow row, double y)
    {
        var tone = row.Winner switch
        {
            Winner.Ecc => ComparisonText.CandidateTone,
            Winner.Raft => ComparisonText.BaselineTone,
            _ => Tone.Muted,
        };
        var middle = Math.Log10(row.AdvantageOfEcc);

        // The interval is symmetric on a logarithmic axis.
        var half = Math.Log10(row.High / row.Ratio ?? 1);
        return new WhiskerMark(middle - half, middle, middle + half, y, tone);
    }
}
