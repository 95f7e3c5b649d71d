using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>A part of a run, with the time that becomes zero when several such parts are overlaid.</summary>
/// <param name="Zero">The time of the fault. Like the other times, it is in seconds since measurement began.</param>
/// <param name="Healed">The time at which the first fault's healing began, or null if there was none.</param>
internal sealed record AlignedRun(Findings Run, double Zero, double Until, double? Healed)
{
    public const double WindowSeconds = WindowSeries.WindowNs / 1e9;

    /// <summary>The faults of this part.</summary>
    public IReadOnlyList<FaultSpan> Faults { get; private init; } = [];

    /// <summary>
    /// Returns one part for each wave of a kill round, and otherwise the whole run. Zero is the leader's kill, or else
    /// the first fault, or else the start of measurement.
    /// </summary>
    public static IEnumerable<AlignedRun> Of(RunPair pair, Findings run)
    {
        double end = run.Run.Summary.MeasuredNs / 1e9;
        if (run.Run.Manifest.Round != RoundKind.Kill)
        {
            // A fault before the measurement only prepares it, as a transfer of the leadership does.
            List<FaultSpan> measured = [.. run.Faults.Where(fault => fault.Start >= 0)];
            return [Around(measured.Count > 0 ? measured : run.Faults, end)];
        }

        return from wave in KillWave.Of(run.Run)
               let faults = run.Faults.IntersectBy(wave.Kills.Select(kill => kill.Id), fault => fault.Id).ToList()
               where faults.Count > 0
               select Around(faults, wave.UntilNs is long next ? run.Clock.Seconds(next) : end);

        AlignedRun Around(IReadOnlyList<FaultSpan> faults, double until)
        {
            double zero = faults.Where(fault => pair.IsLeaderKill(fault.Id)).Concat(faults).FirstOrDefault().Start;
            return new AlignedRun(run, zero, until, faults.Where(f => f.Healed).Min(fault => (double?)fault.Back))
            {
                Faults = faults,
            };
        }
    }

    /// <summary>Numbers the known values of a series by window, where window 0 contains the time zero.</summary>
    public IEnumerable<(int Window, double Value)> Align(WindowSeries series, IEnumerable<double> values) =>
        from each in series.Seconds.Zip(values)
        where each.First + WindowSeconds <= Until + 1e-6 && double.IsFinite(each.Second)
        select ((int)Math.Ceiling(((each.First - Zero) / WindowSeconds) - 1e-6), each.Second);
}
