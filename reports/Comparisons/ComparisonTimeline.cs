using Testbed.Faults;
using Testbed.Judging;
using Testbed.Reports.Charts;

namespace Testbed.Reports.Comparisons;

/// <summary>
/// Charts repeated runs over time. Each group of runs has a column, and reads, writes and goodput have a row each. The
/// runs, or the waves of their kills, are aligned at their first fault.
/// </summary>
internal static class ComparisonTimeline
{
    /// <summary>The time before a wave of kills that is shown. The previous wave has ended by then.</summary>
    private const double LeadSeconds = 0.3;

    private static readonly LegendEntry Slowest = new("slowest", Tone.Ink);
    private static readonly LegendEntry Median = new("median", Tone.Sky);

    public static Panel[] Panels(IReadOnlyList<(string Name, RunAnalysis[] Runs)> columns)
    {
        AlignedRun[][] parts = [.. columns.Select(column => column.Runs.SelectMany(AlignedRun.Of).ToArray())];
        if (parts.Any(own => own.Length == 0))
        {
            return [];
        }

        FaultSpan[] faults = [.. parts.SelectMany(own => own).SelectMany(part => part.Faults)];
        bool areKills = faults.All(fault => fault.Kind == FaultKinds.Kill.Name);
        string word = areKills ? "kill" : "fault";
        LegendEntry onset = new(word + " (vertical)", Tone.Vermilion);
        LegendEntry healing = new(areKills ? "restart" : "healing", Tone.Muted, LegendShape.Dashed);
        LegendEntry[] legend = faults.Length == 0 ? [Slowest, Median] : [Slowest, Median, onset, healing];
        Axis x = TimeAxis(parts, faults.Length == 0 ? "measurement began" : "the first " + word);
        Panel[] panels =
        [
            .. Latencies("reads", run => run.Reads), .. Latencies("writes", run => run.Writes), .. Goodput(),
        ];
        return [.. panels.Select((panel, i) => i == columns.Count - 1 ? panel with { Legend = legend } : panel)];

        IEnumerable<Panel> Latencies(string kind, Func<RunAnalysis, WindowSeries> series)
        {
            Mark[][] curves =
            [
                .. parts.Select(own => (Mark[])
                [
                    .. Curve(own, series, windows => TimelineChart.Logs(windows.P50Us), x, Median, width: 2),
                    .. Curve(own, series, windows => TimelineChart.Logs(windows.MaxUs), x, Slowest, width: 1),
                ]),
            ];
            return Row(curves, LatencyAxis("latency of " + kind, curves));
        }

        IEnumerable<Panel> Goodput()
        {
            GoodputScale scale = GoodputScale.For(columns.SelectMany(column => column.Runs));
            Mark[][] curves =
            [
                .. parts.Select(own => Curve(
                    own, run => WindowSeries.Of(run.Run, run.Clock, _ => true), each => scale.Values(each), x,
                    Median, width: 2)),
            ];
            Axis y = scale.AxisFor(curves.SelectMany(marks => marks.OfType<BandMark>()).SelectMany(band => band.Highs));
            return Row(curves, y with { Label = "goodput, " + y.Label });
        }

        IEnumerable<Panel> Row(Mark[][] curves, Axis y) => curves.All(marks => marks.Length == 0) ? []
            : columns.Select((column, i) => new Panel
            {
                Title = column.Name, X = x, Y = y, Height = 140,
                Marks = [.. Events(parts[i], x, onset, healing), .. curves[i].OrderBy(mark => mark is LineMark)],
            });
    }

    /// <summary>Builds an axis that spans the bands of several panels.</summary>
    public static Axis LatencyAxis(string label, Mark[][] panels)
    {
        IEnumerable<BandMark> bands = panels.SelectMany(marks => marks.OfType<BandMark>());
        IEnumerable<double> logs = bands.SelectMany(band => band.Lows.Concat(band.Highs));
        return AxisScales.Log(label, logs.Select(log => Math.Pow(10, log)), Units.LatencyTick);
    }

    /// <summary>All columns have one scale, so that a longer stall looks longer.</summary>
    private static Axis TimeAxis(AlignedRun[][] columns, string zero)
    {
        double first = columns.Min(parts => parts.Min(part => part.Zero));
        double lead = first == 0 ? 0 : Math.Max(LeadSeconds, first);
        double end = columns.Max(parts => Quantiles.Median([.. parts.Select(part => part.Until - part.Zero)]));
        return AxisScales.Linear($"seconds since {zero}", -lead, Math.Max(end, LeadSeconds), 5)
            with { Grid = false, Reading = Reading.Time };
    }

    /// <summary>Draws a line at the median start of each fault, and of its healing.</summary>
    private static IEnumerable<Mark> Events(AlignedRun[] parts, Axis x, LegendEntry onset, LegendEntry healing)
    {
        // Kill rounds differ only in their number of waves. Random schedules have only their first fault in common.
        bool areAlike = parts.All(part => part.Run.Run.Round.HasKills || Times(part).SequenceEqual(Times(parts[0])));
        int count = parts.Min(part => part.Faults.Count);
        for (int i = 0; i < (areAlike ? count : Math.Min(count, 1)); i++)
        {
            double start = Quantiles.Median([.. parts.Select(part => part.Faults[i].Start - part.Zero)]);
            double back = Quantiles.Median([.. parts.Select(part => part.Faults[i].Back - part.Zero)]);
            yield return new RuleMark(false, start, onset.Tone) { Dashed = false, Name = onset.Label };
            if (areAlike && back < x.Max)
            {
                yield return new RuleMark(false, back, healing.Tone) { Name = healing.Label };
            }
        }

        static IEnumerable<long> Times(AlignedRun part) => part.Run.Run.PlannedFaults.Select(fault => fault.AtNanos);
    }

    private static Mark[] Curve(
        AlignedRun[] parts, Func<RunAnalysis, WindowSeries> series, Func<WindowSeries, double[]> values, Axis x,
        LegendEntry key, double width)
    {
        IEnumerable<(int Window, double Value)> samples =
            from part in parts
            let windows = series(part.Run)
            from sample in part.Align(windows, values(windows))
            let seconds = sample.Window * AlignedRun.WindowSeconds
            where seconds >= x.Min && seconds <= x.Max
            select sample;
        ILookup<int, double> byWindow = samples.ToLookup(sample => sample.Window, sample => sample.Value);
        int[] known = [.. byWindow.Select(window => window.Key).Order()];
        if (known.Length == 0)
        {
            return [];
        }

        // A window without a value in any run leaves a gap in the line and in the band.
        int[] all = [.. Enumerable.Range(known[0], known[^1] - known[0] + 1)];
        double[] medians = [.. all.Select(window => Quantiles.Median([.. byWindow[window]]))];
        IEnumerable<int[]> unbroken =
            known.Index().GroupBy(each => each.Item - each.Index, each => each.Item, (_, windows) => windows.ToArray());
        return
        [
            .. unbroken.Select(Band),
            new LineMark(Seconds(all), medians, key.Tone) { Width = width, Name = key.Label },
        ];

        BandMark Band(int[] windows) => new(
            Seconds(windows), [.. windows.Select(each => byWindow[each].Min())],
            [.. windows.Select(each => byWindow[each].Max())], key.Tone) { Opacity = 0.2, Name = key.Label };

        static double[] Seconds(int[] windows) => [.. windows.Select(window => window * AlignedRun.WindowSeconds)];
    }
}
