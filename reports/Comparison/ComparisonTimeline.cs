using Testbed.Faults;
using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>
/// Overlays all runs of a comparison, aligned at their faults, and draws each side's median with a band. Each stall of
/// the table gets a column, so kills of the leader are not mixed with those of followers.
/// </summary>
internal sealed class ComparisonTimeline
{
    private const string Note = "Lines are the medians of all runs in windows of 100 ms; bands span the 10th to 90th percentile. "
        + "Latency includes timeouts.";

    private const double BandQuantile = 0.1;

    private readonly ComparisonModel model;
    private readonly Overlay[] overlays;
    private readonly Axis time;

    private readonly bool areKills;

    private ComparisonTimeline(ComparisonModel model)
    {
        this.model = model;
        overlays = model.Stalls.Count == 0 ? [new Overlay(null, [.. model.MainPairs])]
            : [.. model.Stalls.Select(stall => new Overlay(stall, [.. model.PairsOf(model.MetricOf(stall))]))];
        AlignedRun[] all = [.. overlays.SelectMany(overlay => overlay.Both)];
        FaultSpan[] faults = [.. all.SelectMany(part => part.Run.Faults)];
        double end = all.Select(part => part.Until - part.Zero).Append(1).Max();
        areKills = faults.All(fault => fault.Kind == FaultKinds.Kill.Name);
        time = faults.Length == 0 ? AxisScales.Linear("seconds since measurement began", 0, end, 8)
            : AxisScales.Linear($"seconds since the {Onset}", -0.12 * end, end, 8);
        time = time with { Reading = Reading.Time };
    }

    private string Onset => areKills ? "kill" : "fault";

    public static Chart Of(ComparisonModel model) => new ComparisonTimeline(model).Build();

    private Chart Build()
    {
        GoodputScale scale = GoodputScale.For(overlays.SelectMany(overlay => overlay.Both).Select(part => part.Run));
        Panel[] panels =
        [
            .. model.Stalls.Select(Stalls),
            .. Slowest("Slowest write", run => run.Writes),
            .. Slowest("Slowest read", run => run.Reads),
            .. Row("Goodput", run => WindowSeries.Of(run.Run, run.Clock, _ => true), s => scale.Values(s), scale.AxisFor),
        ];
        IEnumerable<MetricOutcome> quoted = StageComparison.HasStages(model)
            ? StageComparison.KeyRows(model).Take(1) : model.Outcomes.Where(o => o.Metric.Key == Metrics.Goodput);
        string title = PlainAnswer.Stalls(model, model.Stalls) ?? ComparisonCharts.Quote(model, quoted);
        return new Chart("compare-timeline", title, ComparisonCharts.Subtitle(model), panels, overlays.Length)
        {
            Note = Note,
        };
    }

    /// <summary>Draws the samples of a row of the table, and their mean.</summary>
    private Panel Stalls(MetricOutcome stall)
    {
        PairedValue[] pairs = [.. PairedComparison.Paired(stall.Metric)];
        IEnumerable<double> all = model.Stalls.SelectMany(each => PairedComparison.Paired(each.Metric))
            .SelectMany(pair => new[] { pair.Baseline, pair.Candidate });
        string[] labels = ChartNames.Shortened([model.BaselineLabel, model.CandidateLabel], 10);
        Tick[] sides = [new(1, labels[0]), new(0, labels[1])];
        return new Panel
        {
            Title = $"{ChartNames.Sentence(stall.Metric.Label)}: {Units.Count(stall.Pairs, "pair")}",
            X = AxisScales.Log("one dot per run; the bar is their geometric mean", all, Units.LatencyTick),
            Y = new Axis("", -0.5, 1.8, sides),
            Height = 90,
            LeftPadding = 81,
            Marks =
            [
                .. Strip(1, pair => pair.Baseline, stall.BaselineValue, ComparisonCharts.BaselineTone),
                .. Strip(0, pair => pair.Candidate, stall.CandidateValue, ComparisonCharts.CandidateTone),
            ],
        };

        Mark[] Strip(double y, Func<PairedValue, double> side, double? mean, Tone tone)
        {
            double[] xs = [.. TimelineChart.Logs(pairs.Select(side)).Where(double.IsFinite)];
            double at = Math.Log10(mean ?? 0);
            return !double.IsFinite(at) ? [] :
            [
                new LineMark(xs, [.. xs.Select(_ => y)], tone) { Width = 0, DotRadius = 4.5, Opacity = 0.7 },
                new LineMark([at, at], [y - 0.22, y + 0.22], Tone.Ink) { Width = 2 },
                new TextMark(at, y + 0.24, Units.Micros(mean), Tone.Ink, Anchor.Above) { Bold = true },
            ];
        }
    }

    private IEnumerable<Panel> Slowest(string title, Func<Findings, WindowSeries> series) =>
        model.Runs.All(run => series(run).IsEmpty) ? [] : Row(
            title, series, windows => TimelineChart.Logs(windows.MaxUs),
            logs => AxisScales.Log("latency", logs.Select(log => Math.Pow(10, log)), Units.LatencyTick));

    /// <summary>Builds one panel for each overlay, all on the same scale.</summary>
    private IEnumerable<Panel> Row(
        string title, Func<Findings, WindowSeries> series, Func<WindowSeries, double[]> values,
        Func<IEnumerable<double>, Axis> axis)
    {
        // The baseline is dashed and drawn last, so that both sides stay visible where they are equal.
        LegendEntry[] legend = ComparisonCharts.Legend(model);
        legend[0] = legend[0] with { Shape = LegendShape.Dashed };
        Mark[][] curves =
            [.. overlays.Select(o => Curve(o.Candidate, legend[1]).Concat(Curve(o.Baseline, legend[0])).ToArray())];
        Axis y = axis(curves.SelectMany(marks => marks.OfType<BandMark>()).SelectMany(b => b.Lows.Concat(b.Highs)));
        return overlays.Zip(curves, (overlay, marks) => new Panel
        {
            Title = title + Victim(overlay), X = time, Y = y, Height = 120, Legend = legend,
            Marks = [.. Events(overlay), .. marks.OrderBy(mark => mark is LineMark)],
            Empty = marks.Length == 0 ? "no operation was measured" : null,
        });

        Mark[] Curve(AlignedRun[] parts, LegendEntry side) => MedianAndBand(side,
            from part in parts
            let windows = series(part.Run)
            from sample in part.Align(windows, values(windows))
            group sample.Value by sample.Window);
    }

    private Mark[] MedianAndBand(LegendEntry side, IEnumerable<IGrouping<int, double>> samples)
    {
        IGrouping<int, double>[] windows =
            [.. samples.Where(window => window.Key * AlignedRun.WindowSeconds >= time.Min).OrderBy(w => w.Key)];
        if (windows.Length == 0)
        {
            return [];
        }

        // The curve ends where most parts have ended, because the few longer ones are not typical.
        int most = windows.Max(window => window.Count());
        windows = windows[..(Array.FindLastIndex(windows, window => 2 * window.Count() >= most) + 1)];
        double[] xs = [.. windows.Select(window => window.Key * AlignedRun.WindowSeconds)];
        bool isDashed = side.Shape == LegendShape.Dashed;
        return
        [
            new BandMark(xs, At(BandQuantile), At(1 - BandQuantile), side.Tone) { Opacity = 0.18, Name = side.Label },
            new LineMark(xs, At(0.5), side.Tone) { Width = 2, Dashed = isDashed, Name = side.Label },
        ];

        double[] At(double quantile) => [.. windows.Select(window => Quantiles.Quantile([.. window], quantile))];
    }

    private IEnumerable<Mark> Events(Overlay overlay)
    {
        if (time.Min == 0)
        {
            return [];
        }

        string heal = areKills ? "restart" : "heal";
        double baseline = Healed(overlay.Baseline);
        double candidate = Healed(overlay.Candidate);

        // A leader is restarted when it has a successor, which can take one side much longer.
        if (Math.Abs(baseline - candidate) > time.Max / 10)
        {
            return
            [
                .. Event(0, Onset),
                .. Event(baseline, $"{heal}, {model.BaselineLabel}"),
                .. Event(candidate, $"{heal}, {model.CandidateLabel}"),
            ];
        }

        double healed = Healed(overlay.Both);
        return healed < time.Max ? [.. Event(0, Onset), .. Event(healed, heal)] : Event(0, Onset);

        static double Healed(IEnumerable<AlignedRun> parts) =>
            Quantiles.Median([.. parts.Select(part => part.Healed - part.Zero).OfType<double>()]);

        Mark[] Event(double at, string name) =>
        [
            new RuleMark(false, at, Tone.Ink) { Dashed = false, Opacity = 0.5 },
            new TextMark(at, double.PositiveInfinity, name, Tone.Muted, Anchor.Left) { Until = at + 0.01 },
        ];
    }

    /// <summary>Returns the part of the stall's label that names the killed role, if it has one.</summary>
    private string Victim(Overlay overlay) =>
        overlay.Stall is { } stall && model.MetricOf(stall).Parent is { } whole
            ? stall.Metric.Label[whole.Label.Length..] : "";

    /// <summary>The runs of one column.</summary>
    /// <param name="Stall">The row of the table that the runs measure, or null if there is none.</param>
    private sealed record Overlay(MetricOutcome? Stall, RunPair[] Pairs)
    {
        public AlignedRun[] Baseline { get; } = [.. Pairs.SelectMany(pair => AlignedRun.Of(pair, pair.Baseline))];

        public AlignedRun[] Candidate { get; } = [.. Pairs.SelectMany(pair => AlignedRun.Of(pair, pair.Candidate))];

        public IEnumerable<AlignedRun> Both => Baseline.Concat(Candidate);
    }
}
