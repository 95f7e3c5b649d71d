using System.Globalization;
using Testbed.Judging;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>The measurements of one configuration and workload, at rising loads.</summary>
/// <param name="NodesDown">Null if the points are whole runs, which may have had any faults.</param>
internal sealed record LoadCurve(string Label, string Workload, int? NodesDown, IReadOnlyList<LoadPoint> Points)
{
    public IEnumerable<RunAnalysis> Counted => Points.SelectMany(point => point.Counted).Distinct();

    /// <summary>Makes a curve for each label and workload, in the order of the runs.</summary>
    public static LoadCurve[] Of(IEnumerable<(string Label, RunAnalysis Run)> runs) =>
    [
        .. from run in runs
           group run.Run by (run.Label, Workload: RunWords.Workload(run.Run.Run.Manifest)) into curve
           select new LoadCurve(curve.Key.Label, curve.Key.Workload, NodesDown: null, PointsOf(curve)),
    ];

    /// <summary>Makes a curve for each number of nodes down, from one side's runs through rising rates.</summary>
    public static IEnumerable<LoadCurve> OfStages(string label, string workload, IEnumerable<RunAnalysis> runs) =>
        from run in runs
        from stage in CurveStage.Of(run.Run)
        group (Rate: stage.Row.PlannedPerSecond, Sample: LoadSample.Of(run, stage.Row)) by stage.NodesDown into curve
        let points = curve.GroupBy(each => each.Rate, each => each.Sample).OrderBy(same => same.Key)
            .Select(same => new LoadPoint(new(same.Key, null), [.. same.Select(each => each.Run)], [.. same]))
        select new LoadCurve(label, workload, curve.Key, UpToKnee([.. points]));

    private static LoadPoint[] PointsOf(IEnumerable<RunAnalysis> runs) =>
    [
        .. from run in runs
           group run by OfferedLoad.Of(run.Run.Manifest) into same
           orderby same.Key.Rate ?? double.PositiveInfinity, same.Key.Clients
           select new LoadPoint(same.Key, [.. same], [.. same.Where(IsUsable).Select(LoadSample.Of)]),
    ];

    private static bool IsUsable(RunAnalysis run) =>
        run.Run.Summary is { Complete: true } summary && (summary.Verdict.Counts() || summary.WasOnlyOverloaded());

    /// <summary>Drops the rates beyond the first lasting overload, unless one had the highest goodput.</summary>
    private static LoadPoint[] UpToKnee(List<LoadPoint> points)
    {
        int overloaded = points.FindLastIndex(point => point.KeptUp) + 1;
        return [.. points.Take(overloaded + 1).Union([points.MaxBy(point => point.Goodput)!])];
    }
}

/// <summary>The rate of an open loop, or the number of clients of a closed loop. The other one is null.</summary>
internal readonly record struct OfferedLoad(double? Rate, int? Clients)
{
    public static OfferedLoad Of(Manifest m) => !m.Load.IsPaced
        && int.TryParse(m.Options.GetValueOrDefault("clients"), CultureInfo.InvariantCulture, out int clients)
            ? new OfferedLoad(null, clients) : new OfferedLoad(m.OfferedRate, null);
}

/// <summary>The latencies of one operation in a sample, in microseconds.</summary>
internal sealed record SampleLatency(string Operation, double? Mean, double? P50, double? P99);

/// <summary>The measurements of one run at one load.</summary>
internal sealed record LoadSample(RunAnalysis Run, double Goodput, bool KeptUp, IReadOnlyList<SampleLatency> Latencies)
{
    public static LoadSample Of(RunAnalysis run) => new(run, run.Goodput, !Overload.IsIn(run),
    [
        .. run.Total.Select(each => new SampleLatency(
            each.Operation, each.LatencyMeanUs, LatencyPoint.P50.Of(each), LatencyPoint.P99.Of(each))),
    ]);

    /// <summary>A stage tells only reads from writes, so each gets the name of its most frequent operation.</summary>
    public static LoadSample Of(RunAnalysis run, StageRow stage)
    {
        return new(run, stage.GoodputPerSecond, stage.KeptUp,
        [
            .. Kind(OperationNames.IsRead, stage.ReadsP50Us, stage.ReadsP99Us),
            .. Kind(OperationNames.IsWrite, stage.WritesP50Us, stage.WritesP99Us),
        ]);

        SampleLatency[] Kind(Func<string, bool> isOfKind, double? p50, double? p99) =>
            run.Total.Where(each => isOfKind(each.Operation)).MaxBy(each => each.Offered) is { } most
                ? [new SampleLatency(most.Operation, Mean: null, p50, p99)] : [];
    }

    public double? Latency(string operation, LatencyPoint point) =>
        point == LatencyPoint.P50 ? Of(operation)?.P50 : Of(operation)?.P99;

    public SampleLatency? Of(string operation) => Latencies.FirstOrDefault(each => each.Operation == operation);
}

/// <summary>The samples of a curve that had the same load. Its values are geometric means, as in comparisons.</summary>
/// <param name="Runs">All runs at this load, including those that gave no sample.</param>
internal sealed record LoadPoint(OfferedLoad Load, IReadOnlyList<RunAnalysis> Runs, IReadOnlyList<LoadSample> Samples)
{
    /// <summary>The runs whose measurements are usable.</summary>
    public IEnumerable<RunAnalysis> Counted => Samples.Select(sample => sample.Run);

    /// <summary>True if the client's own pool limited the load of a usable run.</summary>
    public bool IsClientLimited => Counted.Any(run => PoolText.IsLimited(run.Run.Summary));

    /// <summary>False if the store fell behind in most samples.</summary>
    public bool KeptUp => 2 * Samples.Count(sample => sample.KeptUp) >= Samples.Count;

    public double? Goodput => GeometricMean.Of(Samples.Select(sample => sample.Goodput));

    public IEnumerable<double> Latencies(string operation, LatencyPoint point) =>
        Samples.Select(sample => sample.Latency(operation, point)).OfType<double>();

    public double? MeanLatency(string operation) =>
        GeometricMean.Of(Samples.Select(sample => sample.Of(operation)?.Mean).OfType<double>());

    public double? Latency(string operation, LatencyPoint point) => GeometricMean.Of(Latencies(operation, point));
}
