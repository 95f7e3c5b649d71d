using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Who had the machine's CPUs over time: the run, other programs, or the host.</summary>
internal static class MachinePanel
{
    /// <summary>None for a run of which nobody knows it.</summary>
    public static IEnumerable<Panel> Of(Findings findings, TimeFrame frame)
    {
        double Seconds(CpuRow row) => findings.Clock.Seconds(row.TNs - (row.WindowNs / 2));
        CpuRow[] rows = [.. findings.Run.Cpu.Where(row => Seconds(row) >= frame.X.Min && Seconds(row) <= frame.X.Max)];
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
        LegendEntry[] shading = findings.Disturbed.Count == 0 ? []
            : [new LegendEntry(TimeFrame.Disturbed, Tone.Muted, LegendShape.Box)];
        yield return new Panel
        {
            Title = "Machine CPU usage" + (rows.All(row => row.OtherCpus is null) ? " (other programs not measured)" : ""),
            X = frame.X, Y = AxisScales.FromZero("CPUs", all), Height = 80,
            Marks = [.. frame.Background(), .. lines],
            Legend = [.. lines.Select(line => new LegendEntry(line.Name!, line.Tone)), .. shading],
        };
    }
}
