using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Charts the cache hit ratio over time, and marks when it recovered after each fault.</summary>
internal static class HitRatioPanel
{
    private const string Windows = "100 ms windows";
    private const string Warm = "warm again";

    public static Panel Of(CacheMetrics cache, RunAnalysis analysis, TimeFrame frame)
    {
        Dictionary<double, double> known = new HitRatios(analysis.Run.Windows).Windows
            .DistinctBy(window => analysis.Clock.Seconds(window.FromNs))
            .ToDictionary(window => analysis.Clock.Seconds(window.FromNs), window => 100 * window.Ratio);

        // Leave a gap in the line for windows in which no read completed.
        double[] seconds = analysis.Reads.Seconds;
        double[] percent = Array.ConvertAll(seconds, second => known.GetValueOrDefault(second, double.NaN));
        List<Mark> warm =
        [
            .. from recovery in cache.Recoveries
               join fault in analysis.Run.Faults on recovery.FaultId equals fault.Id
               where recovery.WarmAfterNs > 0 && fault.AppliedNs is not null
               let at = analysis.Clock.Seconds(fault.AppliedNs!.Value + recovery.WarmAfterNs!.Value)
               select new RuleMark(false, at, Tone.Green) { Width = 1.5, Name = Warm },
        ];
        LegendEntry line = new(Windows, Tone.Blue);
        return new Panel
        {
            Title = "Hit ratio",
            X = frame.X,
            Y = AxisScales.FromZero("% of completed reads", 100),
            Height = 120,
            Marks = [.. frame.Background(), new LineMark(seconds, percent, Tone.Blue) { Name = Windows }, .. warm],
            Legend = warm.Count == 0 ? [line] : [line, new LegendEntry(Warm, Tone.Green, LegendShape.Dashed)],
            Empty = known.Count == 0 ? "no reads completed" : null,
        };
    }
}
