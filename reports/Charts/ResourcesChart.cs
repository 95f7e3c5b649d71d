using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>CPU, memory, network, disk and stored bytes of each node over time.</summary>
internal static class ResourcesChart
{
    /// <summary>Missing values are interpolated only between samples that are closer together than this.</summary>
    private const double GapSeconds = 1.5;

    /// <summary>
    /// The maximum interval between two samples for which a rate is computed. Samples are more than two seconds apart
    /// unless a fault is changing the cluster.
    /// </summary>
    private const double MaxSampleSeconds = 4;

    /// <summary>
    /// Extends the time range to include the last sample, which is taken just after measurement ends.
    /// </summary>
    private const double LastSampleLagSeconds = 0.2;

    /// <summary>The legend label for the sum over all nodes.</summary>
    private const string All = "all";

    public static Chart Build(RunAnalysis analysis)
    {
        TimeFrame frame = new(analysis);
        IReadOnlyList<NodeSamples> nodes = Group(analysis, frame);
        Panel lane = frame.Lane() with { Legend =
            [.. nodes.Select((n, i) => new LegendEntry(n.Node, Palette.Of(i))),
                new LegendEntry(All, Tone.Muted)] };
        bool isRebuilt = analysis.Run.Summary.Rebuilds.Count > 0;
        Panel[] panels = [.. NodeMetric.All.Where(f => f.Panel is not null && (isRebuilt || !f.IsOfRebuilds))
            .Where(f => f.Source == MetricSource.Host || !analysis.Run.Manifest.SystemFacts.HidesStored)
            .Select(f => Over(f, frame, nodes))];

        // Omit metrics that no node reported, such as ones added in a later release, unless all panels are empty.
        Panel[] known = [.. panels.Where(p => p.Empty is null)];
        panels = [lane, .. frame.WithFaultNames(known.Length > 0 ? known : panels)];
        return new Chart(
            "resources", Finding(analysis, nodes), RunWords.Line(analysis.Run.Manifest), panels);
    }

    private static string Finding(RunAnalysis analysis, IReadOnlyList<NodeSamples> nodes)
    {
        ByteMetrics bytes = analysis.Run.Summary.Bytes;
        long? memory = nodes.SelectMany(n => n.Rows).Max(r => r.Row.WorkingSetBytes ?? r.Row.RssBytes);
        List<string> parts = [];
        if (bytes.CpuMicrosPerOperation is double cpu)
        {
            parts.Add($"{Units.Three(cpu)} us of node CPU per operation");
        }

        if (memory is long largest)
        {
            parts.Add($"largest working set {Units.Bytes(largest)}");
        }

        if (NodeMetric.Rss.Over(analysis.Run.Summary.Nodes) is double resident)
        {
            parts.Add($"{NodeMetric.Rss.Header} {Units.Bytes(resident)} (resident, with mapped files)");
        }

        return parts.Count == 0 ? "Node resource usage" : string.Join(", ", parts);
    }

    private static IReadOnlyList<NodeSamples> Group(RunAnalysis analysis, TimeFrame frame) =>
    [
        .. analysis.Run.Nodes.GroupBy(n => NodeNames.Of(analysis.Run, n.Node))
            .OrderBy(g => g.Key, StringComparer.Ordinal)
            .Select(g => new NodeSamples(
                g.Key,
                [
                    .. g.OrderBy(r => r.TNs).Select(r => (analysis.Clock.Seconds(r.TNs), r))
                        .Where(r => r.Item1 >= frame.X.Min && r.Item1 <= frame.X.Max + LastSampleLagSeconds),
                ])),
    ];

    private static Panel Over(NodeMetric metric, TimeFrame frame, IReadOnlyList<NodeSamples> nodes)
    {
        (double scale, string unit, double atLeast) = metric.Unit switch
        {
            MetricUnit.CpuSeconds => (1.0, "cores", 0.1),
            MetricUnit.Bytes => (1e6, metric.IsCounter ? "MB/s" : "MB", 0.01),
            _ => (1.0, metric.IsCounter ? metric.Things + "/s" : metric.Things, 1.0),
        };
        List<Mark> marks = [.. frame.Background()];
        double largest = 0;
        bool any = false;
        double? Scaled(NodeRow row) => metric.Of(row) / scale;
        (double[] Xs, double[] Ys)[] lines =
            [.. nodes.Select(n => metric.IsCounter ? n.Rate(Scaled) : n.Level(Scaled))];
        (double[] Xs, double[] Ys) sum = Sum(lines);
        if (sum.Ys.Any(double.IsFinite))
        {
            largest = sum.Ys.Where(double.IsFinite).Max();
            marks.Add(new LineMark(sum.Xs, sum.Ys, Tone.Muted) { Width = 2, Name = All });
        }

        for (int i = 0; i < nodes.Count; i++)
        {
            (double[] xs, double[] ys) = lines[i];
            double top = ys.Where(double.IsFinite).DefaultIfEmpty(double.NaN).Max();
            if (!double.IsNaN(top))
            {
                any = true;
                largest = Math.Max(largest, top);
                marks.Add(new LineMark(xs, ys, Palette.Of(i)) { Width = 1.5, Name = nodes[i].Node });
            }
        }

        return new Panel
        {
            Title = metric.Panel!, X = frame.X, Y = AxisScales.FromZero(unit, Math.Max(largest, atLeast)),
            Height = any ? 105 : 50, Marks = marks, Empty = any ? null : "not sampled in this run",
        };
    }

    /// <summary>
    /// Sums the lines of all nodes, which are sampled at the same times. A node that is down adds nothing.
    /// </summary>
    private static (double[] Xs, double[] Ys) Sum((double[] Xs, double[] Ys)[] lines)
    {
        var samples = lines.SelectMany(line => line.Xs.Zip(line.Ys)).GroupBy(p => p.First, p => p.Second)
            .OrderBy(sample => sample.Key).ToList();
        return ([.. samples.Select(sample => sample.Key)],
            [.. samples.Select(sample => sample.Where(double.IsFinite).DefaultIfEmpty(double.NaN).Sum())]);
    }

    private sealed record NodeSamples(string Node, IReadOnlyList<(double Seconds, NodeRow Row)> Rows)
    {
        /// <summary>Returns a gauge's values, with NaN while the node is down.</summary>
        public (double[] Xs, double[] Ys) Level(Func<NodeRow, double?> value) =>
            ([.. Rows.Select(r => r.Seconds)], Bridged(value));

        /// <summary>
        /// Returns a counter's rate of increase per second, with NaN across a restart or a gap in the samples.
        /// </summary>
        public (double[] Xs, double[] Ys) Rate(Func<NodeRow, double?> counter)
        {
            double[] counts = Bridged(counter);
            List<double> xs = [];
            List<double> ys = [];
            for (int i = 1; i < Rows.Count; i++)
            {
                double elapsed = Rows[i].Seconds - Rows[i - 1].Seconds;
                double grown = counts[i] - counts[i - 1];
                xs.Add(Rows[i].Seconds);
                ys.Add(grown >= 0 && elapsed is > 0 and < MaxSampleSeconds ? grown / elapsed : double.NaN);
            }

            return ([.. xs], [.. ys]);
        }

        /// <summary>
        /// Interpolates samples that a busy node failed to report. Otherwise the sum over all nodes would show a
        /// spurious dip.
        /// </summary>
        private double[] Bridged(Func<NodeRow, double?> value)
        {
            double[] values = [.. Rows.Select(r => value(r.Row) ?? double.NaN)];
            int known = -1;
            for (int i = 0; i < values.Length; i++)
            {
                if (Rows[i].Row.IsDown)
                {
                    known = -1;
                }
                else if (double.IsFinite(values[i]))
                {
                    double elapsed = known < 0 ? GapSeconds : Rows[i].Seconds - Rows[known].Seconds;
                    for (int j = known + 1; elapsed < GapSeconds && j < i; j++)
                    {
                        double part = (Rows[j].Seconds - Rows[known].Seconds) / elapsed;
                        values[j] = values[known] + (part * (values[i] - values[known]));
                    }

                    known = i;
                }
            }

            return values;
        }
    }
}
