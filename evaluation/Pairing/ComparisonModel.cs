using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>The results of one compared configuration in one cell of a sweep.</summary>
/// <param name="Pair">The comparison with the baseline. Null for the baseline itself, or if no round has both
/// runs.</param>
internal sealed record ComparedPoint(
    int Cell, int Side, IReadOnlyList<ComparedRun> Runs, PairedRuns? Pair, IReadOnlyList<MetricOutcome> Outcomes)
{
    public IEnumerable<RunAnalysis> Counted => Runs.Where(run => run.IsMain).Select(run => run.Analysis);

    /// <summary>A comparison in which this point is a side, if it compares stores within one cell.</summary>
    public PairedRuns? InCell { get; init; }

    /// <summary>Returns the usable runs that measure a metric: those of its kind of round and of kill.</summary>
    public IEnumerable<ComparedRun> RunsOf(Metric metric)
    {
        if (metric is { Round.IsMain: true, KillsLeader: null })
        {
            return Runs.Where(run => run.IsMain);
        }

        IEnumerable<RunPair> pairs = InCell?.PairsOf(metric) ?? [];
        RunData[] own = [.. pairs.Select(pair => Side == 0 ? pair.Baseline.Run : pair.Candidate.Run)];
        return Runs.Where(run => own.Contains(run.Run, ReferenceEqualityComparer.Instance));
    }

    public double[] Values(SweepMetric metric) =>
        [.. RunsOf(metric.Metric).Select(run => metric.Metric.Value(run.Analysis)).OfType<double>()];

    public double? Median(SweepMetric metric) =>
        Values(metric) is { Length: > 0 } values ? Quantiles.Median(values) : null;

    public Bounds? Predicted(SweepMetric metric) => Counted.Select(run => metric.Predicted(run)).FirstOrDefault();

    /// <summary>
    /// Returns the median's relative deviation from the predicted range, or null if either is missing.
    /// </summary>
    public double? Deviation(SweepMetric metric) =>
        Median(metric) is double measured ? Predicted(metric)?.Deviation(measured) : null;

    public MetricOutcome? Outcome(SweepMetric metric) => Outcomes.FirstOrDefault(o => o.Metric.Key == metric.Key)
        ?? (metric.Metric.IsMixture ? Pair?.FindOfFile(metric.Metric) : null);
}

/// <summary>
/// The verdicts of all sides in all cells. They are computed once so that text, charts and HTML agree.
/// </summary>
internal sealed class ComparisonModel
{
    /// <param name="areChosen">See <see cref="Comparability.Of"/>.</param>
    public ComparisonModel(
        ComparisonPlan plan, IReadOnlyList<ComparedRun> runs, ComparisonRules rules, bool areChosen = true)
        : this(plan, runs, (cell, side) => plan.Pair(runs, cell, side, rules, areChosen))
    {
    }

    private ComparisonModel(ComparisonPlan plan, IReadOnlyList<ComparedRun> runs, Func<int, int, PairedRuns?> pairOf)
    {
        Plan = plan;
        Runs = [.. runs.Where(run => run.IsMain).Select(run => run.Analysis)];
        IEnumerable<RunAnalysis[]> cells = runs.Where(run => run.IsMain)
            .GroupBy(run => run.Cell, run => run.Analysis, (_, own) => own.ToArray());
        IReadOnlyList<SweepMetric> common = plan.IsOnePair ? [] : SweepMetrics.For([.. cells]);
        ILookup<(int Cell, int Side), ComparedRun> places = runs.ToLookup(run => (run.Cell, run.Side));
        ComparedPoint[] points =
        [
            .. from cell in Cells
               from side in Sides
               let pair = pairOf(cell, side)
               select new ComparedPoint(cell, side, [.. places[(cell, side)]], pair, Judge(pair, common)),
        ];
        Pairs = [.. points.Select(point => point.Pair).OfType<PairedRuns>()];
        Points = plan.Sides.Count == 1 ? points : [.. points.Select(point => point with { InCell = InCell(point) })];
        IEnumerable<Metric> ofPairs = plan.Sides.Count == 1 ? [] : Pairs.SelectMany(pair => pair.Metrics);
        Metrics = [.. common.UnionBy(ofPairs.Select(metric => new SweepMetric(metric)), metric => metric.Key)];

        PairedRuns? InCell(ComparedPoint point) => point.Side > 0 ? point.Pair
            : Array.Find(points, other => other.Cell == point.Cell && other.Pair is not null)?.Pair;
    }

    public ComparisonPlan Plan { get; }

    /// <summary>The usable runs of the main rounds.</summary>
    public IReadOnlyList<RunAnalysis> Runs { get; }

    public IReadOnlyList<SweepMetric> Metrics { get; }

    /// <summary>All points, ordered by cell and then by side.</summary>
    public IReadOnlyList<ComparedPoint> Points { get; }

    public IReadOnlyList<PairedRuns> Pairs { get; }

    public IEnumerable<ComparedRun> AllRuns => Points.SelectMany(point => point.Runs);

    public IEnumerable<int> Cells => Enumerable.Range(0, Plan.Width * Plan.Facets);

    public IEnumerable<int> Sides => Enumerable.Range(0, Plan.Sides.Count);

    /// <summary>The only pair of a comparison with two sides and one cell. Null for any other.</summary>
    public PairedRuns? OnlyPair => Plan.IsOnePair ? Pairs.SingleOrDefault() : null;

    public ComparedPoint this[int cell, int side] => Points[(cell * Plan.Sides.Count) + side];

    /// <summary>Returns the comparison that consists of one pair.</summary>
    public static ComparisonModel Of(PairedRuns pair)
    {
        IReadOnlyList<RunAnalysis>[] sides = [pair.AllOfBaseline, pair.AllOfCandidate];
        ComparedRun[] runs =
        [
            .. from side in sides.Index()
               from run in side.Item.Index()
               select new ComparedRun(Cell: 0, side.Index, run.Index, run.Item.Run, Counts: true)
               {
                   Analysis = run.Item, IsMain = pair.Baseline.Contains(run.Item) || pair.Candidate.Contains(run.Item),
               },
        ];
        ComparisonPlan plan = new([pair.BaselineLabel, pair.CandidateLabel], []);
        return new ComparisonModel(plan, runs, (_, side) => side == 0 ? null : pair);
    }

    /// <summary>
    /// Returns a sweep over finished runs. Null unless both sides cover the same two or more value sizes.
    /// </summary>
    public static ComparisonModel? OfSizes(IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate)
    {
        int?[] found = SizesOf(baseline);
        if (found.Length < 2 || found.Contains(null) || !found.SequenceEqual(SizesOf(candidate)))
        {
            return null;
        }

        long[] sizes = [.. found.Select(size => (long)size!)];
        (string left, string right) = PairedRuns.Labels(baseline, candidate);
        SweepAxis axis = new("value-size", [.. sizes.Select(Units.Size)]) { Sizes = sizes };
        IEnumerable<ComparedRun> runs =
            from side in new[] { baseline, candidate }.Index()
            from size in sizes.Index()
            from run in side.Item.Where(run => BytePrediction.ValueBytes(run.Manifest) == size.Item).Index()
            select new ComparedRun(size.Index, side.Index, run.Index, run.Item, Counts: true);
        return new(new ComparisonPlan([left, right], [axis]), [.. runs], new ComparisonRules(), areChosen: false);

        static int?[] SizesOf(IReadOnlyList<RunData> runs) =>
            [.. runs.Select(run => BytePrediction.ValueBytes(run.Manifest)).Distinct().Order()];
    }

    public SweepMetric? Find(string key) => Metrics.FirstOrDefault(metric => metric.Key == key);

    /// <summary>Returns a point's value by the estimator of its ratio, or its median if it is in no pair.</summary>
    public double? ValueOf(ComparedPoint point, SweepMetric metric)
    {
        IEnumerable<double?> asBaseline =
            from other in Points
            where point.Side == 0 && Plan.BaselineCell(other.Cell) == point.Cell
            select other.Outcome(metric)?.BaselineValue;
        return point.Outcome(metric)?.CandidateValue
            ?? asBaseline.FirstOrDefault(value => value is not null) ?? point.Median(metric);
    }

    /// <summary>Returns the ratio of a point's prediction to its baseline's prediction.</summary>
    public Bounds? PredictedRatio(ComparedPoint point, SweepMetric metric) => point.Pair is null ? null
        : point.Predicted(metric) / this[Plan.BaselineCell(point.Cell), 0].Predicted(metric);

    /// <summary>
    /// Adds the sweep's own metrics to a comparison's outcomes. One that only has another unit keeps the interval and
    /// the verdict that the comparison gave it.
    /// </summary>
    private static MetricOutcome[] Judge(PairedRuns? pair, IReadOnlyList<SweepMetric> metrics)
    {
        if (pair is null)
        {
            return [];
        }

        SweepMetric[] own = [.. metrics.Where(metric => metric.Formula is not null)];
        return [.. pair.Outcomes, .. pair.Compare(own.Select(metric => metric.Metric)).Select(AsInComparison)];

        MetricOutcome AsInComparison(MetricOutcome outcome)
        {
            string? key = own.First(metric => metric.Key == outcome.Metric.Key).SameAs;

            // The ratios differ if the two sides hold different amounts of data.
            return pair.Find(key ?? "") is { } same && same.Ratio / outcome.Ratio is > 0.99 and < 1.01
                ? same with { Metric = outcome.Metric with { NoiseRatio = same.Metric.NoiseRatio } }
                : outcome;
        }
    }
}
