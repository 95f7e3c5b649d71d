using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Charts the CPU used by the run, used by other programs, and stolen by the host over time.</summary>
internal static class MachinePanel
{
    /// <summary>Builds the panel. Returns no panel if the run has no CPU samples.</summary>
    public static IEnumerable<Panel> Of(RunAnalysis analysis, TimeFrame frame)
    {
        double Seconds(CpuRow row) => analysis.Clock.Seconds(row.TNs - (row.WindowNs / 2));
        CpuRow[] rows = [.. analysis.Run.Cpu.Where(row => Seconds(row) >= frame.X.Min && Seconds(row) <= frame.X.Max)];
        LineMark Line(string name, Tone tone, Func<CpuRow, double?> cpus) =>
            new([.. rows.Select(Seconds)], [.. rows.Select(row => cpus(row) ?? double.NaN)], tone) { Name = name };
        LineMark[] lines =
        [
            .. new[]
            {
                Line("this run", Tone.Green, row => row.RunCpus),
                Line("stolen by the host", Tone.Purple, row => row.StolenCpus),
                Line("other programs", Tone.Ink, row => row.OtherCpus),
            }.Where(line => line.Ys.Any(double.IsFinite)),
        ];
        if (lines.Length == 0)
        {
            yield break;
        }

        double all = rows.Max(row => row.Cpus);
        LegendEntry[] shading = analysis.Disturbed.Count == 0 ? [] : [TimeFrame.Disturbed];
        yield return new Panel
        {
            Title = "Machine CPU usage" + (rows.All(row => row.OtherCpus is null) ? " (other programs not measured)" : ""),
            X = frame.X, Y = AxisScales.FromZero("CPUs", all), Height = 80,
            Marks = [.. frame.Background(), .. frame.Disturbances(0, all / 10), .. lines],
            Legend = [.. lines.Select(line => new LegendEntry(line.Name!, line.Tone)), .. shading],
        };
    }
}
