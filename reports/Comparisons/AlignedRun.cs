namespace Testbed.Reports.Comparisons;

/// <summary>A part of a run, with the time that becomes zero when several such parts are overlaid.</summary>
/// <param name="Zero">The time of the fault. Like the other times, it is in seconds since measurement began.</param>
/// <param name="Faults">The faults of this part.</param>
internal sealed record AlignedRun(RunAnalysis Run, double Zero, double Until, IReadOnlyList<FaultSpan> Faults)
{
    public const double WindowSeconds = WindowSeries.WindowNs / 1e9;

    /// <summary>
    /// Returns one part for each wave of a kill round, and otherwise the whole run. Zero is the first fault, or else
    /// the start of measurement.
    /// </summary>
    public static IEnumerable<AlignedRun> Of(RunAnalysis run)
    {
        double end = run.Run.Summary.MeasuredNs / 1e9;
        if (!run.Run.Round.HasKills)
        {
            // A fault before the measurement only prepares it, as a transfer of the leadership does.
            return [Around([.. run.Faults.Where(fault => fault.Start >= 0)], end)];
        }

        return from wave in KillWave.Of(run.Run)
               let faults = run.Faults.IntersectBy(wave.Kills.Select(kill => kill.Id), fault => fault.Id).ToList()
               where faults.Count > 0
               select Around(faults, wave.UntilNs is long next ? run.Clock.Seconds(next) : end);

        AlignedRun Around(IReadOnlyList<FaultSpan> faults, double until) =>
            new(run, faults is [var first, ..] ? first.Start : 0, until, faults);
    }

    /// <summary>Numbers the known values of a series by window, where window 0 contains the time zero.</summary>
    public IEnumerable<(int Window, double Value)> Align(WindowSeries series, IEnumerable<double> values) =>
        from each in series.Seconds.Zip(values)
        where each.First + WindowSeconds <= Until + 1e-6 && double.IsFinite(each.Second)
        select ((int)Math.Ceiling(((each.First - Zero) / WindowSeconds) - 1e-6), each.Second);
}
