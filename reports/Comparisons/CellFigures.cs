using Testbed.Reports.Charts;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>
/// The figures of a single pair, or of one workload in a list: its timeline, its percentiles and its costs.
/// Each names its conditions, and distinguishes the sides by position or symbol as well as by colour.
/// </summary>
internal sealed class CellFigures
{
    private const int MaxTicks = 4;
    private const int MaxColumns = 3;

    /// <summary>The distance between two symbols on a curve, in decades of the percentile axis.</summary>
    private const double SymbolDistance = 0.6;

    private static readonly string[] CostKeys =
        [Metrics.TotalCpu, Metrics.Sent, Metrics.DataMemory, Metrics.Memory];

    private readonly ComparisonModel model;
    private readonly int cell;
    private readonly ComparedPoint[] points;

    private CellFigures(ComparisonModel model, int cell)
    {
        this.model = model;
        this.cell = cell;
        points = [.. model.Sides.Select(side => model[cell, side]).Where(point => point.Counted.Any())];
    }

    private IEnumerable<RunAnalysis> Runs => points.SelectMany(point => point.Counted);

    private string RunCount
    {
        get
        {
            int[] counts = [.. points.Select(point => point.Counted.Count())];
            return (counts.Min() < counts.Max() ? $"{counts.Min()} to " : "") + Units.Count(counts.Max(), "run");
        }
    }

    private bool HasRepeats => points.Any(point => point.Counted.Count() > 1);

    /// <summary>Returns no figures for a sweep over other options, whose cells have pages of their own.</summary>
    public static IEnumerable<Chart> Of(ComparisonModel model) =>
        from cell in model.Plan.IsOnePair || model.Plan.VariesOnlyWorkload ? model.Cells : []
        let figures = new CellFigures(model, cell)
        where figures.points.Length > 0
        from chart in (Chart[])[figures.Timeline(), figures.Percentiles(), figures.Costs(), .. figures.Bytes()]
        where chart.Panels.Count > 0
        select chart;

    private IEnumerable<Chart> Bytes() => model.OnlyPair is not { } pair ? [] : BytesChart.Build(
        "compare-bytes",
        [
            (pair.BaselineLabel, [.. pair.MainPairs.Select(each => each.Baseline)]),
            (pair.CandidateLabel, [.. pair.MainPairs.Select(each => each.Candidate)]),
        ],
        Conditions.Of(model));

    private string NameOf(ComparedPoint point) => model.Plan.Sides[point.Side];

    private Chart Timeline()
    {
        // Each row of a stall has its columns, so that kills of a primary are not mixed with those of replicas.
        Metric[] stalls = [.. points[0].InCell?.Stalls.Select(points[0].InCell!.MetricOf) ?? []];
        (string Name, RunAnalysis[] Runs)[] columns =
        [
            .. from stall in stalls.DefaultIfEmpty(Metrics.Get(Metrics.Goodput))
               from point in points
               let runs = point.RunsOf(stall).Select(run => run.Analysis).ToArray()
               where runs.Length > 0
               select (NameOf(point) + Victim(stall, runs[0]), runs),
        ];
        return Figure("timeline", "latency and goodput over time", ComparisonTimeline.Panels(columns), columns.Length,
            "Windows of 100 ms, with timeouts. Lines are the medians of all runs, and bands their range.");
    }

    private static string Victim(Metric stall, RunAnalysis run) => stall.KillsLeader switch
    {
        null => "",
        _ when !run.Run.Manifest.SystemFacts.HasLeader => ", same rounds",
        true => ", primary killed",
        false => ", replica killed",
    };

    private Chart Percentiles()
    {
        IReadOnlyList<string> operations =
            OperationWords.Sorted(Runs.SelectMany(run => run.Total).Select(o => o.Operation));
        Mark[][] marks = [.. operations.Select(name => points.SelectMany(point => Curve(point, name)).ToArray())];
        Axis x = WithFewTicks(AxisScales.Percentile(3.2));
        Axis y = ComparisonTimeline.LatencyAxis("latency", marks);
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
        return Figure(model.Plan.IsOnePair ? "latency" : "percentiles", "latency by percentile", panels,
            Math.Min(MaxColumns, panels.Length), $"{summary} A curve ends where operations failed or are too few.");
    }

    private Mark[] Curve(ComparedPoint point, string operation)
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
            .. CostKeys.Where(key => key != Metrics.DataMemory || !KeyRows.HasUnequalData(model))
                .Select(key => model.Find(key) ?? (key == Metrics.TotalCpu ? model.Find(Metrics.NodeCpu) : null))
                .OfType<SweepMetric>().Concat(stalls)
                .Where(metric => points.Any(point => point.Values(metric).Length > 0)),
        ];
        return Figure("costs", "costs", [.. metrics.Select(Cost)], Math.Min(MaxColumns, metrics.Length),
            "Each dot is one run, and each bar the mean that the table gives.");
    }

    private Panel Cost(SweepMetric metric)
    {
        double[][] samples = [.. points.Select(point => Samples(point, metric))];
        double?[] means = [.. points.Select(point => model.ValueOf(point, metric))];
        IEnumerable<double> shown = samples.SelectMany(sample => sample).Concat(means.OfType<double>());
        Axis x = WithFewTicks(SweepCharts.ValueAxis(metric.Metric, shown));
        List<Mark> marks = [];
        foreach ((int i, ComparedPoint point) in points.Index())
        {
            LegendEntry key = SweepCharts.KeyOf(model.Plan, point.Side, NameOf(point));
            string label = $"{key.Label}: {metric.Metric.Format(means[i])}";
            marks.Add(new TextMark(double.Lerp(x.Min, x.Max, 0.02), 0.42 - i, label, Tone.Ink, Anchor.Left));
            double[] xs = [.. samples[i].Where(double.IsFinite).Select(value => SweepCharts.Place(x, value))];
            marks.Add(new LineMark(xs, [.. xs.Select(_ => (double)-i)], key.Tone)
            {
                Width = 0, DotRadius = 4, Symbol = key.Symbol, Opacity = 0.7, Name = key.Label,
            });
            if (Units.Finite(means[i]) is double known)
            {
                double at = SweepCharts.Place(x, known);
                marks.Add(new LineMark([at, at], [-0.2 - i, 0.2 - i], Tone.Ink) { Width = 2 });
            }
        }

        return new Panel
        {
            Title = ChartNames.Sentence(metric.Label) + (x.Reading == Reading.Plain ? "" : " (log)"),
            X = x, Y = new Axis("", 0.65 - points.Length, 0.7, []) { Grid = false },
            Height = 38 * points.Length, LeftPadding = 18, Marks = marks,
        };
    }

    /// <summary>To a store without a primary, all kills are one event, whose mean is in both rows.</summary>
    private double[] Samples(ComparedPoint point, SweepMetric metric)
    {
        bool isPooled = metric.Metric is { IsStall: true, KillsLeader: not null }
            && point.InCell is { Rules.IsJudgedOnce: true } && !point.Runs[0].Run.Manifest.SystemFacts.HasLeader;
        var stalls = model.Metrics.Where(row => row.Metric is { IsStall: true, KillsLeader: not null });
        return isPooled ? [.. stalls.SelectMany(point.Values)] : point.Values(metric);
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
        if (model.Plan.IsOnePair)
        {
            return new Chart("compare-" + name, ChartNames.Sentence(title), Conditions.Of(model), panels, columns)
            {
                Note = method,
            };
        }

        // Two values may give the same word, as two paths with a long common end do.
        string[] words = [.. model.Plan.Axes[0].Values.Select(ComparisonFiles.FileWord)];
        bool isUnique = words.Count(word => word.Equals(words[cell], StringComparison.OrdinalIgnoreCase)) == 1;
        string file = $"workload-{words[cell]}{(isUnique ? "" : $"+{cell}")}-{name}";
        string conditions = Conditions.Of(model.Plan, [.. model.AllRuns.Where(run => run.Cell == cell)]);

        // A figure for print shows only the legend of its first panel.
        LegendEntry[] legend = [.. panels.SelectMany(panel => panel.Legend)];
        panels = [.. panels.Select((panel, i) => panel with { Legend = i == 0 ? legend : [] })];
        return new Chart(file, $"Workload {ComparisonText.CellName(model.Plan, cell)}: {title}", conditions + ".", panels, columns)
        {
            IsForPrint = true, IsWide = true, Note = method,
        };
    }
}
