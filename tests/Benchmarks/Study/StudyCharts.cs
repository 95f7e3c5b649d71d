using Testbed.Reports;
using static Testbed.Benchmarks.Study.StudyMetrics;

namespace Testbed.Benchmarks.Study;

/// <summary>The study's pictures, one for each question.</summary>
internal static class StudyCharts
{
    private static readonly (string Side, LegendEntry Legend)[] MemorySides =
    [
        ("raft", new("Raft, 5 nodes", Tone.Blue)),
        ("raft-3", new("Raft, 3 nodes", Tone.Blue, LegendShape.Dashed)),
        ("ecc", new("ECC (5,3)", Tone.Orange)),
        ("ecc-3", new("ECC (3,2)", Tone.Orange, LegendShape.Dashed)),
    ];

    private static readonly (string Label, string Cell)[] Sizes =
        [("1 KiB", "base-*"), ("16 KiB", "size-*-16KiB"), ("64 KiB", "size-*-64KiB"), ("256 KiB", "size-*-256KiB")];

    private static readonly (string Label, string Cell)[] Failures =
        [("no fault", "base-*"), ("one kill", "kill-*-1"), ("two kills", "kill-*-2"), ("pause", "pause-*")];

    private static readonly RatioPlot[] Plots =
    [
        new("cost", "CPU time and latency with values of 1 KiB",
        [
            new("CPU, nodes", "base-*", Metrics.NodeCpu),
            new("CPU, client", "base-*", Metrics.GeneratorCpu),
            new("CPU, both", "base-*", Metrics.TotalCpu),
            new("read p50", "base-*", ReadP50),
            new("update p50", "base-*", UpdateP50),
            new("read p99", "base-*", ReadP99),
            new("update p99", "base-*", UpdateP99),
        ]),
        new("rivals", "ECC (5,3) against Raft with lease reads, and against Raft with three copies",
        [
            .. Costs("leases", "lease-*", "ecc/raft-lease"),
            .. Costs("three copies", "three-*", "ecc/raft-3"),
        ]),
        new("sizes", "Value sizes without a bandwidth limit",
        [
            .. Over(Sizes, "update p50", UpdateP50),
            .. Over(Sizes, "read p50", ReadP50),
            .. Over(Sizes, "CPU", Metrics.TotalCpu),
        ]),
        new("bandwidth", "Peak throughput with a bandwidth limit of 100 Mbit/s per node",
        [
            new("128 B", "cards-*-128B", Metrics.Goodput),
            new("1 KiB", "cards-*-1KiB", Metrics.Goodput),
            new("16 KiB", "cards-*-16KiB", Metrics.Goodput),
            new("16 KiB, no coding", "cards-*-16KiB", Metrics.Goodput, "ecc-copies/raft"),
        ]),
        new("failures", "Killed and paused nodes; in Raft they are leaders",
        [
            .. Over(Failures[1..], "write stall", WriteStall),
            .. Over(Failures, "update p99", UpdateP99),
            .. Over(Failures[..^1], "update p50", UpdateP50),
        ]),
        new("rebuild", "Two empty nodes catch up under workload a, with values of 1 KiB",
        [
            new("time to catch up", "rebuild-a-*", CatchUp),
            new("update p99 meanwhile", "rebuild-a-*", RecoveryUpdateP99),
            new("read p99 meanwhile", "rebuild-a-*", RecoveryReadP99),
            new("bytes sent", "rebuild-a-*", Sent),
        ])
        {
            Panels = [("50MB", "50,000 records"), ("1GB", "A million records (one pair, so no interval)")],
        },
        new("options", "Both stores with fsync, and both over gRPC",
        [
            .. Costs("fsync", "fsync-*", RatioRow.MainSides),
            .. Costs("gRPC", "grpc-*", "ecc-grpc/raft-grpc"),
        ]),
    ];

    public static IEnumerable<Chart> All(IReadOnlyList<RatioRow> ratios, IReadOnlyList<MemoryRow> memory) =>
        [Memory(memory), Rates(ratios), .. Plots.Select(plot => plot.Draw(ratios))];

    private static StudyLine[] Costs(string label, string cell, string sides) =>
    [
        new($"{label}: CPU", cell, Metrics.TotalCpu, sides),
        new($"{label}: read p50", cell, ReadP50, sides),
        new($"{label}: update p50", cell, UpdateP50, sides),
    ];

    private static IEnumerable<StudyLine> Over((string Label, string Cell)[] cells, string label, string metric) =>
        cells.Select(cell => new StudyLine($"{label}, {cell.Label}", cell.Cell, metric));

    private static Chart Memory(IReadOnlyList<MemoryRow> rows)
    {
        var time = AxisScales.Linear("seconds", rows.Min(row => row.Seconds), rows.Max(row => row.Seconds));
        var megabytes = AxisScales.FromZero("MB", rows.Max(row => row.Bytes) / 1e6);
        List<Panel> panels = [];
        foreach (var (workload, title) in RatioPlot.Workloads)
        {
            var samples = rows.Where(row => row.Cell == $"memory-{workload}").ToLookup(row => row.Side);
            var sides = Array.FindAll(MemorySides, each => samples.Contains(each.Side));
            var lines = sides.Select(each => Line(
                samples[each.Side].Select(row => row.Seconds), samples[each.Side].Select(row => row.Bytes / 1e6),
                each.Legend));
            panels.Add(new Panel
            {
                Title = title,
                X = time,
                Y = megabytes,
                Height = 220,
                Marks = [new RuleMark(Horizontal: false, 0, Tone.Muted), .. lines],
                Legend = [.. sides.Select(each => each.Legend)],
            });
        }

        return new Chart("memory", "Memory of all containers with 51 MB of values",
            "The working set in each side's median run. The records are loaded before second 0.", panels, Columns: 2);
    }

    private static Chart Rates(IReadOnlyList<RatioRow> ratios)
    {
        var rows = ratios.Where(row => row.Sides == RatioRow.MainSides).ToDictionary(row => (row.Cell, row.Metric));
        List<Panel> panels = [];
        foreach (var (name, p50, p99) in new[] { ("reads", ReadP50, ReadP99), ("updates", UpdateP50, UpdateP99) })
        {
            foreach (var (workload, _) in RatioPlot.Workloads)
            {
                string[] cells = [$"base-{workload}", $"rate-{workload}-6000", $"rate-{workload}-12000"];
                RatioRow[] Series(string metric) => [.. cells.Select(cell => rows[(cell, metric)])];
                var title = $"Workload {workload}, {name}";
                var peak = rows[($"rate-{workload}-max", Metrics.Goodput)];
                panels.Add(RatePanel(title, Series(Metrics.Goodput), Series(p50), Series(p99), peak));
            }
        }

        const string subtitle = "Medians of the rounds. Solid: p50. Dashed: p99. "
            + "Vertical: saturation, the throughput of a closed loop of 256 clients.";
        return new Chart("rates", "Latency over the rate with values of 1 KiB", subtitle, panels, Columns: 2);
    }

    private static Panel RatePanel(string title, RatioRow[] rates, RatioRow[] medians, RatioRow[] tails, RatioRow peak)
    {
        (LegendEntry Legend, Func<RatioRow, double> Value)[] sides =
            [(new("Raft", Tone.Blue), row => row.Baseline), (new("ECC", Tone.Orange), row => row.Candidate)];
        List<Mark> marks = [];
        foreach (var (legend, value) in sides)
        {
            var xs = rates.Select(value).Select(Math.Log10).ToList();
            var median = Line(xs, medians.Select(value).Select(Math.Log10), legend);
            var tail = Line(xs, tails.Select(value).Select(Math.Log10), legend);
            marks.Add(median with { DotRadius = 3 });
            marks.Add(tail with { DotRadius = 3, Dashed = true });
            marks.Add(new RuleMark(Horizontal: false, Math.Log10(value(peak)), legend.Tone) { Dashed = false });
        }

        var latencies = sides.SelectMany(side => medians.Concat(tails).Select(side.Value));
        return new Panel
        {
            Title = title,
            X = AxisScales.Log("operations/s", [rates[0].Baseline, peak.Baseline, peak.Candidate], Units.Three),
            Y = AxisScales.Log("", latencies, Units.LatencyTick),
            Marks = marks,
            Legend = [.. sides.Select(side => side.Legend)],
        };
    }

    private static LineMark Line(IEnumerable<double> xs, IEnumerable<double> ys, LegendEntry legend) =>
        new([.. xs], [.. ys], legend.Tone) { Width = 2, Dashed = legend.Shape == LegendShape.Dashed };
}
