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
    /// False for a clock that did not obey, however little was asked for; readings may be off by half of it.
    /// </summary>
    private static bool IsNear(double measured, double asked) =>
        Math.Abs(measured - asked) <= (asked == 0 ? 1 : Math.Abs(asked) / 2);
}

internal sealed record ClockRight(TimeSpan Off) : FaultEvidence
{
    protected override FormattableString Words => $"clock restored: {Off.TotalSeconds:F3} s from the harness's clock";
}
