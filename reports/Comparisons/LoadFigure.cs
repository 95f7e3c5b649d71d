using Testbed.Reports.Charts;
using Testbed.Reports.Documents;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>
/// Charts latency over goodput, with panels for p50 and p99 of each workload's most frequent read and write. Whole runs
/// get large panels with labelled points. The stages of a comparison's rounds get one row for each workload, for print.
/// </summary>
internal sealed class LoadFigure
{
    public const string Name = "latency-goodput";

    private const int PanelHeight = 220;
    private const int PrintHeight = 150;
    private const string BehindMark = "x";

    /// <summary>Goodput gets a log axis if the peaks of two curves differ by more than this factor.</summary>
    private const double LinearSpan = 6;

    private readonly List<string> labels;

    private LoadFigure(IReadOnlyList<LoadCurve> curves)
    {
        Curves = curves;
        labels = [.. curves.Select(curve => curve.Label).Distinct()];
    }

    public IReadOnlyList<LoadCurve> Curves { get; }

    public string Title => labels is [var only] ? $"Latency over goodput: {only}" : "Latency over goodput";

    /// <summary>One row for each operation of each point that has a usable run.</summary>
    public IEnumerable<LoadPointRow> Rows =>
        from curve in Curves
        let operations = curve.Counted.SelectMany(run => run.Total).Select(each => each.Operation).Distinct()
        from operation in OperationWords.Sorted(operations)
        from point in curve.Points
        where point.Latency(operation, LatencyPoint.P50) is not null
        select new LoadPointRow(
            curve.Label, IsOfStages ? curve.Workload : point.Runs[0].Run.Manifest.Workload, operation,
            point.Load.Clients, point.Load.Rate, point.Counted.Count(), point.Goodput, point.MeanLatency(operation),
            Units.Finite(point.Latency(operation, LatencyPoint.P50)),
            Units.Finite(point.Latency(operation, LatencyPoint.P99)), point.IsClientLimited, curve.NodesDown,
            point.KeptUp, TableRates.GetValueOrDefault(curve.Workload));

    public bool HasSeveralLoads => Curves.Any(curve => curve.Points.Count > 1);

    public bool IsOfStages => Curves[0].NodesDown is not null;

    /// <summary>The rate at which each workload's table was measured.</summary>
    private IReadOnlyDictionary<string, double?> TableRates { get; init; } = new Dictionary<string, double?>();

    private IEnumerable<LoadPoint> Points => Curves.SelectMany(curve => curve.Points);

    private IEnumerable<RunAnalysis> Counted => Points.SelectMany(point => point.Counted).Distinct();

    /// <summary>Returns null if no usable run measured anything.</summary>
    public static LoadFigure? Of(IEnumerable<(string Label, RunAnalysis Run)> runs)
    {
        LoadFigure figure = new(LoadCurve.Of(runs));
        return figure.Rows.Any() ? figure : null;
    }

    /// <summary>Returns null unless the runs differ in their rate, or in the clients of a closed loop.</summary>
    public static LoadFigure? Of(ComparisonModel model)
    {
        ComparisonPlan plan = model.Plan;
        if (model.Points.SelectMany(point => CurvesOf(plan, point)).ToArray() is [_, ..] staged)
        {
            return new LoadFigure(staged)
            {
                TableRates = model.AllRuns.Where(run => run.IsMain).DistinctBy(run => run.Cell).ToDictionary(
                    run => ComparisonText.CellName(plan, run.Cell), run => run.Run.Manifest.Load.FixedRate),
            };
        }

        if (model.OnlyPair is { Pairs: > 1, Rules.HasBudget: false })
        {
            var runs = CurveLabels.Of([.. model.AllRuns.Select(run => (plan.SideOf(run), run.Analysis))]);
            return Of(runs) is { HasSeveralLoads: true } curves ? curves : null;
        }

        return plan.Axes.Index().Where(axis => axis.Item.Option is "rate" or "clients")
            .Select(axis => Of(model.AllRuns.Select(run => (LabelOf(run, 1 - axis.Index), run.Analysis))))
            .FirstOrDefault(figure => figure is { HasSeveralLoads: true });

        string LabelOf(ComparedRun run, int otherAxis)
        {
            string side = plan.SideOf(run);
            if (plan.Axes.ElementAtOrDefault(otherAxis) is not { } other)
            {
                return side;
            }

            // Workloads get rows of their own, unless two of them have the same name.
            int workloads = model.AllRuns.DistinctBy(each => RunWords.Workload(each.Run.Manifest)).Count();
            return other.Option == "workload" && workloads == other.Values.Count ? side
                : $"{side}, {other.Option} {plan.ValueOf(run.Cell, otherAxis)}";
        }
    }

    /// <summary>Returns the curves of a side's rounds through rising rates.</summary>
    public static IEnumerable<LoadCurve> CurvesOf(ComparisonPlan plan, ComparedPoint point) => LoadCurve.OfStages(
        plan.Sides[point.Side], ComparisonText.CellName(plan, point.Cell),
        point.Runs.Where(run => run is { Counts: true, Run.Round.Load.IsCurve: true }).Select(run => run.Analysis));

    public Chart Draw()
    {
        IGrouping<string, LoadCurve>[] workloads =
            [.. Curves.Where(curve => curve.Counted.Any()).GroupBy(curve => curve.Workload)];
        if (IsOfStages)
        {
            return ForPrint(workloads);
        }

        Panel[] panels = [.. workloads.SelectMany(same => Panels([.. same], workloads.Length > 1 ? $", {same.Key}" : ""))];
        return new Chart(Name, Title, Conditions.Of(Counted), panels, Columns: 2)
        {
            Note = string.Join(' ', Notes()), HasSvgFile = true,
        };
    }

    public Table PointTable()
    {
        bool hasWorkloads = Curves.DistinctBy(curve => curve.Workload).Count() > 1;
        return Table.Of(Rows).Text("curve", row => labels.Count > 1 ? row.Label : "")
            .Text("workload", row => hasWorkloads ? row.Workload : "").Text("operation", row => row.Operation)
            .Number("nodes down", row => row.NodesDown is int down ? Units.Count(down) : "")
            .Number("clients", row => row.Clients is int clients ? Units.Count(clients) : "")
            .Number("offered", row => row.RatePerS is null ? "" : Units.Rate(row.RatePerS))
            .Number("total goodput", row => Units.Rate(row.GoodputPerS))
            .Number("mean ok", row => IsOfStages ? "" : Units.Micros(row.LatencyMeanUs))
            .Number("p50", row => Units.Micros(row.LatencyP50Us ?? double.PositiveInfinity))
            .Number("p99", row => Units.Micros(row.LatencyP99Us ?? double.PositiveInfinity))
            .Text("limited by", row => row.IsClientLimited ? "client's pool" : "")
            .Text("kept up", row => row.KeptUp ? "" : "no");
    }

    /// <summary>Writes the points as CSV, and returns the path.</summary>
    public string WriteCsv(string directory)
    {
        string path = Path.Combine(directory, Name + ".csv");
        CsvRows.Write(path, Rows);
        return path;
    }

    private static Axis WithSpaceForLabels(Axis axis) => axis with { Max = double.Lerp(axis.Min, axis.Max, 1.06) };

    private static Axis ValueAxis(Metric metric, LoadCurve[] curves, bool prefersLog) => SweepCharts.ValueAxis(
        metric, curves.SelectMany(curve => curve.Counted).Select(metric.Value).OfType<double>(), prefersLog);

    private static Axis GoodputAxis(LoadCurve[] curves)
    {
        const string label = "goodput of all operations, per second";
        double[] peaks = [.. curves.Select(curve => curve.Points.Max(point => point.Goodput) ?? 0)];
        if (peaks.Max() <= LinearSpan * peaks.Min())
        {
            return AxisScales.FromZero(label, peaks.Max());
        }

        IEnumerable<double?> all = curves.SelectMany(curve => curve.Points).Select(point => point.Goodput);
        return AxisScales.Log(label + " (log scale)", all.OfType<double>(), Units.Three);
    }

    private static Metric[] LatenciesOf(IEnumerable<LoadCurve> curves) =>
    [
        .. Metrics.For([.. curves.SelectMany(curve => curve.Counted)])
            .Where(metric => metric is { IsPrimary: true, Latency: not null }),
    ];

    /// <summary>The panels of a row share their axes, and a narrow one has space for only a few short ticks.</summary>
    private Chart ForPrint(IGrouping<string, LoadCurve>[] workloads)
    {
        int columns = workloads.Max(curves => LatenciesOf(curves).Length);
        int down = Curves.Max(curve => curve.NodesDown) ?? 0;
        LegendEntry[] states = down == 0 ? []
            : [new("healthy", Tone.Ink), new(Units.Count(down, "node") + " down", Tone.Ink, LegendShape.Dashed)];
        Panel[] panels = [.. workloads.SelectMany(curves => Row(curves.Key, [.. curves]))];
        panels[0] = panels[0] with { Legend = [.. labels.Select(KeyOf), .. states] };
        return new Chart(Name, Title, Conditions.Setup(Counted) + ".", panels, columns)
        {
            IsForPrint = true, IsWide = true, HasSvgFile = true, Note = string.Join(' ', Notes()),
        };

        IEnumerable<Panel> Row(string workload, LoadCurve[] curves)
        {
            Metric[] metrics = LatenciesOf(curves);
            LoadPoint[] points = [.. curves.SelectMany(curve => curve.Points)];
            double most = points.Max(point => point.Goodput) ?? 0;
            Axis x = AxisScales.Linear("goodput per second", 0, 1.08 * most, wanted: 3);
            x = x with { Ticks = [.. x.Ticks.Select(tick => tick with { Label = Thousands(tick.Position) })] };
            IEnumerable<double?> latencies =
                from metric in metrics
                from point in points
                select point.Latency(metric.Latency!.Operation, metric.Latency.Point);
            Axis y = AxisScales.Log("latency (log scale)", latencies.OfType<double>(), Units.LatencyTick);
            y = WithSpaceForLabels(y);
            Mark[] rate = TableRates.GetValueOrDefault(workload) is double own && own < x.Max
                ? [new LineMark([own, own], [y.Min, y.Max], Tone.Muted) { Width = 3, Opacity = 0.3 }] : [];
            Panel[] row =
            [
                .. metrics.Select(metric => new Panel
                {
                    Title = $"{workload}: {metric.Label}", X = x, Y = y, Height = PrintHeight,
                    Marks = [.. rate, .. Marks(curves, metric.Latency!, x, y)],
                }),
            ];
            Panel unused = row[0] with { Title = $"{workload}: no other operations", Marks = [] };
            return row.Concat(Enumerable.Repeat(unused, columns - row.Length));
        }

        static string Thousands(double rate) => rate < 1_000 ? Units.Three(rate) : Units.Three(rate / 1_000) + "k";
    }

    private LegendEntry KeyOf(string label) =>
        new(label, ToneOf(label), LegendShape.Dot) { Symbol = Symbols.Of(labels.IndexOf(label)) };

    private IEnumerable<string> Notes()
    {
        if (Points.Any(point => point.Load.Rate is null))
        {
            yield return "Numbers are clients in a closed loop.";
        }

        if (Points.Any(point => point.Load.Rate is not null))
        {
            yield return IsOfStages
                ? "Each point is a fixed rate for under a second, and its latencies are those of the answered operations. The grey bar is the rate of the table, whose other runs may differ. The table's peak is that of a closed loop, which can be higher."
                : "Rates are the offered load.";
        }

        int most = Points.Max(point => point.Counted.Count());
        yield return most == 1 ? "One run per point."
            : $"Geometric mean{(IsOfStages ? "" : " and latency range")} of up to {most} runs.";
        if (Points.Any(point => !point.KeptUp))
        {
            yield return $"{BehindMark}: the store did not keep up with the rate.";
        }

        if (Curves.Any(curve => curve.NodesDown > 0) && Counted.Any(run => CpuSharing.IsIn(run.Run)))
        {
            yield return "All nodes and the client share the CPUs, so dead nodes leave more to the others.";
        }

        if (Points.Sum(point => point.Runs.Count - point.Counted.Count()) is > 0 and int unusable)
        {
            yield return $"Left out: {Units.Count(unusable, "unusable run")}.";
        }

        if (Counted.Count(run => run.Run.Summary.IsDisturbed) is > 0 and int disturbed)
        {
            yield return $"Other programs disturbed {Units.Count(disturbed, "run")}.";
        }

        if (Points.Any(point => point.IsClientLimited))
        {
            yield return $"{PoolText.Mark} The client's connections limited the load, not the store; raise pool_size.";
        }

        if (!IsOfStages && Counted.Count(run => run.Run.Summary.Instrument?.Warning is not null) is > 0 and int limited)
        {
            yield return $"The load generator may have limited {Units.Count(limited, "run")}.";
        }
    }

    /// <summary>The first curve is orange and the second blue, as in comparisons.</summary>
    private Tone ToneOf(string label) => SweepCharts.ToneOf(new ComparisonPlan(labels, []), labels.IndexOf(label));

    private IEnumerable<Panel> Panels(LoadCurve[] curves, string suffix)
    {
        Axis x = WithSpaceForLabels(GoodputAxis(curves));
        LegendEntry[] legend = [.. curves.Select(curve => KeyOf(curve.Label))];

        // The panels are read side by side, so all get a log axis if one needs it.
        bool isLog = LatenciesOf(curves)
            .Any(metric => ValueAxis(metric, curves, prefersLog: false).Reading != Reading.Plain);
        foreach ((int place, Metric metric) in LatenciesOf(curves).Index())
        {
            Axis y = ValueAxis(metric, curves, isLog);
            y = WithSpaceForLabels(y) with { Label = y.Reading == Reading.Plain ? "latency" : "latency (log scale)" };

            // The top right panel of each workload has the legend.
            yield return new Panel
            {
                Title = ChartNames.Sentence(metric.Label) + suffix, X = x, Y = y, Height = PanelHeight,
                Marks = Marks(curves, metric.Latency!, x, y), Legend = place == 1 && labels.Count > 1 ? legend : [],
            };
        }
    }

    private List<Mark> Marks(LoadCurve[] curves, OperationLatency latency, Axis x, Axis y)
    {
        List<LineMark> lines = [];
        List<TextMark> names = [];
        foreach (LoadCurve curve in curves)
        {
            Tone tone = ToneOf(curve.Label);
            List<double> xs = [];
            List<double> ys = [];
            foreach (LoadPoint point in curve.Points)
            {
                if (point.Goodput is not > 0 || point.Latency(latency.Operation, latency.Point) is not double micros)
                {
                    continue;
                }

                xs.Add(SweepCharts.Place(x, point.Goodput.Value));
                string name = point.Load.Clients is int clients ? Units.Count(clients) : Units.Rate(point.Load.Rate);
                name += point.IsClientLimited ? PoolText.Mark : "";
                name = ((IsOfStages ? "" : name) + (point.KeptUp ? "" : " " + BehindMark)).Trim();
                if (!double.IsFinite(micros))
                {
                    ys.Add(double.NaN);
                    double top = double.Lerp(y.Min, y.Max, 0.96);
                    names.Insert(0, new TextMark(xs[^1], top, $"{name}: {Units.NoAnswer}", tone, Anchor.Above));
                    continue;
                }

                ys.Add(SweepCharts.Place(y, micros));
                names.Add(new TextMark(xs[^1], ys[^1], name, tone, Anchor.Above));
                IEnumerable<double> samples = point.Latencies(latency.Operation, latency.Point);
                double[] runs = [.. samples.Select(each => SweepCharts.Place(y, each))];
                if (runs.Length > 1 && !IsOfStages)
                {
                    lines.Add(new LineMark([xs[^1], xs[^1]], [runs.Min(), runs.Max()], tone)
                    {
                        Width = 3, Opacity = 0.4, Name = curve.Label,
                    });
                }
            }

            lines.Add(new LineMark(xs, ys, tone)
            {
                Width = IsOfStages ? 1.3 : 1.8, DotRadius = IsOfStages ? 2.6 : 3.5, Name = curve.Label,
                Symbol = KeyOf(curve.Label).Symbol, Dashed = curve.NodesDown > 0,
            });
        }

        names.RemoveAll(name => name.Text.Length == 0);
        return [.. lines, .. IsOfStages ? names : PointLabels.Place(names, lines, x, y, PanelHeight)];
    }
}
