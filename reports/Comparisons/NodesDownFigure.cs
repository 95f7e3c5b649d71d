using Testbed.Judging;
using Testbed.Reports.Charts;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>
/// The figure for print of a sweep over <c>--kill</c>: one row per metric, and one column per value of the other
/// option. Unlike the sweep's table, it covers only the time in which the nodes are down.
/// </summary>
internal sealed class NodesDownFigure
{
    public const string Name = "sweep-figure";

    private const int MaxTicks = 4;

    private readonly ComparisonModel model;
    private readonly SweepAxis kills;
    private readonly SweepAxis? other;
    private readonly Estimate[] estimates;

    private NodesDownFigure(ComparisonModel model, int killAxis)
    {
        this.model = model;
        kills = model.Plan.Axes[killAxis];
        other = model.Plan.Axes.ElementAtOrDefault(1 - killAxis);
        bool showsGoodput = !GoodputScale.For(model.Runs).IsShare;
        estimates =
        [
            .. from metric in model.Metrics.Select(each => each.Metric)
               where metric is { IsPrimary: true, Latency: not null } || (showsGoodput && metric.Key == Metrics.Goodput)
               from point in model.Points
               select new Estimate(
                   metric, model.Plan.ValueOf(point.Cell, 1 - killAxis), point.Side,
                   model.Plan.ValueOf(point.Cell, killAxis)!,
                   [.. point.Counted.Select(run => WhileDown(metric, run)).OfType<double>()]),
        ];
    }

    public IEnumerable<FigureRow> Rows => estimates.Select(each => new FigureRow(
        each.Metric.Key, other?.Option, each.Facet, model.Plan.Sides[each.Side], each.NodesDown, each.Values.Length,
        each.Mean, each.Interval?.Low, each.Interval?.High));

    /// <summary>Returns null if the sweep does not vary the number of kills.</summary>
    public static NodesDownFigure? Of(ComparisonModel model)
    {
        int axis = model.Plan.Axes.ToList().FindIndex(each => each.Option == "kill");
        return axis < 0 ? null : new NodesDownFigure(model, axis);
    }

    public Chart Draw()
    {
        LegendEntry[] legend =
        [
            .. model.Plan.Sides.Select((label, side) => new LegendEntry(
                label, SweepCharts.ToneOf(model.Plan, side), side == 0 ? LegendShape.Dashed : LegendShape.Line)),
        ];
        Panel[] panels =
        [
            .. estimates.GroupBy(each => each.Metric).SelectMany(Row)
                .Select((panel, i) => panel with { Legend = i == 0 ? legend : [] }),
        ];
        return new Chart(Name, "While nodes are down", "", panels, other?.Values.Count ?? 1)
        {
            IsForPrint = true, HasSvgFile = true,
            Note = string.Join(' ', Conditions.Incidents(model.Plan, model.AllRuns).Select(text => ChartNames.Sentence(text) + ".").Prepend(Note())),
        };
    }

    private static double? WhileDown(Metric metric, RunAnalysis run) =>
        metric.Limit!.Of(run.Run.Summary, run.Faults.Count == 0 ? PhaseNames.Measured : PhaseNames.Degraded).Value;

    private string Note()
    {
        if (model.Runs.Any(run => run.Faults.Count > 0 && !run.Phases.Contains(PhaseNames.Degraded)))
        {
            return "Nodes were down too briefly in some runs; raise --duration.";
        }

        int[] counts = [.. estimates.Select(each => each.Values.Length).Where(count => count > 0).DefaultIfEmpty()];
        string runs = (counts.Min() < counts.Max() ? $"{counts.Min()} to " : "") + Units.Count(counts.Max(), "run");
        return estimates.Any(each => each.Interval is not null)
            ? $"Geometric means of {runs}, with 95 % intervals." : $"{runs} per point; intervals need --repeat 3 or more.";
    }

    private IEnumerable<Panel> Row(IGrouping<Metric, Estimate> row)
    {
        Tick[] counts = [.. kills.Values.Select((value, i) => new Tick(i, value))];
        Axis x = new("nodes down", -0.5, counts.Length - 0.5, counts) { Grid = false };
        Axis y = SweepCharts.ValueAxis(
            row.Key, row.SelectMany(e => new[] { e.Mean, e.Interval?.Low, e.Interval?.High }).OfType<double>());
        int stride = (y.Ticks.Count + MaxTicks - 1) / MaxTicks;
        y = y with { Label = row.Key.Label, Ticks = [.. y.Ticks.Where((_, i) => i % stride == 0)] };
        return row.GroupBy(each => each.Facet).Select(facet => new Panel
        {
            Title = ChartNames.Sentence($"{other?.Option} {facet.Key}".Trim()), X = x, Y = y, Height = 78,
            Marks = [.. facet.GroupBy(each => each.Side).SelectMany(side => Marks(side.Key, [.. side], y))],
        });
    }

    private IEnumerable<Mark> Marks(int side, Estimate[] points, Axis y)
    {
        Tone tone = SweepCharts.ToneOf(model.Plan, side);
        int sides = model.Plan.Sides.Count;
        double[] xs = [.. points.Select((_, i) => i + ((side - ((sides - 1) / 2.0)) * 0.4 / sides))];
        foreach ((double at, Estimate point) in xs.Zip(points))
        {
            if (point.Interval is { } interval)
            {
                double low = SweepCharts.Place(y, interval.Low);
                double high = SweepCharts.Place(y, interval.High);
                double[] withCaps = [at - 0.05, at + 0.05, at, at, at - 0.05, at + 0.05];
                yield return new LineMark(withCaps, [low, low, low, high, high, high], tone) { Width = 1.2 };
            }
            else if (point.Values.Contains(double.PositiveInfinity))
            {
                double height = double.Lerp(y.Max, y.Min, 0.18 * (side + 1));
                yield return new TextMark(Math.Round(at), height, Units.NoAnswer, tone, Anchor.Above) { Size = 9 };
            }
        }

        yield return new LineMark(xs, [.. points.Select(point => SweepCharts.Place(y, point.Mean ?? double.NaN))], tone)
        {
            DotRadius = 3.5, Dashed = side == 0, IsHollow = side % 2 == 0,
        };
    }

    /// <summary>One point of the figure, with the value of each run.</summary>
    /// <param name="Facet">The value of the other option, or null if only the kills vary.</param>
    private sealed record Estimate(Metric Metric, string? Facet, int Side, string NodesDown, double[] Values)
    {
        public double? Mean { get; } = Units.Finite(GeometricMean.Of(Values));

        public Interval? Interval { get; } = GeometricMean.IntervalOf(Values);
    }
}
