namespace Testbed.Reports.Charts;

/// <summary>
/// The unit in which charts draw goodput. In an open loop it is a percentage of the offered operations, because their
/// random arrival would otherwise look like dips of the store. In a closed loop it is a rate.
/// </summary>
internal sealed record GoodputScale(bool IsShare)
{
    /// <summary>The top of the axis. The burst in which a store clears its backlog is cut off there.</summary>
    private const double MaxPercent = 130;

    public static GoodputScale For(params IEnumerable<RunAnalysis> runs) =>
        new(runs.All(run => run.Run.Manifest.Load.IsPaced));

    public Axis AxisFor(IEnumerable<double> values) => IsShare
        ? AxisScales.Linear("% of offered", 0, MaxPercent)
        : AxisScales.FromZero("ok per second", values.DefaultIfEmpty().Max());

    /// <summary>Returns the goodput of each window. A share is NaN where nothing was offered.</summary>
    /// <param name="smooth">Averages neighbouring windows, or null to keep them apart.</param>
    public double[] Values(WindowSeries series, Func<double[], double[]>? smooth = null)
    {
        smooth ??= values => values;
        if (!IsShare)
        {
            return smooth(series.DeliveredPerSecond);
        }

        double[] delivered = smooth([.. series.Delivered]);
        double[] offered = smooth([.. series.All]);
        return [.. delivered.Zip(offered, (good, all) => all > 0 ? 100 * good / all : double.NaN)];
    }
}
