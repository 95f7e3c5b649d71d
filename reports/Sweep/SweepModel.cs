using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>The results of one compared configuration in one cell of a sweep.</summary>
/// <param name="Pair">The comparison with the baseline. Null for the baseline itself, or if no round has both
/// runs.</param>
internal sealed record SweepPoint(
    int Cell, int Side, IReadOnlyList<SweepRun> Runs, ComparisonModel? Pair, IReadOnlyList<MetricOutcome> Outcomes)
{
    public IEnumerable<Findings> Counted => Runs.Where(run => run.IsMain).Select(run => run.Findings);

    /// <summary>A comparison in which this point is a side, if it compares stores within one cell.</summary>
    public ComparisonModel? InCell { get; init; }

    /// <summary>Returns the usable runs that measure a metric: those of its kind of round and of kill.</summary>
    public IEnumerable<SweepRun> RunsOf(Metric metric)
    {
        if (metric is { Round: RoundKind.Main, KillsLeader: null })
        {
            return Runs.Where(run => run.IsMain);
        }

        IEnumerable<RunPair> pairs = InCell?.PairsOf(metric) ?? [];
        RunData[] own = [.. pairs.Select(pair => Side == 0 ? pair.Baseline.Run : pair.Candidate.Run)];
        return Runs.Where(run => own.Contains(run.Run, ReferenceEqualityComparer.Instance));
    }

    public double[] Values(SweepMetric metric) =>
        [.. RunsOf(metric.Metric).Select(run => metric.Metric.Value(run.Findings)).OfType<double>()];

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

/// <summary>The results of a sweep. They are computed once so that text, charts and HTML agree.</summary>
internal sealed class SweepModel
{
    private const int MaxDirectoryChars = 60;

    /// <param name="areChosen">See <see cref="Comparability.Of"/>.</param>
    public SweepModel(SweepPlan plan, IReadOnlyList<SweepRun> runs, ComparisonRules rules, bool areChosen = true)
    {
        Plan = plan;
        Runs = [.. runs.Where(run => run.IsMain).Select(run => run.Findings)];
        ILookup<int, Findings> byCell = runs.Where(run => run.IsMain).ToLookup(run => run.Cell, run => run.Findings);
        IReadOnlyList<SweepMetric> common = SweepMetrics.For([.. byCell.Select(cell => cell.ToArray())]);
        ILookup<(int Cell, int Side), SweepRun> places = runs.ToLookup(run => (run.Cell, run.Side));
        SweepPoint[] points = [.. from cell in Cells from side in Sides select PointOf(cell, side)];
        Pairs = [.. points.Select(point => point.Pair).OfType<ComparisonModel>()];
        Points = plan.Sides.Count == 1 ? points : [.. points.Select(point => point with { InCell = InCell(point) })];
        IEnumerable<Metric> ofPairs = plan.IsOverview ? Pairs.SelectMany(MetricsOf) : [];
        Metrics = [.. common.UnionBy(ofPairs.Select(metric => new SweepMetric(metric)), metric => metric.Key)];

        ComparisonModel? InCell(SweepPoint point) => point.Side > 0 ? point.Pair
            : Array.Find(points, other => other.Cell == point.Cell && other.Pair is not null)?.Pair;

        SweepPoint PointOf(int cell, int side)
        {
            int first = BaselineCell(cell);
            (RunData Baseline, RunData Own)[] rounds = (first, 0) == (cell, side) ? [] :
            [
                .. from own in places[(cell, side)]
                   join baseline in places[(first, 0)] on own.Round equals baseline.Round
                   where own.Counts && baseline.Counts
                   select (baseline.Run, own.Run),
            ];
            ComparisonRules ofCell = plan.RulesOfCells.ElementAtOrDefault(cell) ?? rules;
            ComparisonModel? pair = rounds.Length == 0 ? null : new(
                [.. rounds.Select(round => round.Baseline)], [.. rounds.Select(round => round.Own)],
                ofCell with { IsOverview = plan.IsOverview },
                !areChosen ? null : plan.Sides.Count > 1 ? (plan.Sides[0], plan.Sides[side])
                    : (plan.NameOf(first, 0), plan.NameOf(cell, 0)));
            return new SweepPoint(cell, side, [.. places[(cell, side)]], pair, pair is null ? [] : Judge(pair, common));
        }
    }

    public SweepPlan Plan { get; }

    /// <summary>The usable runs of the main rounds.</summary>
    public IReadOnlyList<Findings> Runs { get; }

    public IReadOnlyList<SweepMetric> Metrics { get; }

    /// <summary>All points, ordered by cell and then by side.</summary>
    public IReadOnlyList<SweepPoint> Points { get; }

    public IReadOnlyList<ComparisonModel> Pairs { get; }

    public IEnumerable<SweepRun> AllRuns => Points.SelectMany(point => point.Runs);

    public IEnumerable<int> Cells => Enumerable.Range(0, Plan.Width * Plan.Facets);

    public IEnumerable<int> Sides => Enumerable.Range(0, Plan.Sides.Count);

    /// <summary>The pairwise comparisons, each with the subdirectory for its report.</summary>
    public IEnumerable<(SweepPoint Point, ComparisonModel Pair, string DirectoryPath)> Links =>
        Points.Where(point => point.Pair is not null).GroupBy(DirectoryOf, StringComparer.OrdinalIgnoreCase)
            .SelectMany(same => same.Select((point, i) => (point, point.Pair!, i == 0 ? same.Key : $"{same.Key}+{i}")));

    public SweepPoint this[int cell, int side] => Points[(cell * Plan.Sides.Count) + side];

    /// <summary>Makes a label safe for use in a file's name.</summary>
    public static string FileWord(string text) => string.Concat(text.Where(c => c != ' ').TakeLast(MaxDirectoryChars)
        .Select((c, i) => char.IsAsciiLetterOrDigit(c) || (i > 0 && c is '.' or '-') ? c : '_')).PadRight(1, '_');

    public SweepMetric? Find(string key) => Metrics.FirstOrDefault(metric => metric.Key == key);

    /// <summary>Returns a point's value by the estimator of its ratio, or its median if it is in no pair.</summary>
    public double? ValueOf(SweepPoint point, SweepMetric metric)
    {
        IEnumerable<double?> asBaseline =
            from other in Points
            where point.Side == 0 && BaselineCell(other.Cell) == point.Cell
            select other.Outcome(metric)?.BaselineValue;
        return point.Outcome(metric)?.CandidateValue
            ?? asBaseline.FirstOrDefault(value => value is not null) ?? point.Median(metric);
    }

    /// <summary>Returns the ratio of a point's prediction to its baseline's prediction.</summary>
    public Bounds? PredictedRatio(SweepPoint point, SweepMetric metric) =>
        point.Pair is null ? null : point.Predicted(metric) / this[BaselineCell(point.Cell), 0].Predicted(metric);

    /// <summary>In <c>sweep.csv</c>, a stall without a role in its key is that at the primary's kill.</summary>
    private static IEnumerable<Metric> MetricsOf(ComparisonModel pair) => pair.Metrics.Select(metric =>
        metric.IsMixture && pair.AtPrimaryKill(metric) is { } own
            ? own with { Key = metric.Key, IsMixture = true } : metric);

    /// <summary>
    /// Adds the sweep's own metrics to a comparison's outcomes. One that only has another unit keeps the interval and
    /// the verdict that the comparison gave it.
    /// </summary>
    private static MetricOutcome[] Judge(ComparisonModel pair, IReadOnlyList<SweepMetric> metrics)
    {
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

    /// <summary>
    /// Returns the cell that holds the baseline. Multiple sides are compared within a cell. A single side is compared
    /// with itself at the first value of the axis.
    /// </summary>
    private int BaselineCell(int cell) => Plan.Sides.Count > 1 ? cell : cell - (cell % Plan.Width);

    private string DirectoryOf(SweepPoint point)
    {
        IEnumerable<string> stores = Plan.Sides.Count <= 2 && !Plan.HasStoresInPaths ? []
            : [point.Pair!.Baseline[0].Run.Manifest.Strategy, point.Pair.Candidate[0].Run.Manifest.Strategy];
        IEnumerable<string> values = Plan.Axes.Select((_, i) => Plan.ValueOf(point.Cell, i)!);
        return string.Join('-', values.Concat(stores).Select(FileWord));
    }
}
