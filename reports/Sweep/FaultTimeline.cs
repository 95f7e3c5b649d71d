using Testbed.Faults;
using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>
/// Charts the latency of repeated runs through their faults. Each group of runs has a column, and reads and writes have
/// a row each. The runs, or the waves of their kills, are aligned at their first fault.
/// </summary>
internal static class FaultTimeline
{
    /// <summary>The time before a wave of kills that is shown. The previous wave has ended by then.</summary>
    private const double LeadSeconds = 0.3;

    private static readonly LegendEntry Slowest = new("slowest", Tone.Ink);
    private static readonly LegendEntry Median = new("median", Tone.Sky);

    /// <summary>Returns no panel unless every run has a measured fault, and a side's runs share a schedule.</summary>
    public static Panel[] Panels(IReadOnlyList<(string Name, Findings[] Runs)> sides)
    {
        FaultSpan[][] all = [.. sides.SelectMany(side => side.Runs).Select(Measured)];
        if (all.Any(faults => faults.Length == 0) || !sides.All(side => ShareSchedule(side.Runs)))
        {
            return [];
        }

        bool areKills = all.SelectMany(faults => faults).All(fault => fault.Kind == FaultKinds.Kill.Name);
        string word = areKills ? "kill" : "fault";
        LegendEntry onset = new(word + " (vertical)", Tone.Vermilion);
        LegendEntry healing = new(areKills ? "restart" : "healing", Tone.Muted, LegendShape.Dashed);
        AlignedRun[][] parts = [.. sides.Select(side => side.Runs.SelectMany(Align).ToArray())];
        Axis x = TimeAxis(parts, word);
        Panel[] panels = [.. Row("reads", run => run.Reads), .. Row("writes", run => run.Writes)];
        LegendEntry[] legend = [Slowest, Median, onset, healing];
        return [.. panels.Select((panel, i) => i == 0 ? panel with { Legend = legend } : panel)];

        IEnumerable<Panel> Row(string kind, Func<Findings, WindowSeries> series)
        {
            Mark[][] curves =
            [
                .. parts.Select(own => (Mark[])
                [
                    .. Curve(own, series, windows => windows.P50Us, x, Median, width: 2),
                    .. Curve(own, series, windows => windows.MaxUs, x, Slowest, width: 1),
                ]),
            ];
            Axis y = LatencyAxis("latency of " + kind, curves);
            return curves.All(marks => marks.Length == 0) ? [] : sides.Select((side, i) => new Panel
            {
                Title = side.Name, X = x, Y = y, Height = 140,
                Marks = [.. Events(parts[i], x, onset, healing), .. curves[i].OrderBy(mark => mark is LineMark)],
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

    /// <summary>Kill rounds differ only in their number of waves.</summary>
    private static bool ShareSchedule(Findings[] runs) => runs.All(run => run.Run.Manifest.Round == RoundKind.Kill
        || run.Run.PlannedFaults.Select(fault => fault.AtNanos)
            .SequenceEqual(runs[0].Run.PlannedFaults.Select(fault => fault.AtNanos)));

    private static IEnumerable<AlignedRun> Align(Findings run) =>
        AlignedRun.Of(new RunPair(run, run), run).Select(part => part with { Zero = part.Faults[0].Start });

    /// <summary>All columns have one scale, so that a longer stall looks longer.</summary>
    private static Axis TimeAxis(AlignedRun[][] columns, string word)
    {
        double lead = Math.Max(LeadSeconds, columns.Min(parts => parts.Min(part => part.Zero)));
        double end = columns.Max(parts => Quantiles.Median([.. parts.Select(part => part.Until - part.Zero)]));
        return AxisScales.Linear($"seconds since the first {word}", -lead, end, 5) with { Grid = false };
    }

    /// <summary>Draws a line at the median start of each fault, and of its healing.</summary>
    private static IEnumerable<Mark> Events(AlignedRun[] parts, Axis x, LegendEntry onset, LegendEntry healing)
    {
        for (int i = 0; i < parts.Min(part => part.Faults.Count); i++)
        {
            double start = Quantiles.Median([.. parts.Select(part => part.Faults[i].Start - part.Zero)]);
            double back = Quantiles.Median([.. parts.Select(part => part.Faults[i].Back - part.Zero)]);
            yield return new RuleMark(false, start, onset.Tone) { Dashed = false, Name = onset.Label };
            if (back < x.Max)
            {
                yield return new RuleMark(false, back, healing.Tone) { Name = healing.Label };
            }
        }
    }

    private static Mark[] Curve(
        AlignedRun[] parts, Func<Findings, WindowSeries> series, Func<WindowSeries, double[]> micros, Axis x,
        LegendEntry key, double width)
    {
        IEnumerable<(int Window, double Value)> samples =
            from part in parts
            from sample in part.Align(series(part.Run), TimelineChart.Logs(micros(series(part.Run))))
            let seconds = sample.Window * AlignedRun.WindowSeconds
            where seconds >= x.Min && seconds <= x.Max
            select sample;
        ILookup<int, double> logs = samples.ToLookup(sample => sample.Window, sample => sample.Value);
        int[] known = [.. logs.Select(window => window.Key).Order()];
        if (known.Length == 0)
        {
            return [];
        }

        // A window without a value in any run leaves a gap in the line and in the band.
        int[] all = [.. Enumerable.Range(known[0], known[^1] - known[0] + 1)];
        double[] medians = [.. all.Select(window => Quantiles.Median([.. logs[window]]))];
        IEnumerable<int[]> unbroken =
            known.Index().GroupBy(each => each.Item - each.Index, each => each.Item, (_, windows) => windows.ToArray());
        return
        [
            .. unbroken.Select(Band),
            new LineMark(Seconds(all), medians, key.Tone) { Width = width, Name = key.Label },
        ];

        BandMark Band(int[] windows) => new(
            Seconds(windows), [.. windows.Select(each => logs[each].Min())],
            [.. windows.Select(each => logs[each].Max())], key.Tone) { Opacity = 0.2, Name = key.Label };

        static double[] Seconds(int[] windows) => [.. windows.Select(window => window * AlignedRun.WindowSeconds)];
    }
}
