using Testbed.Results;

namespace Testbed.Reports.Text;

internal static class StageText
{
    /// <summary>Says up to which rate the store kept up. Returns null if the load has no stages.</summary>
    public static string? Limit(StageSteps steps)
    {
        if (steps.FirstBehind is not { } behind)
        {
            return steps.Peak is not { } peak ? null
                : $"The store kept up with the highest rate, {Units.Rate(peak.PlannedPerSecond)}";
        }

        string rate = Units.Rate(behind.PlannedPerSecond);
        string unknown = "so the store's own limit is unknown";
        if (behind.LimitedBy == StageLimits.Harness)
        {
            return $"The harness could not offer {rate}, {unknown}; try --generators";
        }

        if (behind.LimitedBy == StageLimits.Pool)
        {
            return $"The client's connections could not carry {rate}, {unknown}; {PoolText.Advice}";
        }

        LimitingKind limiting = steps.LimitingKind;
        bool isOneKind = limiting.Kind.Length > 0;
        string peakGoodput = $"{(isOneKind ? "their " : "")}goodput peaked at {Units.Rate(steps.All.Max(limiting.GoodputOf))}";
        if (steps.LastKeptUp is not { } kept)
        {
            string who = isOneKind ? $"The store's {limiting.Kind} were" : "The store was";
            return $"{who} behind from the start, at {rate}; {peakGoodput}";
        }

        return $"The store kept up with {Units.Rate(kept.PlannedPerSecond)}, and {FellBehind(steps)}; {peakGoodput}";
    }

    /// <summary>Names the rate of <see cref="StageSteps.FirstBehind"/>, such as "writes fell behind at 200/s".</summary>
    public static string FellBehind(StageSteps steps) =>
        $"{steps.LimitingKind.Kind} fell behind at {Units.Rate(steps.FirstBehind!.PlannedPerSecond)}".TrimStart();
}
