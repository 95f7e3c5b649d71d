using System.Globalization;
using Testbed.Judging;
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
    private const string Stored = "stored_payload";

    /// <summary>The distance between two symbols on a curve, in decades of the percentile axis.</summary>
    private const double SymbolDistance = 0.6;

    private static readonly string[] CostKeys =
        ["write_stall_us", "read_stall_us", Metrics.TotalCpu, "sent_bytes_per_op", Stored, Metrics.Memory];

    private readonly SweepModel model;
    private readonly int cell;
    private readonly SweepPoint[] points;

    private WorkloadFigures(SweepModel model, int cell)
    {
        this.model = model;
        this.cell = cell;
        points = [.. model.Sides.Select(side => model[cell, side]).Where(point => point.Counted.Any())];
    }

    private string Workload => "Workload " + model.Plan.ValueOf(cell, 0);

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
    public static IEnumerable<WorkloadFigures> Of(SweepModel model) => model.Plan.Axes is not [{ Option: "workload" }] ? []
        : model.Cells.Select(cell => new WorkloadFigures(model, cell)).Where(figures => figures.points.Length > 0);

    public IEnumerable<Chart> Draw() =>
        new[] { Timeline(), Percentiles(), Costs() }.Where(chart => chart.Panels.Count > 0);

    /// <summary>Returns a sentence with each side's stall of writes, or of reads if there are no writes.</summary>
    public IEnumerable<string> Stalls() =>
        from metric in CostKeys.Select(model.Find).OfType<SweepMetric>()
            .Where(metric => metric.Metric.IsOfFaults && points.All(point => point.Values(metric).Length > 0)).Take(1)
        let values = points.Select(point => $"{Units.Micros(model.ValueOf(point, metric))} with {NameOf(point)}")
        select $"{Workload}: the {metric.Label} was {string.Join(", ", values)}.";

    private string NameOf(SweepPoint point) => model.Plan.Sides[point.Side];

    private Chart Timeline()
    {
        Panel[] panels = FaultTimeline.Panels([.. points.Select(point => (NameOf(point), point.Counted.ToArray()))]);
        string summary = HasRepeats ? $"Lines are the medians of {RunCount}, and bands span the lowest to the highest run." : "One run each.";
        return Figure("timeline", "latency through the faults", panels, points.Length,
            $"Latency from the intended start, in windows of 100 ms; the slowest includes timeouts. {summary}");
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
        string summary = HasRepeats ? $"Lines are the geometric means of {RunCount}, and bands span the lowest to the highest run." : "One run each.";
        return Figure("percentiles", "latency by percentile", panels, panels.Length,
            $"Latency from the intended start, over the whole measurement. A curve ends where operations failed or are too few. {summary}");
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
        SweepMetric[] metrics =
        [
            .. CostKeys.Select(key => model.Find(key) ?? (key == Metrics.TotalCpu ? model.Find(Metrics.NodeCpu) : null))
                .OfType<SweepMetric>().Where(metric => points.Any(point => point.Values(metric).Length > 0)),
        ];
        bool hasIntervals = points.Any(point => point.Counted.Count() >= PairedComparison.MinPairs);
        string summary = hasIntervals ? $"Geometric means of {RunCount}, with 95 % intervals."
            : $"{RunCount} each; intervals need --repeat 3 or more.";
        string scope = Runs.Any(run => run.Faults.Count > 0)
            ? " Stalls are those at the faults; CPU time and traffic cover the whole measurement." : "";
        scope += metrics.Any(metric => metric.Key == Stored) ? " Stored bytes exclude keys and metadata." : "";
        return Figure("costs", "costs", [.. metrics.Select(Cost)], Math.Min(CostColumns, metrics.Length), summary + scope);
    }

    private Panel Cost(SweepMetric metric)
    {
        double[][] samples = [.. points.Select(point => point.Values(metric))];
        Interval?[] intervals = [.. samples.Select(GeometricMean.IntervalOf)];
        IEnumerable<double> ends = intervals.SelectMany(each => new[] { each?.Low, each?.High }).OfType<double>();
        Axis x = WithFewTicks(SweepCharts.ValueAxis(metric.Metric, samples.SelectMany(sample => sample).Concat(ends)));
        string[] names = ChartNames.Shortened([.. points.Select(NameOf)], 26);
        List<Mark> marks = [];
        foreach ((int i, SweepPoint point) in points.Index())
        {
            LegendEntry key = SweepCharts.KeyOf(model.Plan, point.Side, names[i]);
            double? mean = GeometricMean.Of(samples[i]);
            string label = $"{names[i]}: {metric.Metric.Format(mean)}";
            marks.Add(new TextMark(double.Lerp(x.Min, x.Max, 0.02), 0.42 - i, label, Tone.Ink, Anchor.Left));
            if (intervals[i] is { } interval)
            {
                double low = SweepCharts.Place(x, interval.Low);
                double high = SweepCharts.Place(x, interval.High);
                double[] withCaps = [0.1 - i, -0.1 - i, -i, -i, 0.1 - i, -0.1 - i];
                marks.Add(new LineMark([low, low, low, high, high, high], withCaps, key.Tone));
            }

            if (Units.Finite(mean) is double known)
            {
                marks.Add(new LineMark([SweepCharts.Place(x, known)], [-i], key.Tone)
                {
                    Width = 0, DotRadius = 4.5, Symbol = key.Symbol,
                });
            }
        }

        return new Panel
        {
            Title = metric.Key == Stored ? "Stored per byte of data" : ChartNames.Sentence(metric.Label),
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
        SweepRun[] all = [.. model.AllRuns.Where(run => run.Cell == cell)];
        string seconds = Units.Seconds(Quantiles.Median([.. Runs.Select(run => run.Run.Summary.MeasuredNs / 1e9)]));
        Manifest[] manifests = [.. Runs.Select(run => run.Run.Manifest)];
        IEnumerable<string> codes = manifests.Where(m => m.SystemFacts.Redundancy == Redundancy.ErasureCoding)
            .Select(m => RunWords.Store(m)).Distinct();
        string?[] counts = [.. manifests.Select(m => m.WorkloadProperties.GetValueOrDefault("recordcount")).Distinct()];
        string[] records = counts is [var text] && long.TryParse(text, CultureInfo.InvariantCulture, out long count)
            ? [Units.Count(count, "record")] : [];
        IEnumerable<string> shared = SweepText.Conditions(model.Plan, all).Split(" · ");
        string conditions = string.Join("; ", codes.Concat(records).Concat(shared.Except([RunWords.Workload(manifests[0])])));
        return new Chart($"workload-{words[cell]}{(isUnique ? "" : $"+{cell}")}-{name}", $"{Workload}: {title}", "", panels, columns)
        {
            IsForPrint = true, IsWide = true,
            Note = $"{Workload}. {method} Conditions: {conditions}. Runs of {seconds}: {SweepText.Verdicts(all)}.",
        };
    }
}
