using Testbed.Faults;
using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>
/// Charts the latency of repeated runs through their faults. Each side has a column, reads and writes have a row each,
/// and the runs are aligned at their first fault.
/// </summary>
internal static class FaultTimeline
{
    private static readonly LegendEntry Slowest = new("slowest", Tone.Ink);
    private static readonly LegendEntry Median = new("median", Tone.Sky);

    /// <summary>Returns no panel unless every run has a measured fault, and a side's runs share a schedule.</summary>
    public static Panel[] Panels(IReadOnlyList<(string Name, Findings[] Runs)> sides)
    {
        Findings[] all = [.. sides.SelectMany(side => side.Runs)];
        if (all.Any(run => Measured(run).Length == 0) || !sides.All(side => ShareSchedule(side.Runs)))
        {
            return [];
        }

        bool areKills = all.SelectMany(Measured).All(fault => fault.Kind == FaultKinds.Kill.Name);
        string word = areKills ? "kill" : "fault";
        LegendEntry onset = new(word + " (vertical)", Tone.Vermilion);
        LegendEntry healing = new(areKills ? "restart" : "healing", Tone.Muted, LegendShape.Dashed);
        AlignedRun[] aligned = [.. all.Select(Align)];
        Axis x = AxisScales.Linear(
            $"seconds since the first {word}", -aligned.Min(run => run.Zero), aligned.Min(run => run.Until - run.Zero), 6)
            with { Grid = false };
        Panel[] panels = [.. Row("reads", run => run.Reads), .. Row("writes", run => run.Writes)];
        LegendEntry[] legend = [Slowest, Median, onset, healing];
        return [.. panels.Select((panel, i) => i == 0 ? panel with { Legend = legend } : panel)];

        IEnumerable<Panel> Row(string kind, Func<Findings, WindowSeries> series)
        {
            Mark[][] curves =
            [
                .. sides.Select(side => (Mark[])
                [
                    .. Curve(side.Runs, series, windows => windows.P50Us, x, Median, width: 2),
                    .. Curve(side.Runs, series, windows => windows.MaxUs, x, Slowest, width: 1),
                ]),
            ];
            Axis y = LatencyAxis("latency of " + kind, curves);

            // Leave room above the curves for the name of the primary's kill.
            y = y with { Max = double.Lerp(y.Min, y.Max, 1.08) };
            return curves.All(marks => marks.Length == 0) ? [] : sides.Select((side, i) => new Panel
            {
                Title = ChartNames.Shortened([.. sides.Select(each => each.Name)], 28)[i], X = x, Y = y, Height = 140,
                Marks = [.. Events(side.Runs, x, y, onset, healing), .. curves[i].OrderBy(mark => mark is LineMark)],
            });
        }
    }

    /// <summary>Builds an axis that spans the bands of several panels.</summary>
    public static Axis LatencyAxis(string label, Mark[][] panels)
    {
        IEnumerable<BandMark> bands = panels.SelectMany(marks => marks.OfType<BandMark>());
        IEnumerable<double> logs = bands.SelectMany(band => band.Lows.Concat(band.Highs));
        return AxisScales.Log(label, logs.Select(log => Math.Pow(10, log)), Units.LatencyTick);
    }

    private static FaultSpan[] Measured(Findings run) => [.. run.Faults.Where(fault => fault.Start >= 0)];

    private static bool ShareSchedule(Findings[] runs) => runs.All(run => run.Run
        .PlannedFaults.Select(fault => fault.AtNanos)
        .SequenceEqual(runs[0].Run.PlannedFaults.Select(fault => fault.AtNanos)));

    private static AlignedRun Align(Findings run) =>
        new(run, Measured(run)[0].Start, run.Run.Summary.MeasuredNs / 1e9, Healed: null);

    /// <summary>Draws a line at the median start of each fault, and of its healing.</summary>
    private static IEnumerable<Mark> Events(Findings[] runs, Axis x, Axis y, LegendEntry onset, LegendEntry healing)
    {
        FaultSpan[][] faults = [.. runs.Select(Measured)];
        for (int i = 0; i < faults.Min(own => own.Length); i++)
        {
            double start = Quantiles.Median([.. faults.Select(own => own[i].Start - own[0].Start)]);
            double back = Quantiles.Median([.. faults.Select(own => own[i].Back - own[0].Start)]);
            yield return new RuleMark(false, start, onset.Tone) { Dashed = false, Name = onset.Label };
            if (runs.Zip(faults).All(run => LeaderKills.Of(run.First.Run).Any(kill => kill.Id == run.Second[i].Id)))
            {
                double right = start + (0.015 * (x.Max - x.Min));
                yield return new TextMark(right, double.Lerp(y.Min, y.Max, 0.955), "primary", Tone.Ink, Anchor.Left) { Size = 10 };
            }

            if (back < x.Max)
            {
                yield return new RuleMark(false, back, healing.Tone) { Name = healing.Label };
            }
        }
    }

    private static Mark[] Curve(
        Findings[] runs, Func<Findings, WindowSeries> series, Func<WindowSeries, double[]> micros, Axis x,
        LegendEntry key, double width)
    {
        IEnumerable<(int Window, double Value)> samples =
            from run in runs
            from sample in Align(run).Align(series(run), TimelineChart.Logs(micros(series(run))))
            let seconds = sample.Window * AlignedRun.WindowSeconds
            where seconds >= x.Min && seconds <= x.Max
            select sample;
        ILookup<int, double> logs = samples.ToLookup(sample => sample.Window, sample => sample.Value);
        int[] known = [.. logs.Select(window => window.Key).Order()];
        if (known.Length == 0)
        {
            return [];
        }

        // A window without a value in any run leaves a gap in the line.
        int[] all = [.. Enumerable.Range(known[0], known[^1] - known[0] + 1)];
        double[] medians = [.. all.Select(window => Quantiles.Median([.. logs[window]]))];
        double[] lows = [.. known.Select(window => logs[window].Min())];
        double[] highs = [.. known.Select(window => logs[window].Max())];
        return
        [
            new BandMark(Seconds(known), lows, highs, key.Tone) { Opacity = 0.2, Name = key.Label },
            new LineMark(Seconds(all), medians, key.Tone) { Width = width, Name = key.Label },
        ];

        static double[] Seconds(int[] windows) => [.. windows.Select(window => window * AlignedRun.WindowSeconds)];
    }
}
