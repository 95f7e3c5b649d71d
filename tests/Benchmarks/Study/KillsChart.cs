using Testbed.Reports;

namespace Testbed.Benchmarks.Study;

/// <summary>Draws both stores' latency through the kills of one pair of runs.</summary>
internal static class KillsChart
{
    public static Chart Draw(Findings raft, Findings ecc)
    {
        var time = AxisScales.Linear("seconds", 0, raft.Run.Summary.MeasuredNs / 1e9, wanted: 6);
        Mark[] faults =
        [
            .. raft.Faults.Select(fault =>
                new BoxMark(fault.Start, fault.End, double.NegativeInfinity, double.PositiveInfinity, Tone.Muted)
                {
                    Opacity = 0.08,
                }),
            Label(raft.Faults.Min(fault => fault.Start), "two nodes are killed"),
            Label(raft.Faults.Min(fault => fault.End), "they restart without data"),
        ];
        Panel DrawPanel(string title, WindowSeries ofRaft, WindowSeries ofEcc) => new()
        {
            Title = title,
            X = time,
            Y = AxisScales.Log("", ofRaft.P99Us.Concat(ofEcc.P99Us), Units.LatencyTick),
            Marks =
                [.. faults, Line(ofRaft, ComparisonCharts.BaselineTone), Line(ofEcc, ComparisonCharts.CandidateTone)],
            Legend = [new("Raft", ComparisonCharts.BaselineTone), new("ECC", ComparisonCharts.CandidateTone)],
        };

        return new Chart(
            "kills", "Latency through two kills",
            "p99 in windows of 100 ms, in the first pair of runs under workload a. Both kills hit a leader of Raft.",
            [DrawPanel("Reads", raft.Reads, ecc.Reads), DrawPanel("Updates", raft.Writes, ecc.Writes)]);
    }

    private static TextMark Label(double seconds, string text) =>
        new(seconds, double.PositiveInfinity, text, Tone.Ink, Anchor.Left);

    private static LineMark Line(WindowSeries windows, Tone tone) =>
        new(windows.Seconds, TimelineChart.Logs(windows.P99Us), tone) { Width = 1.3, Opacity = 0.9 };
}
