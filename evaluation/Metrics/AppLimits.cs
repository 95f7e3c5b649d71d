using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>The thresholds on the results of <c>--app</c>.</summary>
public static class AppLimits
{
    public const string LostName = "app.lost";

    internal static ThresholdMetric Outage { get; } = new(
        "app.outage", "the longest time for which the application of --app was down at a failover or other incident",
        ThresholdUnit.Time, (run, _) => OutageOf(run.App))
    {
        HasPhases = false, IsOfIncidents = true, Source = MetricSource.App,
    };

    internal static ThresholdMetric Lost { get; } = new(
        LostName, "share of the writes that the application of --app acknowledged, and that are gone",
        ThresholdUnit.Share, (run, _) => LostOf(run.App))
    {
        HasPhases = false, IsOfIncidents = true, Source = MetricSource.App,
    };

    private static MetricValue OutageOf(AppMetrics? app)
    {
        const string Words = "the application's outage";
        if (app is null)
        {
            return MetricValue.Without("application");
        }

        if (app.IsStuck)
        {
            return new MetricValue(double.PositiveInfinity, Words, "the application is still failing");
        }

        return app.Recoveries.All(each => each.IsBack) ? new MetricValue(app.WorstDownNs, Words)
            : MetricValue.Without("complete measurement of " + Words);
    }

    private static MetricValue LostOf(AppMetrics? app) => app is { IsLossExact: true, Losses: { } losses }
        ? new MetricValue((double)losses.Lost / losses.Acknowledged, "the application's share of lost writes")
        : MetricValue.Without("complete count of the application's lost writes");
}
