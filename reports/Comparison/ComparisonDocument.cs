using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Builds the report that compares a candidate with the baseline.</summary>
internal static class ComparisonDocument
{
    public static Document Of(ComparisonModel model)
    {
        return new Document(
            $"{model.CandidateLabel} against {model.BaselineLabel}", CompareText.Headline(model))
        {
            Subtitle = ComparisonCharts.Subtitle(model), Word = model.Banner.Word, Look = model.Banner.Look,
            Remarks =
            [
                .. model.Fails.Select(rule => rule.Sentence),
                .. RequestText.Policies(model.Sides.Select(side => (side.Side, side.Run.Run.Summary))),
                .. NoiseText.Cautions(model.Runs.Select(run => run.Run.Summary)),
            ],
            Blocks =
            [
                new Paragraphs(
                    model.Outcomes.Count > 0 ? [] : ["no metric has a value in both runs of a pair"]),
                new Paragraphs([Setting(model)]) { In = Media.Brief },
                new Paragraphs(Network(model), ParagraphStyle.Notes),
                .. FailoverSummary.Blocks(model),
                .. model.Outcomes.GroupBy(o => model.MetricOf(o).Round)
                    .Select(ofRounds => Metrics(model, ofRounds) with { In = Media.Brief }),
                new ChartBlock(RatioChart.Of(model)) { HasTitle = false },
                StageComparison.Table(model),
                new Section(
                    $"All {model.Outcomes.Count} metrics, and the method",
                    Metrics(model, model.Outcomes) with { In = Media.Page },
                    new Paragraphs([.. CompareText.Notes(model)], ParagraphStyle.Notes)) { FoldedIn = Media.Page },
                .. Details(model),
            ],
        };
    }

    /// <summary>Returns the part of the page that follows the verdicts.</summary>
    public static IEnumerable<Block> Details(ComparisonModel model) =>
    [
        new Paragraphs([.. model.Rules.Cautions, .. CompareText.Unequal([model])], ParagraphStyle.Notes)
        {
            In = Media.Page,
        },
        .. ComparisonCharts.Details(model).Select(chart => new ChartBlock(chart)),
        Provenance.NotTested(model.Runs),
        Provenance.Runs(model.Sides) with { FoldedIn = Media.Page },
        Provenance.HowToRead(
        [
            $"The unit of sampling is a run on {RunWords.ClusterOf(model.Runs.Select(run => run.Run.Manifest))}, not an operation: each "
            + "run contributes one value per metric.",
            "The runs of a pair share a seed and are adjacent in time, so slow drift of the machine cancels out.",
            "A store without a primary loses arbitrary nodes when the other side loses its primary or a replica.",
            "A metric is better, worse or equivalent only if the data support that verdict; otherwise it is "
            + "inconclusive, never a silent pass.",
            "p is adjusted for multiple comparisons: a change "
            + $"is statistically significant if p is at most {Units.Three(model.Rules.Level)}.",
            "The primary metrics are total CPU per operation (nodes and client), node CPU per operation, goodput, "
            + "and p50 and p99 of the most frequent reads and writes. The others add detail.",
            .. Provenance.Terms(model.Runs),
        ]),
        Provenance.Of(model.Baseline[0].Run.Manifest, "Provenance of the baseline's first run"),
        Provenance.Of(model.Candidate[0].Run.Manifest, "Provenance of the candidate's first run"),
    ];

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
        return $"{RunWords.Workload(m)}; {RunWords.Load(m)}; durability {m.Durability}; {m.Cluster} cluster"
            + (NetworkText.Setting(m) is { } network ? "; " + network : "");
    }

    /// <summary>Returns what the runs measured of the network between their sites.</summary>
    public static string[] Network(ComparisonModel model) =>
        [.. NetworkText.OfRuns(model.Sides.Select(side => (side.Side, side.Run.Run.Summary)))];

    /// <summary>Builds the leading columns shared by the full and the short comparison table.</summary>
    public static Table<MetricOutcome> Ratios(ComparisonModel model, IEnumerable<MetricOutcome> outcomes) =>
        Table.Of(outcomes).Text("metric", o => o.Metric.Label)
            .Number(model.BaselineLabel, o => model.MetricOf(o).Format(o.BaselineValue))
            .Number(model.CandidateLabel, o => model.MetricOf(o).Format(o.CandidateValue))
            .Number("ratio", o => Units.Times(o.Ratio))
            .Number("interval", o => CompareText.Range(o.VerdictInterval));

    private static string PValueText(double p) => p < 0.001 ? "<0.001" : Units.Three(p);

    public static Table Metrics(ComparisonModel model, IEnumerable<MetricOutcome> outcomes) =>
        Ratios(model, outcomes).Number("noise", o => o.Metric.IsSliced ? "" : Units.Times(o.Metric.NoiseRatio))
            .Number("ops needed",
                o => model.Rules.HasBudget && model.OperationsLacking(o) is long n ? Units.Count(n) : "")
            .Number("lower in", o => model.Rules.HasBudget ? "" : $"{o.Lower}/{o.Pairs}")
            .Number("pairs", o => model.Rules.HasBudget ? $"{o.Pairs}" : "", Media.Page)
            .Number("p", o => model.Pairs > 1 && !o.Metric.IsCounted ? PValueText(o.AdjustedPValue) : "", Media.Page)
            .Verdict("verdict", o => CompareText.Word(o.Verdict), ComparisonCharts.VerdictTone);
}
