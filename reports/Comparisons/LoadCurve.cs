using System.Globalization;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>The runs of one configuration and workload, at rising loads.</summary>
internal sealed record LoadCurve(string Label, string Workload, IReadOnlyList<LoadPoint> Points)
{
    public IEnumerable<RunAnalysis> Counted => Points.SelectMany(point => point.Counted);

    /// <summary>Makes a curve for each label and workload, in the order of the runs.</summary>
    public static LoadCurve[] Of(IEnumerable<(string Label, RunAnalysis Run)> runs) =>
    [
        .. from run in runs
           group run.Run by (run.Label, Workload: RunWords.Workload(run.Run.Run.Manifest)) into curve
           select new LoadCurve(curve.Key.Label, curve.Key.Workload, PointsOf(curve)),
    ];

    private static LoadPoint[] PointsOf(IEnumerable<RunAnalysis> runs) =>
    [
        .. from run in runs
           group run by OfferedLoad.Of(run.Run.Manifest) into same
           orderby same.Key.Rate ?? double.PositiveInfinity, same.Key.Clients
           select new LoadPoint(same.Key, [.. same]),
    ];
}

/// <summary>The rate of an open loop, or the number of clients of a closed loop. The other one is null.</summary>
internal readonly record struct OfferedLoad(double? Rate, int? Clients)
{
    public static OfferedLoad Of(Manifest m) => !m.Load.IsPaced
        && int.TryParse(m.Options.GetValueOrDefault("clients"), CultureInfo.InvariantCulture, out int clients)
            ? new OfferedLoad(null, clients) : new OfferedLoad(m.OfferedRate, null);
}

/// <summary>The runs of a curve that had the same load. Its values are geometric means, as in comparisons.</summary>
internal sealed record LoadPoint(OfferedLoad Load, IReadOnlyList<RunAnalysis> Runs)
{
    /// <summary>The runs whose measurements are usable.</summary>
    public IEnumerable<RunAnalysis> Counted =>
        Runs.Where(run => run.Run.Summary.Complete && run.Run.Summary.Verdict.Counts());

    /// <summary>True if the client's own pool limited the load of a usable run.</summary>
    public bool IsClientLimited => Counted.Any(run => PoolText.IsLimited(run.Run.Summary));

    public double? Goodput => GeometricMean.Of(Counted.Select(run => run.Goodput));

    public IEnumerable<double> Values(string operation, Func<OperationSummary, double?> value) => Counted
        .Select(run => run.Of(PhaseNames.Measured, operation)).OfType<OperationSummary>()
        .Select(value).OfType<double>();

    public double? Mean(string operation, Func<OperationSummary, double?> value) =>
        GeometricMean.Of(Values(operation, value));

    public double? Latency(string operation, LatencyPoint point) => Mean(operation, metrics => point.Of(metrics));
}
