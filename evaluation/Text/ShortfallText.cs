using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Says by how much a store missed its recovery.</summary>
internal static class ShortfallText
{
    /// <summary>Returns a colon and the figures. Returns an empty string if the run did not record them.</summary>
    public static string Suffix(RecoveryMetrics recovery) =>
        recovery.Shortfall is { } shortfall ? ": " + Figures(shortfall) : "";

    public static string Figures(Shortfall shortfall)
    {
        if (shortfall is { GoodputPerSecond: double goodput, ExpectedPerSecond: double expected })
        {
            return $"{shortfall.Kind ?? "operations"} succeeded at {Units.Rate(goodput)} instead of {Units.Rate(expected)}";
        }

        if (shortfall.TypicalP99Us is double p99)
        {
            string before = shortfall.BaselineP99Us is double usual ? $", against {Units.Micros(usual)} before" : "";
            return $"the typical p99 of {shortfall.Kind} stayed at {Units.Micros(p99)}{before}";
        }

        return $"operations still stalled for up to {Units.Micros(shortfall.LongestStallUs)}";
    }
}
