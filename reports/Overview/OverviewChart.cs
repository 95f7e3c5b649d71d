using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>Charts the ratios of all workloads, so that the side of a mark shows the better store.</summary>
internal static class OverviewChart
{
    private const int MarkHeight = 13;

    /// <summary>The space between two rows, in marks.</summary>
    private const double Gap = 0.8;

    /// <summary>How far the axis follows an interval beyond the outermost ratio, as a base-10 logarithm.</summary>
    private const double MaxOverhang = 0.3;

    private static readonly double[] Factors = [1.25, 1.5, 2, 3, 5, 10, 30, 100, 1_000, 10_000];

    public static Chart Of(WorkloadOverview overview, string name, string conditions)
    {
        OverviewFigure[] figures = [.. overview.Figures.Where(figure => figure.Advantage is not null)];
        Axis x = Across(figures, overview);
        List<Tick> rows = [];
        List<Mark> marks = [new RuleMark(false, 0, Tone.Ink) { Dashed = false }];
        double y = 0;
        foreach (IGrouping<OverviewRow, OverviewFigure> row in figures.GroupBy(figure => figure.Row))
        {
            double edge = (1 + Gap) / 2;
            rows.Add(new Tick(y - ((row.Count() - 1) / 2.0), row.Key.Label));
            if (rows.Count % 2 == 1)
            {
                double bottom = y - row.Count() + 1 - edge;
                marks.Insert(0, new BoxMark(x.Min, x.Max, bottom, y + edge, Tone.Muted) { Opacity = 0.08 });
            }

            marks.AddRange(row.SelectMany((figure, i) => Marks(figure, x, y - i)));
            y -= row.Count() + Gap;
        }

        Panel panel = new()
        {
            Title = "One mark for each workload, with its interval",
            X = x,
            Y = new Axis("", y + ((1 + Gap) / 2), (1 + Gap) / 2, rows) { Grid = false },
            Height = Math.Max(60, (int)(-y * MarkHeight)),
            LeftPadding = 30 + (7 * rows.Select(row => row.Label.Length).DefaultIfEmpty().Max()),
            Marks = marks,
            Legend =
            [
                new($"{overview.Baseline} is better", ComparisonCharts.BaselineTone, LegendShape.Dot),
                new("equivalent", Tone.Ink, LegendShape.Dot), new("inconclusive", Tone.Muted, LegendShape.Pale),
                new($"{overview.Candidate} is better", ComparisonCharts.CandidateTone, LegendShape.Dot),
            ],
            Empty = figures.Length == 0 ? "no metric has a ratio" : null,
        };
        string title = $"{overview.Baseline} or {overview.Candidate}: where each is better";
        return new Chart(name, title, conditions, [panel]);
    }

    /// <summary>Returns the base-10 logarithms of a figure's advantage and of the ends of its interval.</summary>
    private static (double Low, double Middle, double High) Place(OverviewFigure figure)
    {
        double sign = figure.Outcome.Metric.Direction == Direction.LowerIsBetter ? -1 : 1;
        double middle = Math.Log10(figure.Advantage!.Value);
        if (figure.Outcome.VerdictInterval is not { } interval)
        {
            return (middle, middle, middle);
        }

        double[] ends = [sign * Math.Log10(interval.Low), sign * Math.Log10(interval.High)];
        return (ends.Min(), middle, ends.Max());
    }

    private static Axis Across(OverviewFigure[] figures, WorkloadOverview overview)
    {
        (double Low, double Middle, double High)[] places = [(-0.15, 0, 0.15), .. figures.Select(Place)];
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

        // The names of the workloads stand to the right of their marks.
        int longestName = overview.Pairs.Max(pair => pair.Workload.Length);
        min -= 0.02 * span;
        max += NameShare(longestName) / (1 - NameShare(longestName)) * (max - min);
        string label = $"how many times better: {overview.Baseline} to the left, {overview.Candidate} to the right";
        return new Axis(label, min, max, [.. ticks.Where(tick => tick.Position > min && tick.Position < max)]);
    }

    private static IEnumerable<Mark> Marks(OverviewFigure figure, Axis x, double y)
    {
        (double low, double middle, double high) = Place(figure);
        double step = (x.Max - x.Min) / 100;
        double left = Math.Max(low, x.Min);
        double right = Math.Min(high, x.Max - (NameShare(figure.Workload.Length) * (x.Max - x.Min)));
        Tone tone = figure.Outcome.Verdict switch
        {
            MetricVerdict.Better => ComparisonCharts.CandidateTone,
            MetricVerdict.Worse => ComparisonCharts.BaselineTone,
            MetricVerdict.Equivalent => Tone.Ink,
            _ => Tone.Muted,
        };
        yield return new WhiskerMark(left, middle, right, y, tone) { Opacity = tone == Tone.Muted ? 0.45 : 1 };
        yield return new TextMark(right + step, y, figure.Workload, Tone.Ink, Anchor.Left) { Size = 10 };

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

    /// <summary>Returns the share of the axis that a workload's name needs.</summary>
    private static double NameShare(int length) => Math.Min(0.5, 0.02 + (0.008 * length));

    private static LineMark Arrowhead(double tip, double back, double y, Tone tone) =>
        new([back, tip, back], [y - 0.3, y, y + 0.3], tone);
}
