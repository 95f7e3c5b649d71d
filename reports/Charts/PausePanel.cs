using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Charts pauses in the harness, which may explain spikes in the latency panel above.</summary>
internal static class PausePanel
{
    /// <summary>The maximum number of bars. Longer runs merge adjacent windows and show the longest pause.</summary>
    private const int MaxBars = 400;
    private const string Name = "send delay";

    /// <summary>Builds the panel. Returns no panel if the run had no pauses.</summary>
    public static IEnumerable<Panel> Of(RunAnalysis analysis, TimeFrame frame)
    {
        PauseRow[] rows = [.. analysis.Run.Pauses.Where(row =>
            analysis.Clock.Seconds(row.TNs) >= frame.X.Min && analysis.Clock.Seconds(row.TNs) < frame.X.Max)];
        if (rows.Length == 0)
        {
            yield break;
        }

        double windows = (frame.X.Max - frame.X.Min) * 1e9 / PauseRow.WindowNanos;
        long barNanos = PauseRow.WindowNanos * (long)Math.Ceiling(windows / MaxBars);
        List<Mark> marks = [.. frame.Background()];
        foreach (IGrouping<long, PauseRow> bar in rows.GroupBy(row => row.TNs / barNanos))
        {
            double x = analysis.Clock.Seconds(bar.Key * barNanos);
            double millis = bar.Max(row => row.LongestNs) / 1e6;
            marks.Add(new BoxMark(x, x + (barNanos / 1e9), 0, millis, Tone.Ink) { Name = Name, Value = millis });
        }

        yield return new Panel
        {
            Title = "Harness pauses: latency not caused by the store",
            X = frame.X, Y = AxisScales.FromZero("ms", rows.Max(row => row.LongestNs) / 1e6), Height = 60,
            Marks = marks, Legend = [new LegendEntry(Name, Tone.Ink, LegendShape.Box)],
        };
    }
}
