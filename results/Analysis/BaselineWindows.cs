namespace Testbed.Results;

/// <summary>Chooses the windows from which a <see cref="Baseline"/> is taken.</summary>
internal static class BaselineWindows
{
    private const long Window = WindowRow.LengthNanos;
    private const int Fewest = (int)(RecoveryMetrics.MinBaselineNanos / Window);

    /// <summary>
    /// Returns the windows before the first fault or peak. Those that the machine slowed down are left out, because
    /// their latency would excuse a slow store later.
    /// </summary>
    /// <param name="faults">The faults that were applied.</param>
    public static ServiceSample Of(
        ServiceWindows windows, List<FaultMetrics> faults, List<LoadPeak> peaks, RunConditions conditions)
    {
        var usable = ServiceWindows.Range(windows.Begin, windows.End).Where(index => !IsHeldUp(index)).ToList();
        var shortest = usable.Count < Fewest ? 0 : (usable[Fewest - 1] + 1) * Window;

        // A fault that was healed before the measurement began does not affect the baseline. A peak that the store kept
        // up with provides one, if nothing precedes it.
        var until = faults.Where(fault => !(fault.HealedNs / Window < windows.Begin))
            .Select(fault => fault.AppliedNs!.Value)
            .Concat(peaks.Select(StartOf))
            .Append(windows.End * Window).Min() / Window;
        var before = usable.FindAll(index => index < until);

        // On a machine that is always busy, a disturbed baseline is better than none.
        var calm = windows.Sample(before.FindAll(index => !IsIn(conditions.Disturbed, index)));
        return calm.Windows.Count >= Fewest ? calm : windows.Sample(before);

        long StartOf(LoadPeak peak) =>
            Math.Max(peak.StartNanos, peak.Top.KeptUp ? Math.Min(shortest, peak.Top.EndNs + Window) : 0);

        bool IsHeldUp(long index) => windows.At(index)?.MaxUs > Baseline.NoticeableUs && IsIn(conditions.Paused, index);
    }

    private static bool IsIn(List<Period> periods, long index) =>
        new Period(index * Window, (index + 1) * Window).Among(periods).Any();
}
