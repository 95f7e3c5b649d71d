using Testbed.Judging;
using Testbed.Reports.Charts;

namespace Testbed.Reports.Comparisons;

/// <summary>
/// Builds the charts of a sweep: one panel per metric, with the first sweep axis as X and a colour and symbol per side.
/// Values of a second axis get adjacent panels on a shared scale. Dots are means, and whiskers span the lowest to
/// the highest run. Size sweeps show the predicted bounds as dashed lines.
/// </summary>
internal static class SweepCharts
{
    private const int PredictedPoints = 48;
    private const int MaxColumns = 4;

    /// <summary>A log axis is used if the values differ by more than this factor.</summary>
    private const double LinearSpan = 6;

    /// <summary>The number of tick label characters that fit across the chart.</summary>
    private const int TickChars = 140;

    /// <summary>Returns no charts for a single pair, or where the figures of each workload say the same.</summary>
    public static IReadOnlyList<Chart> All(ComparisonModel model)
    {
        if (model.Plan is { IsOnePair: true } or { VariesOnlyWorkload: true, Sides.Count: > 1 })
        {
            return [];
        }

        IEnumerable<string> bytes =
            model.Plan.HasSizes ? SweepMetrics.OverSizes.Select(metric => metric.Key) : SweepMetrics.Totals;
        Chart[] charts =
        [
            .. NodesDownFigure.Of(model) is { } figure ? [figure.Draw()] : Array.Empty<Chart>(),
            Of(model, "sweep-cost", "Latency and cost",
                model.Metrics.Where(m => m.Metric is { IsPrimary: true, Round.IsMain: true })
                .OrderBy(m => m.Metric.Name is "node-cpu" or "goodput")),
            Of(model, "sweep-bytes", model.Plan.HasSizes ? "Bytes per value byte" : "Bytes",
                bytes.Select(model.Find).OfType<SweepMetric>()),
            Of(model, "sweep-faults", "During faults",
                model.Metrics.Where(m => m.Metric is { IsOfFaults: true, IsMixture: false })),
        ];
        return [.. charts.Where(chart => chart.Panels.Count > 0)];
    }

    private static Chart Of(ComparisonModel model, string name, string title, IEnumerable<SweepMetric> metrics)
    {
        ComparisonPlan plan = model.Plan;
        int columns = Math.Clamp(plan.Facets, 2, MaxColumns);
        Axis x = Across(plan, TickChars / columns / plan.Width);
        Panel[] panels = [.. metrics.SelectMany(metric => Row(model, metric, x))];

        // All panels share one legend at the top right.
        LegendEntry[] legend = [.. panels.SelectMany(panel => panel.Legend).Distinct()];
        return new Chart(name, $"{title}: {ComparisonText.Title(model)}",
            $"{Conditions.Of(model)}; {Runs(model, metrics)}",
            [.. panels.Select((p, i) => p with { Legend = i == Math.Min(columns, panels.Length) - 1 ? legend : [] })],
            columns);
    }

    /// <summary>Says how many runs a mark stands for. Each kind of round has its own number.</summary>
    private static string Runs(ComparisonModel model, IEnumerable<SweepMetric> metrics)
    {
        int[] counts =
        [
            .. metrics.SelectMany(metric => model.Points.Select(point => point.Values(metric).Length))
                .Where(count => count > 0).DefaultIfEmpty(1),
        ];
        if (counts.Max() == 1)
        {
            return "one run each";
        }

        string fewest = counts.Min() == counts.Max() ? "" : $"{counts.Min()} to ";
        return $"mean and range of {fewest}{counts.Max()} runs";
    }

    /// <summary>Builds a row of panels for one metric, with one panel for each value of the second axis.</summary>
    private static IEnumerable<Panel> Row(ComparisonModel model, SweepMetric metric, Axis x)
    {
        ComparisonPlan plan = model.Plan;
        Series[][] facets = [.. model.Points.Chunk(plan.Width * plan.Sides.Count).Select(points =>
            model.Sides.Select(side => new Series(model, metric, x, [.. points.Where(p => p.Side == side)]))
                .ToArray())];
        Axis y = ValueAxis(metric.Metric, facets.SelectMany(facet => facet).SelectMany(series => series.Values));
        return facets.Select((facet, i) => new Panel
        {
            Title = ChartNames.Sentence(metric.Label)
                + (plan.Axes is [_, var second] ? $", {second.Option} {second.Values[i]}" : ""),
            X = x, Y = y, Height = plan.Facets > 1 ? 130 : 180,
            Marks = [.. facet.SelectMany(series => series.Marks(y))],
            Legend = [.. facet.SelectMany(series => series.Legend).OrderBy(entry => entry.Shape == LegendShape.Dashed)],
        });
    }

    /// <summary>Builds an axis that starts at zero, or a log axis if the values are far apart.</summary>
    public static Axis ValueAxis(Metric metric, IEnumerable<double> values, bool prefersLog = false)
    {
        double[] all = [.. values.Where(double.IsFinite).DefaultIfEmpty()];
        Func<double, string> label = value => metric.Format(value);
        if (metric.Format == Units.Micros)
        {
            label = Units.LatencyTick;
        }
        else if (metric.Format == Units.Times)
        {
            label = value => Units.Three(value) + "x";
        }

        if (all.Min() > 0 && (prefersLog || all.Max() > LinearSpan * all.Min()))
        {
            return AxisScales.Log("", all, label);
        }

        Axis y = AxisScales.FromZero("", all.Max());
        return y with { Ticks = [.. y.Ticks.Select(t => t with { Label = t.Position == 0 ? "0" : label(t.Position) })] };
    }

    /// <summary>Returns the coordinate of a value on a <see cref="ValueAxis"/>.</summary>
    public static double Place(Axis y, double value) =>
        Math.Min(y.Max, y.Reading == Reading.Plain ? value : Math.Log10(value));

    /// <summary>The baseline is orange and the next side blue, as in comparisons.</summary>
    public static Tone ToneOf(ComparisonPlan plan, int side) =>
        Palette.Of(side < 2 && plan.Sides.Count > 1 ? 1 - side : side);

    /// <summary>Returns the legend entry of a side, with its colour and its symbol.</summary>
    public static LegendEntry KeyOf(ComparisonPlan plan, int side, string label) =>
        new(label, ToneOf(plan, side), LegendShape.Dot) { Symbol = Symbols.Of(side) };

    /// <summary>
    /// Builds the X axis. Sizes use a log scale. Other values are evenly spaced, with labels shortened to <c>chars</c>
    /// characters.
    /// </summary>
    private static Axis Across(ComparisonPlan plan, int chars)
    {
        SweepAxis axis = plan.Axes.Count > 0 ? plan.Axes[0] : new SweepAxis("", [""]);
        if (axis.Sizes.Count == 0)
        {
            Tick[] names = [.. ChartNames.Shortened(axis.Values, chars).Select((name, i) => new Tick(i, name))];
            return new Axis(axis.Option, -0.5, plan.Width - 0.5, names) { Grid = false };
        }

        Tick[] ticks = [.. axis.Sizes.Zip(axis.Values, (size, value) => new Tick(Math.Log10(size), value))];
        double margin = (ticks[^1].Position - ticks[0].Position) * 0.08;
        return new Axis("value size", ticks[0].Position - margin, ticks[^1].Position + margin, ticks)
        {
            Reading = Reading.Size,
        };
    }

    /// <summary>The data series of one compared configuration in one panel.</summary>
    private sealed class Series(ComparisonModel model, SweepMetric metric, Axis x, ComparedPoint[] points)
    {
        private const string Predicted = "predicted";

        private static readonly Func<Bounds, double>[] Ends = [bounds => bounds.Min, bounds => bounds.Max];

        private readonly (double X, Bounds Bounds)[] predictions = x.Reading != Reading.Size ? [] :
        [
            .. from run in points.SelectMany(point => point.Counted).Take(1)
               from i in Enumerable.Range(0, PredictedPoints)
               let at = double.Lerp(x.Ticks[0].Position, x.Ticks[^1].Position, i / (PredictedPoints - 1.0))
               let bounds = metric.Predicted(run, (int)Math.Round(Math.Pow(10, at)))
               where bounds is not null
               select (at, bounds.Value),
        ];

        private int Side => points[0].Side;

        private Tone Tone => ToneOf(model.Plan, Side);

        private string Label => model.Plan.Sides.Count > 1 ? model.Plan.Sides[Side] : "measured";

        private LegendEntry Key => KeyOf(model.Plan, Side, Label);

        public IEnumerable<double> Values => points.SelectMany(point => point.Values(metric))
            .Concat(predictions.SelectMany(each => new[] { each.Bounds.Min, each.Bounds.Max }));

        public IEnumerable<LegendEntry> Legend => predictions.Length == 0 ? [Key]
            : [Key, new(Predicted, Tone.Muted, LegendShape.Dashed)];

        public IEnumerable<Mark> Marks(Axis y)
        {
            // Offset the sides slightly so that their whiskers do not overlap.
            int sides = model.Plan.Sides.Count;
            double shift = x.Reading == Reading.Size ? 0 : (Side - ((sides - 1) / 2.0)) * 0.5 / sides;
            double[] xs = [.. x.Ticks.Select(tick => tick.Position + shift)];
            foreach (Func<Bounds, double> end in predictions.Length == 0 ? [] : Ends)
            {
                yield return new LineMark(
                    [.. predictions.Select(p => p.X)], [.. predictions.Select(p => Y(end(p.Bounds)))], Tone)
                {
                    Dashed = true, Width = 1.3, Name = Predicted,
                };
            }

            foreach ((double at, double[] values) in xs.Zip(points.Select(point => point.Values(metric))))
            {
                if (values.Length > 1)
                {
                    yield return new LineMark([at, at], [Y(values.Min()), Y(values.Max())], Tone)
                    {
                        Width = 3, Opacity = 0.45, Name = Label,
                    };
                }

                if (Quantiles.Median(values) is double.PositiveInfinity)
                {
                    double below = (y.Max - y.Min) * 0.11 * (Side + 1);
                    yield return new TextMark(at, y.Max - below, Units.NoAnswer, Tone, Anchor.Above);
                }
            }

            // Do not connect the dots for categorical values, or when a curved prediction is drawn between them.
            bool isJoined = predictions.Length == 0 && x.Ticks.All(tick => tick.Label is [>= '0' and <= '9', ..]);
            double[] ys = [.. points.Select(point => Y(Units.Finite(model.ValueOf(point, metric)) ?? double.NaN))];
            yield return new LineMark(xs, ys, Tone)
            {
                Width = isJoined ? 1.6 : 0, DotRadius = 4, Symbol = Key.Symbol, Name = Label,
            };

            double Y(double value) => Place(y, value);
        }
    }
}
