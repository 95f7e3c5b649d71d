using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Draws load, goodput and latency over time, and marks each recovery.</summary>
internal static class RecoveryChart
{
    private static readonly LegendEntry Recovering = new("recovering", Tone.Purple, LegendShape.Band);

    /// <summary>Returns nothing if the load has no spike.</summary>
    public static IEnumerable<Chart> Build(RunAnalysis analysis)
    {
        if (analysis.Run.Summary.Spikes is not [_, ..] || !analysis.Run.Manifest.Load.HasStages)
        {
            yield break;
        }

        TimeFrame frame = new(analysis);
        Mark[] bands = [.. analysis.Run.Summary.Recoveries.SelectMany(each => Band(each, analysis.Clock))];
        TextMark label = Label(RecoveryMetrics.Worst(analysis.Run.Summary.Recoveries)!, analysis.Clock, frame.X);
        Panel load = StageCharts.Load(analysis, frame).Single();
        Panel latency = TimelineChart.Latency(frame, analysis);
        Panel[] panels =
        [
            load with
            {
                Height = 130,
                Marks = [.. bands, .. load.Marks, label],
                Legend = bands.Length == 0 ? load.Legend : [.. load.Legend, Recovering],
            },
            latency with { Height = 100, Marks = [.. bands, .. latency.Marks] },
        ];
        string title = "Time to recover: " + StageFigures.RecoveryOrBound(analysis);
        yield return new Chart("recovery", title, RunWords.Line(analysis.Run.Manifest), panels)
        {
            OmitsTitleOnPage = true,
        };
    }

    /// <summary>Returns the end of the time in which the store was seen not to have recovered.</summary>
    private static long EndOf(RecoveryMetrics recovery) =>
        recovery.FromNs + (recovery.TookNs ?? (recovery.HasFailed ? recovery.ObservedNs : 0));

    private static Mark[] Band(RecoveryMetrics recovery, ReportClock clock) => EndOf(recovery) == recovery.FromNs ? [] :
    [
        new BoxMark(
            clock.Seconds(recovery.FromNs), clock.Seconds(EndOf(recovery)),
            double.NegativeInfinity, double.PositiveInfinity, Recovering.Tone)
        {
            Opacity = 0.2, Name = Recovering.Label,
        },
    ];

    private static TextMark Label(RecoveryMetrics recovery, ReportClock clock, Axis time)
    {
        string text = recovery switch
        {
            { State: RecoveryState.Unnoticed } => "nothing to recover from",
            { TookNs: not null, MayBeLonger: true } => "recovered",
            { TookNs: not null } => $"recovered {Units.WithinWindow(recovery.TookNs)}",
            { HasFailed: true } => "not recovered",
            _ => "recovery not known",
        };
        double start = clock.Seconds(recovery.FromNs);
        Anchor anchor = start > time.Max - ((time.Max - time.Min) / 5) ? Anchor.Right : Anchor.Left;
        return new TextMark(start, double.PositiveInfinity, text, Tone.Ink, anchor)
        {
            Until = clock.Seconds(EndOf(recovery)), Bold = true, Size = 13,
        };
    }
}
