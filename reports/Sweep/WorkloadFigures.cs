using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// The figures for print of one workload in a sweep over workloads: latency through the faults, percentiles and costs.
/// Each names its conditions, and distinguishes the sides by position or symbol as well as by colour.
/// </summary>
internal sealed class WorkloadFigures
{
    private const int MaxTicks = 4;
    private const int CostColumns = 3;

    /// <summary>The distance between two symbols on a curve, in decades of the percentile axis.</summary>
    private const double SymbolDistance = 0.6;

    private static readonly string[] CostKeys =
        [Metrics.TotalCpu, "sent_bytes_per_op", OverviewRow.DataMemory, Metrics.Memory];

    private readonly SweepModel model;
    private readonly int cell;
    private readonly SweepPoint[] points;

    private WorkloadFigures(SweepModel model, int cell)
    {
        this.model = model;
        this.cell = cell;
        points = [.. model.Sides.Select(side => model[cell, side]).Where(point => point.Counted.Any())];
    }

    private string Workload => "Workload " + SweepText.WorkloadName(model.Plan, cell);

    private IEnumerable<Findings> Runs => points.SelectMany(point => point.Counted);

    private string RunCount
    {
        get
        {
            int[] counts = [.. points.Select(point => point.Counted.Count())];
            return (counts.Min() < counts.Max() ? $"{counts.Min()} to " : "") + Units.Count(counts.Max(), "run");
        }
    }

    private bool HasRepeats => points.Any(point => point.Counted.Count() > 1);

    /// <summary>Returns the figures of each workload with usable runs. Empty unless only the workload varies.</summary>
    public static IEnumerable<WorkloadFigures> Of(SweepModel model) => !model.Plan.VariesOnlyWorkload ? []
        : model.Cells.Select(cell => new WorkloadFigures(model, cell)).Where(figures => figures.points.Length > 0);

    public IEnumerable<Chart> Draw() =>
        new[] { Timeline(), Percentiles(), Costs() }.Where(chart => chart.Panels.Count > 0);

    private string NameOf(SweepPoint point) => model.Plan.Sides[point.Side];

    private Chart Timeline()
    {
        (string Name, Findings[] Runs)[] columns = [.. points.SelectMany(ByVictim)];
        return Figure("timeline", "latency through the faults", FaultTimeline.Panels(columns), columns.Length,
            "Windows of 100 ms, with timeouts. Lines are the medians of all runs, and bands their range.");
    }

    /// <summary>Returns the runs with faults of a side. A store with a primary has a group for each victim.</summary>
    private IEnumerable<(string Name, Findings[] Runs)> ByVictim(SweepPoint point)
    {
        Metric[] stalls = [.. point.InCell?.Stalls.Select(point.InCell.MetricOf) ?? []];
        bool hasLeader = point.Counted.First().Run.Manifest.SystemFacts.HasLeader;
        if (stalls.Length == 0 || !(hasLeader || point.InCell!.HasKillRounds))
        {
            return [(NameOf(point), [.. point.Counted])];
        }

        // The rounds that spare a primary keep their nodes down for longer, so they show more of a store without one.
        return
            from stall in hasLeader ? stalls : stalls.TakeLast(1)
            let victim = hasLeader && stall.KillsLeader is bool isPrimary ? ", " + OverviewRow.Victim(isPrimary) : ""
            select (NameOf(point) + victim, point.RunsOf(stall).Select(run => run.Findings).ToArray());
    }

    private Chart Percentiles()
    {
        string[] operations =
        [
            .. from isRead in (bool[])[true, false]
               let main = Runs.SelectMany(run => run.Total)
                   .Where(each => OperationNames.IsRead(each.Operation) == isRead).MaxBy(each => each.Offered)
               where main is not null
               select main.Operation,
        ];
        Mark[][] marks = [.. operations.Select(name => points.SelectMany(point => Curve(point, name)).ToArray())];
        Axis x = WithFewTicks(AxisScales.Percentile(3.2));
        Axis y = FaultTimeline.LatencyAxis("latency", marks);
        LegendEntry[] legend = [.. points.Select(point => SweepCharts.KeyOf(model.Plan, point.Side, NameOf(point)))];
        Panel[] panels = marks.All(own => own.Length == 0) ? [] :
        [
            .. operations.Select((operation, i) => new Panel
            {
                Title = ChartNames.Sentence(OperationWords.Plural(operation)), X = x, Y = y,
                Height = 220, Marks = [.. marks[i].OrderBy(mark => mark is LineMark)], Legend = i == 0 ? legend : [],
            }),
        ];
        string summary = HasRepeats ? $"Lines are geometric means of {RunCount}, and bands their range."
            : "One run each.";
        return Figure("percentiles", "latency by percentile", panels, panels.Length,
            $"{summary} A curve ends where operations failed or are too few.");
    }

    private Mark[] Curve(SweepPoint point, string operation)
    {
        OperationSummary?[] totals = [.. point.Counted.Select(run => run.Of(PhaseNames.Measured, operation))];
        LatencyDistribution?[] runs =
        [
            .. point.Counted.Zip(
                totals, (run, total) => total is null ? null : LatencyDistribution.Of(run.Run.Latencies, total)),
        ];
        if (runs.Contains(null))
        {
            return [];
        }

        long fewest = totals.Min(total => total!.Offered);
        (double X, double[] Logs)[] steps =
        [
            .. Enumerable.Range(1, 60).Select(i => (int)Math.Round(1000 * (1 - Math.Pow(10, -i / 20.0)))).Distinct()
                .Where(perMille => fewest * (1000 - perMille) >= 1000)
                .Select(perMille => (
                    X: AxisScales.PercentilePosition(perMille / 10.0),
                    Logs: TimelineChart.Logs(runs.Select(run => LatencyDistribution.Pooled([run!], perMille)))))
                .TakeWhile(step => step.Logs.All(double.IsFinite)),
        ];
        if (steps.Length == 0)
        {
            return [];
        }

        // The sides' symbols are staggered, so that they stay visible where the curves coincide.
        double shift = SymbolDistance * point.Side / model.Plan.Sides.Count;
        var dots = steps.DistinctBy(step => Math.Floor((step.X - shift) / SymbolDistance)).Skip(1).ToArray();
        double[] xs = [.. steps.Select(step => step.X)];
        double[] lows = [.. steps.Select(step => step.Logs.Min())];
        double[] highs = [.. steps.Select(step => step.Logs.Max())];
        LegendEntry key = SweepCharts.KeyOf(model.Plan, point.Side, NameOf(point));
        return
        [
            new BandMark(xs, lows, highs, key.Tone) { Opacity = 0.18, Name = key.Label },
            new LineMark([.. dots.Select(dot => dot.X)], [.. dots.Select(dot => dot.Logs.Average())], key.Tone)
            {
                Width = 0, DotRadius = 4.5, Symbol = key.Symbol, Name = key.Label,
            },
            new LineMark(xs, [.. steps.Select(step => step.Logs.Average())], key.Tone) { Name = key.Label },
        ];
    }

    private Chart Costs()
    {
        IEnumerable<SweepMetric> stalls = model.Metrics.Where(metric => points[0].InCell is { } pair
            ? pair.Stalls.Any(stall => stall.Metric.Key == metric.Key) : metric.Metric.StallNanos is not null);
        SweepMetric[] metrics =
        [
            .. CostKeys.Select(key => model.Find(key) ?? (key == Metrics.TotalCpu ? model.Find(Metrics.NodeCpu) : null))
                .OfType<SweepMetric>().Concat(stalls)
                .Where(metric => points.Any(point => point.Values(metric).Length > 0)),
        ];
        return Figure("costs", "costs", [.. metrics.Select(Cost)], Math.Min(CostColumns, metrics.Length),
            "Each dot is one run, and each bar their geometric mean.");
    }

    private Panel Cost(SweepMetric metric)
    {
        double[][] samples = [.. points.Select(point => point.Values(metric))];
        Axis x = WithFewTicks(SweepCharts.ValueAxis(metric.Metric, samples.SelectMany(sample => sample)));
        List<Mark> marks = [];
        foreach ((int i, SweepPoint point) in points.Index())
        {
            LegendEntry key = SweepCharts.KeyOf(model.Plan, point.Side, NameOf(point));
            double? mean = model.ValueOf(point, metric);
            string label = $"{key.Label}: {metric.Metric.Format(mean)}";
            marks.Add(new TextMark(double.Lerp(x.Min, x.Max, 0.02), 0.42 - i, label, Tone.Ink, Anchor.Left));
            double[] xs = [.. samples[i].Where(double.IsFinite).Select(value => SweepCharts.Place(x, value))];
            marks.Add(new LineMark(xs, [.. xs.Select(_ => (double)-i)], key.Tone)
            {
                Width = 0, DotRadius = 4, Symbol = key.Symbol, Opacity = 0.7,
            });
            if (Units.Finite(mean) is double known)
            {
                double at = SweepCharts.Place(x, known);
                marks.Add(new LineMark([at, at], [-0.2 - i, 0.2 - i], Tone.Ink) { Width = 2 });
            }
        }

        OverviewRow? row = points[0].InCell is { } pair ? OverviewRow.Of(metric.Metric, pair) : null;
        return new Panel
        {
            Title = ChartNames.Sentence(row?.Label ?? metric.Label),
            X = x, Y = new Axis("", 0.65 - points.Length, 0.7, []) { Grid = false },
            Height = 38 * points.Length, LeftPadding = 18, Marks = marks,
        };
    }

    /// <summary>Thins the ticks of a narrow X axis, and drops those whose label would be cut off at an edge.</summary>
    private static Axis WithFewTicks(Axis x)
    {
        double margin = 0.05 * (x.Max - x.Min);
        Tick[] inner = [.. x.Ticks.Where(tick =>
            tick.Label == "0" || (tick.Position > x.Min + margin && tick.Position < x.Max - (margin / 2)))];
        int stride = (inner.Length + MaxTicks - 1) / MaxTicks;
        return x with { Ticks = [.. inner.Where((_, i) => i % stride == 0)] };
    }

    private Chart Figure(string name, string title, Panel[] panels, int columns, string method)
    {
        // Two values may give the same word, as two paths with a long common end do.
        string[] words = [.. model.Plan.Axes[0].Values.Select(SweepModel.FileWord)];
        bool isUnique = words.Count(word => word.Equals(words[cell], StringComparison.OrdinalIgnoreCase)) == 1;
        string file = $"workload-{words[cell]}{(isUnique ? "" : $"+{cell}")}-{name}";
        string conditions = SweepText.ShortConditions(model.Plan, [.. model.AllRuns.Where(run => run.Cell == cell)]);
        return new Chart(file, $"{Workload}: {title}", $"{Workload}; {conditions}.", panels, columns)
        {
            IsForPrint = true, IsWide = true, Note = method,
        };
    }
}
