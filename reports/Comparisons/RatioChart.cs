using Testbed.Judging;
using Testbed.Reports.Charts;

namespace Testbed.Reports.Comparisons;

/// <summary>Charts the ratios of all cells, so that the side of a mark shows the better store.</summary>
internal static class RatioChart
{
    private const int MarkHeight = 13;
    private const int HeightWithNumbers = 18;
    private const int MaxHeaderChars = 14;

    /// <summary>The space between two rows, in marks.</summary>
    private const double Gap = 0.8;

    /// <summary>How far the axis follows an interval beyond the outermost ratio, as a base-10 logarithm.</summary>
    private const double MaxOverhang = 0.3;

    private static readonly double[] Factors = [1.25, 1.5, 2, 3, 5, 10, 30, 100, 1_000, 10_000];

    public static Chart Of(Contrast contrast, string name, string conditions)
    {
        RowResult[] results = [.. contrast.Results.Where(result => result.Advantage is not null)];
        bool hasCells = results.Any(result => result.Cell.Length > 0);
        Axis x = Across(results, contrast);
        List<Tick> rows = [];
        List<Mark> marks = [new RuleMark(false, 0, Tone.Ink) { Dashed = false }];
        double y = 0;
        foreach (IGrouping<string, RowResult> row in results.GroupBy(result => result.Metric.Key))
        {
            double edge = (1 + Gap) / 2;
            rows.Add(new Tick(y - ((row.Count() - 1) / 2.0), row.First().Metric.Label));
            if (rows.Count % 2 == 1)
            {
                double bottom = y - row.Count() + 1 - edge;
                marks.Insert(0, new BoxMark(x.Min, x.Max, bottom, y + edge, Tone.Muted) { Opacity = 0.08 });
            }

            marks.AddRange(row.SelectMany((result, i) => Marks(result, x, y - i)));
            y -= row.Count() + Gap;
        }

        Panel panel = new()
        {
            Title = hasCells ? "One mark for each case, with its interval" : "Ratios with their intervals",
            X = x,
            Y = new Axis("", y + ((1 + Gap) / 2), (1 + Gap) / 2, rows) { Grid = false },
            Height = Math.Max(60, (int)(-y * (hasCells ? MarkHeight : HeightWithNumbers))),
            LeftPadding = 30 + (7 * rows.Select(row => row.Label.Length).DefaultIfEmpty().Max()),
            Marks = marks,
            Side = hasCells ? [] : Numbers(contrast, results),
            Legend =
            [
                new($"{contrast.Baseline} is better", ComparisonText.BaselineTone, LegendShape.Dot),
                new("within the margin", Tone.Ink, LegendShape.Dot), new("inconclusive", Tone.Muted, LegendShape.Pale),
                new($"{contrast.Candidate} is better", ComparisonText.CandidateTone, LegendShape.Dot),
            ],
            Empty = results.Length == 0 ? "no metric has a ratio" : null,
        };
        string title = $"{contrast.Baseline} or {contrast.Candidate}: where each is better";
        return new Chart(name, title, conditions, [panel]);
    }

    private static SideColumn[] Numbers(Contrast contrast, RowResult[] results)
    {
        string[] sides = ChartNames.Shortened([contrast.Baseline, contrast.Candidate], MaxHeaderChars);
        SideColumn[] columns =
        [
            Column(sides[0], result => result.Metric.Format(result.Outcome.BaselineValue)),
            Column(sides[1], result => result.Metric.Format(result.Outcome.CandidateValue)),
            Column("ratio", result => Units.Times(result.Outcome.Ratio)) with { IsKey = true },
            Column("interval", result => ComparisonText.Range(result.Interval)),
            Column("pairs", result => Units.Count(result.Outcome.Pairs)),
            Column("verdict", result => result.Verdict) with { IsKey = true },
        ];
        return Array.FindAll(columns, column => column.Cells.Any(cell => cell.Length > 0));

        SideColumn Column(string header, Func<RowResult, string> cell) => new(header, [.. results.Select(cell)]);
    }

    /// <summary>Returns the base-10 logarithms of a result's advantage and of the ends of its interval.</summary>
    private static (double Low, double Middle, double High) Place(RowResult result)
    {
        double sign = result.Outcome.Metric.Direction == Direction.LowerIsBetter ? -1 : 1;
        double middle = Math.Log10(result.Advantage!.Value);
        if (result.Interval is not { } interval)
        {
            return (middle, middle, middle);
        }

        double[] ends = [sign * Math.Log10(interval.Low), sign * Math.Log10(interval.High)];
        return (ends.Min(), middle, ends.Max());
    }

    private static Axis Across(RowResult[] results, Contrast contrast)
    {
        (double Low, double Middle, double High)[] places = [(-0.15, 0, 0.15), .. results.Select(Place)];
        double min = Math.Max(places.Min(place => place.Low), places.Min(place => place.Middle) - MaxOverhang);
        double max = Math.Min(places.Max(place => place.High), places.Max(place => place.Middle) + MaxOverhang);
        double span = max - min;
        List<Tick> ticks = [new(0, "equal")];
        double last = 0;
        foreach (double factor in Factors)
        {
            double at = Math.Log10(factor);
            if (at - last > span / 10 || (ticks.Count == 1 && factor == Factors[^1]))
            {
                ticks.AddRange(new Tick(-at, Units.Three(factor) + "x"), new Tick(at, Units.Three(factor) + "x"));
                last = at;
            }
        }

        // Each half gets at least one label.
        min = Math.Min(min, 1.1 * ticks[1].Position);
        max = Math.Max(max, 1.1 * ticks[2].Position);

        // The names of the cells stand to the right of their marks.
        int longestName = results.Max(result => (int?)result.Cell.Length) ?? 0;
        min -= 0.02 * span;
        max += NameShare(longestName) / (1 - NameShare(longestName)) * (max - min);
        string label = $"how many times better: {contrast.Baseline} to the left, {contrast.Candidate} to the right";
        return new Axis(label, min, max, [.. ticks.Where(tick => tick.Position > min && tick.Position < max)]);
    }

    private static IEnumerable<Mark> Marks(RowResult result, Axis x, double y)
    {
        (double low, double middle, double high) = Place(result);
        double step = (x.Max - x.Min) / 100;
        double left = Math.Max(low, x.Min);
        double right = Math.Min(high, x.Max - (NameShare(result.Cell.Length) * (x.Max - x.Min)));
        Tone tone = result.Outcome.Verdict switch
        {
            MetricVerdict.Better => ComparisonText.CandidateTone,
            MetricVerdict.Worse => ComparisonText.BaselineTone,
            _ => result.IsWithin ? Tone.Ink : Tone.Muted,
        };
        yield return new WhiskerMark(left, middle, right, y, tone) { Opacity = tone == Tone.Muted ? 0.45 : 1 };
        yield return new TextMark(right + step, y, result.Cell, Tone.Ink, Anchor.Left) { Size = 10 };

        // An arrowhead shows that the interval continues beyond the axis.
        if (low < left)
        {
            yield return Arrowhead(left, left + step, y, tone);
        }

        if (high > right)
        {
            yield return Arrowhead(right, right - step, y, tone);
        }
    }

    /// <summary>Returns the share of the axis that a cell's name needs.</summary>
    private static double NameShare(int length) => Math.Min(0.5, 0.02 + (0.008 * length));

    private static LineMark Arrowhead(double tip, double back, double y, Tone tone) =>
        new([back, tip, back], [y - 0.3, y, y + 0.3], tone);
}
