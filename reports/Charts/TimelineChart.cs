using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>
/// Goodput, latency and failures over time in 100 ms windows, with faults, phases and the fault budget.
/// </summary>
internal static class TimelineChart
{
    /// <summary>The number of windows in the one-second moving average.</summary>
    private const int MeanWindows = 10;

    /// <summary>The maximum number of bars in the failure panel. Adjacent windows are merged for longer runs.</summary>
    private const int MaxBars = 400;

    /// <summary>The height of a panel that only says that nothing happened.</summary>
    private const int EmptyHeight = 20;

    private const string Windows = "100 ms windows";
    private const string Mean = "1 s mean";
    private const string Outage = "none succeeded";

    private static readonly LegendEntry Failed = new("failed", Tone.Vermilion, LegendShape.Box);
    private static readonly LegendEntry Unknown = new("unknown", Tone.Purple, LegendShape.Box);
    private static readonly LegendEntry Shed = new("shed", Tone.Sky, LegendShape.Box);

    public static Chart Build(RunAnalysis analysis)
    {
        TimeFrame frame = new(analysis);
        List<Panel> panels = [.. AnomalyCharts.Panels(analysis, frame)];
        if (BudgetPanel.Of(analysis, frame) is { } budget)
        {
            panels.Add(budget);
        }

        panels.AddRange(StageCharts.Load(analysis, frame));
        if (analysis.Series is null && RolesChart.Bands(analysis, frame) is { } roles)
        {
            panels.Add(roles);
        }

        panels.Add(UnlessFlat(Goodput(frame, analysis, analysis.Reads, "reads", Tone.Blue), analysis.Reads, analysis));
        panels.Add(UnlessFlat(Goodput(frame, analysis, analysis.Writes, "writes", Tone.Orange), analysis.Writes, analysis));
        if (analysis.Run.Summary.KeyAvailability is { } keys)
        {
            panels.Add(KeySharePanel.Of(keys, analysis.Clock, frame));
        }

        if (analysis.Run.Summary.Cache is { } cache)
        {
            panels.Add(HitRatioPanel.Of(cache, analysis, frame));
        }

        bool isLatencyFirst = analysis.Question == RunQuestion.Faults;
        Panel latency = Latency(frame, analysis);
        panels.AddRange(isLatencyFirst ? [] : [latency]);
        panels.AddRange(PausePanel.Of(analysis, frame));
        panels.AddRange(MachinePanel.Of(analysis, frame));
        panels.Add(Failures(frame, analysis));

        // A panel with its own copy of the axis gets its own time labels, which the first screen needs.
        Panel[] all = isLatencyFirst
            ? [.. frame.WithFaultNames([latency with { X = frame.X with { } }]), frame.Lane(), .. panels]
            : [frame.Lane(), .. frame.WithFaultNames(panels)];
        return new Chart(
            "timeline", Finding(analysis), RunWords.Line(analysis.Run.Manifest),
            [.. all.Select(panel => panel.Empty is null ? panel : panel with { Height = EmptyHeight })]);
    }

    /// <summary>Replaces a goodput that is 100 % of the offered load in every window with a sentence.</summary>
    private static Panel UnlessFlat(Panel goodput, WindowSeries series, RunAnalysis analysis)
    {
        bool isFlat = !series.IsEmpty && GoodputScale.For(analysis).IsShare
            && series.Delivered.SequenceEqual(series.All);
        return isFlat ? goodput with { Empty = "100 % of the offered load throughout", Legend = [] } : goodput;
    }

    public static string Finding(RunAnalysis analysis)
    {
        if (analysis.Total.Count == 0)
        {
            return "No operation was measured";
        }

        string rate = Rate(analysis)
            + (analysis.Run.Summary.AbortRate is double aborted ? $", {Units.Percent(aborted)} aborted" : "");
        string disturbed = analysis.Disturbed.Count == 0 ? ""
            : $"; the machine was disturbed for {Units.Seconds(analysis.Disturbed.Sum(span => span.End - span.Start))}";
        bool hasLoss = analysis.LostWrites > 0 || analysis.PossiblyLostWrites > 0;
        string lost = hasLoss ? $"; lost writes: {LossText.Count(analysis)}" : "";
        if (analysis.Deepest is not DownSpan down)
        {
            string calm = analysis.Faults.Count == 0 ? "no fault was applied" : "no node was taken down";
            return $"{rate}; {OutageText.Total(analysis.Outages) ?? calm}{lost}{disturbed}";
        }

        string nodes = down.Nodes == 1 ? $"one node {Downtime.Word(analysis.DeepestFaults)}"
            : $"{down.Nodes} nodes {Downtime.Word(analysis.DeepestFaults)}";
        if (OutageText.Total(analysis.Outages) is { } outages)
        {
            return $"{rate}; {nodes} for part of the run; {outages}{lost}{disturbed}";
        }

        string stalls = analysis.AreFaultsDisturbed ? "" : string.Join(", ", StallText.ByKind(analysis));
        return stalls.Length == 0 ? $"{rate}, {nodes} for part of the run{lost}{disturbed}"
            : $"{rate}; {nodes} for part of the run; longest wait at a fault: {stalls}{lost}{disturbed}";
    }

    private static string Rate(RunAnalysis analysis)
    {
        if (new StageSteps(analysis.Run.Summary) is { Peak: { } peak } steps)
        {
            double best = steps.All.Max(step => step.GoodputPerSecond);
            return $"Goodput up to {Units.Rate(best)}, with up to {Units.Rate(peak.PlannedPerSecond)} offered";
        }

        return $"Goodput {Units.Rate(analysis.Goodput)}"
            + (analysis.Run.Manifest.OfferedRate is double offered ? $" of {Units.Rate(offered)} offered" : " (closed loop)");
    }

    internal static Panel Goodput(
        TimeFrame frame, RunAnalysis analysis, WindowSeries series, string kind, Tone tone)
    {
        string title = $"Goodput of {kind}";
        if (series.IsEmpty)
        {
            return new Panel
            {
                Title = title, X = frame.X, Y = AxisScales.FromZero("ok per second", 1), Height = 60,
                Empty = $"no {kind} in this workload",
            };
        }

        GoodputScale scale = GoodputScale.For(analysis);
        double[] good = scale.Values(series);
        Axis y = scale.AxisFor(good);

        // A window's count is drawn at its end, so that the line does not move before the cause.
        double[] ends = [.. series.Seconds.Select(start => start + (WindowSeries.WindowNs / 1e9))];
        List<Mark> marks = [.. frame.Background()];
        marks.Add(new LineMark(ends, good, tone) { Opacity = 0.35, Width = 1, Name = Windows });
        marks.Add(new LineMark(ends, GoodputMean(series, analysis), tone)
        {
            Width = 2.2, Name = Mean,
        });
        bool stopped = AddOutages(marks, series, OutageWindows(series, analysis), frame.X, y);
        List<LegendEntry> legend = [new(Windows, tone, LegendShape.Pale), new(Mean, tone)];
        if (stopped)
        {
            legend.Add(new LegendEntry(Outage, Tone.Vermilion, LegendShape.Box));
        }

        return new Panel { Title = title, X = frame.X, Y = y, Height = 120, Marks = marks, Legend = legend };
    }

    /// <summary>
    /// Marks the windows of the listed outages in which no operation succeeded. At a low rate, a store that is merely
    /// slow has such windows too. If the outages are unknown, all such windows are marked.
    /// </summary>
    internal static bool[] OutageWindows(WindowSeries series, RunAnalysis analysis)
    {
        bool[] isOut = series.Outages();
        if (analysis.Run.Summary.Outages is not { } outages)
        {
            return isOut;
        }

        List<Period> listed = [.. outages.Select(outage => new Period(outage.StartNs, outage.EndNs))];
        for (int i = 0; i < isOut.Length; i++)
        {
            long start = analysis.Clock.Nanos(series.Seconds[i]);
            isOut[i] = isOut[i] && new Period(start, start + WindowSeries.WindowNs).Among(listed).Any();
        }

        return isOut;
    }

    /// <summary>Adds a red strip under the marked windows. Returns true if any was added.</summary>
    private static bool AddOutages(List<Mark> marks, WindowSeries series, bool[] isOut, Axis x, Axis y)
    {
        bool any = false;
        int start = -1;
        for (int i = 0; i <= series.Seconds.Length; i++)
        {
            bool stopped = i < isOut.Length && isOut[i];
            if (stopped && start < 0)
            {
                start = i;
            }
            else if (!stopped && start >= 0)
            {
                double end = series.Seconds[i - 1] + (WindowSeries.WindowNs / 1e9);

                // Draw each outage at least two pixels wide, so that short outages remain visible in a long run.
                end = Math.Max(end, series.Seconds[start] + (2 * (x.Max - x.Min) / Chart.Width));
                marks.Add(new BoxMark(series.Seconds[start], end, 0, y.Max * 0.06, Tone.Vermilion)
                {
                    Name = Outage,
                });
                start = -1;
                any = true;
            }
        }

        return any;
    }

    internal static Panel Latency(TimeFrame frame, RunAnalysis analysis)
    {
        List<Mark> marks = [.. frame.Background()];
        List<LegendEntry> legend = [];
        AddLatency(marks, legend, analysis.Reads, "reads", Tone.Blue);
        AddLatency(marks, legend, analysis.Writes, "writes", Tone.Orange);
        IEnumerable<double> values = analysis.Reads.P50Us.Concat(analysis.Reads.P99Us)
            .Concat(analysis.Writes.P50Us).Concat(analysis.Writes.P99Us);
        return new Panel
        {
            Title = "Latency from intended start",
            X = frame.X, Y = AxisScales.Log("latency", values, Units.LatencyTick),
            Height = 190, Marks = marks, Legend = legend,
            Empty = legend.Count == 0 ? "no operation succeeded, so there is no latency to show" : null,
        };
    }

    private static void AddLatency(
        List<Mark> marks, List<LegendEntry> legend, WindowSeries series, string kind, Tone tone)
    {
        if (!series.P50Us.Any(double.IsFinite))
        {
            return;
        }

        (string p50, string p99) = ($"{kind} p50", $"{kind} p99");
        marks.Add(new LineMark(series.Seconds, Logs(series.P99Us), tone)
        {
            Width = 1.1, Opacity = 0.55, Name = p99,
        });
        marks.Add(new LineMark(series.Seconds, Logs(series.P50Us), tone) { Width = 1.9, Name = p50 });
        legend.Add(new LegendEntry(p50, tone));
        legend.Add(new LegendEntry(p99, tone, LegendShape.Pale));
    }

    private static Panel Failures(TimeFrame frame, RunAnalysis analysis)
    {
        WindowSeries all = WindowSeries.Of(analysis.Run, analysis.Clock, _ => true);
        List<Mark> marks = [.. frame.Background()];
        int bundle = Math.Max(1, (int)Math.Ceiling((double)all.Seconds.Length / MaxBars));
        double width = bundle * WindowSeries.WindowNs / 1e9;
        double largest = 0;
        for (int i = 0; i < all.Seconds.Length; i += bundle)
        {
            double x = all.Seconds[i];
            double bottom = 0;
            Range range = i..Math.Min(i + bundle, all.Seconds.Length);
            foreach ((long[] counts, LegendEntry kind) in new[]
            {
                (all.Failed, Failed), (all.Unknown, Unknown), (all.Shed, Shed),
            })
            {
                long count = counts[range].Sum();
                if (count > 0)
                {
                    marks.Add(new BoxMark(x, x + width, bottom, bottom + count, kind.Tone)
                    {
                        Name = kind.Label, Value = count,
                    });
                    bottom += count;
                }
            }

            largest = Math.Max(largest, bottom);
        }

        return new Panel
        {
            Title = "Operations that did not succeed",
            X = frame.X,
            Y = AxisScales.FromZero($"per {bundle * 100} ms", Math.Max(1, largest), minStep: 1),
            Height = largest == 0 ? 60 : 100, Marks = marks,
            Legend = largest == 0 ? [] : [Failed, Unknown, Shed],
            Empty = largest > 0 ? null
                : all.IsEmpty ? "no operation was measured"
                : analysis.Run.Summary.AbortRate > 0 ? "every transaction committed or was aborted"
                : "every operation succeeded",
        };
    }

    /// <summary>
    /// Computes a one-second moving average of goodput that never crosses the start or end of a fault or outage.
    /// Otherwise a dip would appear before the fault that caused it.
    /// </summary>
    internal static double[] GoodputMean(WindowSeries series, RunAnalysis analysis)
    {
        double[] edges = [.. analysis.Faults.SelectMany(f => new[] { f.Start, f.End }).Order()];
        bool[] isOut = OutageWindows(series, analysis);
        int[] segments = new int[series.Seconds.Length];
        for (int i = 1; i < segments.Length; i++)
        {
            double start = series.Seconds[i];
            bool outageEdge = isOut[i] != isOut[i - 1];
            int at = Array.BinarySearch(edges, start);
            bool faultEdge = at >= 0 || (~at < edges.Length && edges[~at] < start + (WindowSeries.WindowNs / 1e9));
            segments[i] = segments[i - 1] + (outageEdge || faultEdge ? 1 : 0);
        }

        return GoodputScale.For(analysis).Values(series, values => MovingMean(values, segments));
    }

    /// <summary>Computes a centred one-second moving average within each segment.</summary>
    internal static double[] MovingMean(double[] values, int[] segments)
    {
        double[] mean = new double[values.Length];
        for (int i = 0; i < values.Length; i++)
        {
            int from = Math.Max(0, i - (MeanWindows / 2));
            int to = Math.Min(values.Length, i + (MeanWindows / 2));
            double sum = 0;
            int count = 0;
            for (int j = from; j < to; j++)
            {
                bool same = segments[j] == segments[i];
                sum += same ? values[j] : 0;
                count += same ? 1 : 0;
            }

            mean[i] = sum / count;
        }

        return mean;
    }

    /// <summary>Returns the base-10 logarithm of each value, or NaN for a missing or non-positive value.</summary>
    internal static double[] Logs(IEnumerable<double> values) =>
        [.. values.Select(v => v > 0 ? Math.Log10(v) : double.NaN)];
}
