using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Builds the report that compares a candidate with the baseline.</summary>
internal static class ComparisonDocument
{
    /// <summary>
    /// An interval that contains 1 is shown as "too wide" if its ends differ by more than this factor.
    /// </summary>
    private const double MaxIntervalRatio = 100;

    public static Document Of(ComparisonModel model)
    {
        ILookup<bool, MetricOutcome> isFirst = model.Outcomes.ToLookup(o => o.Metric.IsPrimary
            || o.Metric.Key == Reports.Metrics.GeneratorCpu || o.Verdict != MetricVerdict.Inconclusive
            || model.MetricOf(o).KillsLeader is not null);
        return new Document(
            $"{model.CandidateLabel} against {model.BaselineLabel}", CompareText.Headline(model))
        {
            Subtitle = ComparisonCharts.Subtitle(model), Word = model.Banner.Word, Look = model.Banner.Look,
            Remarks =
            [
                .. model.Fails.Select(rule => rule.Sentence),
                .. NoiseText.Cautions(model.Runs.Select(run => run.Run.Summary)),
            ],
            Blocks =
            [
                new Paragraphs(
                    model.Outcomes.Count > 0 ? [] : ["no metric has a value in both runs of a pair"]),
                new Paragraphs([Setting(model)]) { In = Media.Brief },
                .. model.Outcomes.GroupBy(o => model.MetricOf(o).Round)
                    .Select(ofRounds => Metrics(model, ofRounds) with { In = Media.Brief }),
                Metrics(model, isFirst[true]) with { In = Media.Page },
                new Paragraphs([.. CompareText.Notes(model)], ParagraphStyle.Notes),
                Section.Appendix(
                    $"{isFirst[false].Count()} more metrics, all inconclusive",
                    Metrics(model, isFirst[false])),
                .. ComparisonCharts.All(model).Select(chart => new ChartBlock(chart)),
                Provenance.Runs(model.Sides),
                Provenance.NotTested(model.Runs),
                Provenance.HowToRead(
                [
                    "The unit of sampling is a run on a fresh cluster, not an operation: each "
                    + "run contributes one value per metric.",
                    "The runs of a pair share a seed and are adjacent in time, so slow drift of the machine "
                    + "cancels out. The timeline and byte charts show one pair.",
                    "A metric is better, worse or equivalent only if the data support that verdict; otherwise it is "
                    + "inconclusive, never a silent pass.",
                    "Each interval applies to one metric. p is adjusted for multiple comparisons: a change "
                    + $"is statistically significant if p is at most {Units.Three(model.Rules.Level)}.",
                    "The primary metrics are total CPU per operation (nodes and client), node CPU per operation, goodput, "
                    + "and p50 and p99 of the most frequent reads and writes. The others add detail.",
                    .. Provenance.Terms(model.Runs),
                ]),
                Provenance.Of(model.Baseline[0].Run.Manifest, "Provenance of the baseline's first run"),
                Provenance.Of(model.Candidate[0].Run.Manifest, "Provenance of the candidate's first run"),
            ],
        };
    }

    /// <summary>One row per metric and pair, in base units: the raw data behind every claim.</summary>
    public static IEnumerable<ComparisonRow> Rows(ComparisonModel model) =>
        from metric in model.MetricsOfFile
        from pair in model.PairsOf(metric).Index()
        select new ComparisonRow(
            metric.Key, pair.Index + 1, pair.Item.Baseline.Run.Manifest.RunId,
            pair.Item.Candidate.Run.Manifest.RunId,
            Units.Finite(metric.Value(pair.Item.Baseline)), Units.Finite(metric.Value(pair.Item.Candidate)));

    /// <summary>Describes the workload and cluster settings of the comparison.</summary>
    public static string Setting(ComparisonModel model)
    {
        Manifest m = model.Baseline[0].Run.Manifest;
        return $"{RunWords.Workload(m)}; {RunWords.Load(m)}; durability {m.Durability}; {m.Cluster} cluster";
    }

    /// <summary>Builds the leading columns shared by the full and the short comparison table.</summary>
    public static Table<MetricOutcome> Ratios(ComparisonModel model, IEnumerable<MetricOutcome> outcomes) =>
        Table.Of(outcomes).Text("metric", o => o.Metric.Label)
            .Number(model.BaselineLabel, o => model.MetricOf(o).Format(o.BaselineMedian))
            .Number(model.CandidateLabel, o => model.MetricOf(o).Format(o.CandidateMedian))
            .Number("ratio", o => Units.Times(o.Ratio))
            .Number(model.Pairs >= PairedComparison.MinPairs ? "95 % interval" : "range",
                o => IntervalText(model, o));

    private static string IntervalText(ComparisonModel model, MetricOutcome outcome)
    {
        // With too few pairs there is only a range, which must not appear as a confidence interval.
        if (outcome.RatioInterval is not Interval i || outcome.Pairs < Math.Min(model.Pairs, PairedComparison.MinPairs))
        {
            return "";
        }

        bool saysNothing = !outcome.ExcludesOne && i.High > MaxIntervalRatio * i.Low;
        return saysNothing ? "too wide" : $"{Units.Times(i.Low)} .. {Units.Times(i.High)}";
    }

    private static string PValueText(double p) => p < 0.001 ? "<0.001" : Units.Three(p);

    private static Table Metrics(ComparisonModel model, IEnumerable<MetricOutcome> outcomes) =>
        Ratios(model, outcomes).Number("noise", o => o.Metric.IsSliced ? "" : Units.Times(o.Metric.NoiseRatio))
            .Number("ops needed",
                o => model.Rules.HasBudget && model.OperationsLacking(o) is long n ? Units.Count(n) : "")
            .Number("lower in", o => model.Rules.HasBudget ? "" : $"{o.Lower}/{o.Pairs}")
            .Number("pairs", o => model.Rules.HasBudget ? $"{o.Pairs}" : "", Media.Page)
            .Number("p", o => model.Pairs > 1 && !o.Metric.IsCounted ? PValueText(o.AdjustedPValue) : "", Media.Page)
            .Verdict("verdict", o => CompareText.Word(o.Verdict), ComparisonCharts.VerdictTone);
}
