using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Providers;

internal sealed record ClockWrong(TimeSpan Ahead, TimeSpan AskedAhead, double PercentFaster, double AskedPercent)
    : FaultEvidence
{
    public bool DriftsAsAsked => IsNear(PercentFaster, AskedPercent);

    public bool IsAsAsked => DriftsAsAsked && IsNear(Ahead.TotalSeconds, AskedAhead.TotalSeconds);

    protected override FormattableString Words =>
        $"{Ahead.TotalSeconds:F3} s ahead (requested: {AskedAhead.TotalSeconds:0.###} s), {PercentFaster:F2} % faster (requested: {AskedPercent:0.##} %)";

    /// <summary>
    /// Returns true if the measurement is within 50 % of the requested change, or within 1 if none was requested. The
    /// relative tolerance detects an unchanged clock, however small the request.
    /// </summary>
    private static bool IsNear(double measured, double asked) =>
        Math.Abs(measured - asked) <= (asked == 0 ? 1 : Math.Abs(asked) / 2);
}

internal sealed record ClockRight(TimeSpan Off) : FaultEvidence
{
    protected override FormattableString Words => $"clock restored: {Off.TotalSeconds:F3} s from the harness's clock";
}
