using Testbed.Judging;
using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Documents;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Gate;

/// <summary>The report of a gate.</summary>
internal static class GateDocument
{
    /// <summary>GitHub allows 1 MiB in a job summary, but only 65,536 characters in a comment.</summary>
    private const int MaxMarkdown = 60_000;

    private const int MaxCosts = 40;
    private const int MaxRatios = 8;

    /// <summary>
    /// The cap on the displayed minimum detectable change, as a fraction. Larger values mean that the metric was
    /// effectively not measured.
    /// </summary>
    private const double MaxDetectable = 9;

    public static Document Of(GateResult gate) => new("Performance gate", GateHeadline.Sentence(gate))
    {
        Remarks = [.. Explanations(gate), .. gate.Remarks],
        Blocks =
        [
            Coverage(gate),
            new Section(
                "Measurements", new Paragraphs([.. Facts(gate)], ParagraphStyle.Bullets), CostTable(gate),
                MetricTable(gate.Series), CheckTable(gate.Series)) { FoldedIn = Media.Markdown },
            HowToSee(gate),
        ],
    };

    /// <summary>Builds the HTML report: the gate's verdict and regression charts, followed by the comparison.</summary>
    public static Document Page(GateResult gate, PairedRuns model)
    {
        Block[] chart = GateEvidence.ChartOf(gate, model) is { } leads ? [new ChartBlock(leads)] : [];
        Manifest first = model.Baseline[0].Run.Manifest;
        ComparisonModel comparison = ComparisonModel.Of(model);
        IEnumerable<SweepMetric> others = comparison.Metrics.Where(row => !row.Metric.IsMixture)
            .ExceptBy(gate.Deciding.Select(o => o.Metric.Key), row => row.Key);
        Look look = gate.Verdict switch
        {
            GateVerdict.Passed => Look.Good,
            GateVerdict.Undecided or GateVerdict.Void => Look.Open,
            _ => Look.Bad,
        };
        return Of(gate) with
        {
            Subtitle = $"{gate.Store}: candidate {gate.Candidate.Name} against baseline {gate.Baseline.Name} · "
                + $"{RunWords.Workload(first)} · {RunWords.Conditions(first)}",
            Word = GateHeadline.Word(gate), Answer = GateHeadline.Reason(gate), Look = look,
            Blocks =
            [
                Coverage(gate), new Paragraphs([.. ComparisonNotes.Warnings(comparison)]), .. chart, HowToSee(gate),
                new ChartBlock(Ratios(gate, comparison)) { HasTitle = false },
                Section.Appendix("All deciding metrics and checks", MetricTable(gate.Series), CheckTable(gate.Series)),
                Section.Appendix(
                    "Other metrics, and the method",
                    ComparisonTable.Of(comparison, others, hasStatistics: true),
                    new Paragraphs([.. Facts(gate)], ParagraphStyle.Bullets)),
                .. ComparisonDocument.Details(comparison),
            ],
        };
    }

    /// <summary>Returns the <c>run</c> command that reproduces a regression, or null if there is none.</summary>
    public static string? Command(GateResult gate) =>
        GateEvidence.Of(gate) is [var first, ..] ? first.Command(gate.Candidate) : null;

    /// <summary>
    /// Renders the report for a pull request. The title is included because a comment has no other context.
    /// </summary>
    public static string Markdown(GateResult gate)
    {
        Document document = Of(gate);
        string text = MarkdownWriter.Write(document with { Answer = $"{document.Title}: {document.Answer}" });
        return text.Length <= MaxMarkdown ? text : text[..MaxMarkdown] + "...\n";
    }

    /// <summary>
    /// Returns a test case for each counted operation, primary metric, soak check and threshold, and one for the
    /// verdict.
    /// </summary>
    public static IReadOnlyList<JUnitCase> Cases(GateResult gate)
    {
        List<JUnitCase> cases = [];
        foreach (OperationCost cost in gate.Counted?.Costs ?? [])
        {
            string title = CostChange.TitleOf(cost.Strategy, cost.Operation, cost.ValueBytes);
            string worse = string.Join('\n', gate.Costs.Where(c => c.IsWorse && c.Title == title)
                .Select(c => c.Sentence));
            cases.Add(new JUnitCase("counters", title, 0, worse.Length == 0 ? null : worse, null));
        }

        cases.AddRange(gate.Deciding.Select(o => new JUnitCase(
            "runs", CaseName(o), 0, o.Verdict == MetricVerdict.Worse ? GateHeadline.Changed(o) : null,
            gate.Verdict == GateVerdict.Undecided && o.LooksWorse ? "not decided: " + GateHeadline.Changed(o) : null)));
        cases.AddRange(gate.Series.Checks.Select(o => new JUnitCase(
            "checks", o.Metric.Name, 0, o.State == FailState.Failed ? o.Sentence : null,
            o.State is null or FailState.Open || o.Samples.IsTooNoisy ? "not decided: " + o.Sentence : null)));
        cases.AddRange(gate.Series.Limits.Select(l => new JUnitCase(
            "limits", l.Limit, 0, l.IsMet ? null : GateHeadline.Kept(l), null)));
        cases.Add(new JUnitCase("gate", "verdict", gate.Seconds,
            gate.Verdict == GateVerdict.Passed ? null : GateHeadline.WithCause(gate), null));
        return cases;
    }

    private static LabelledList HowToSee(GateResult gate) => Command(gate) is not { } command ? new() : new(
        new Labelled("next", "This command runs only the candidate; repeat it with the baseline as --node-program."),
        new Labelled("command", command) { IsCommand = true });

    private static LabelledList Coverage(GateResult gate)
    {
        GateCoverage coverage = GateCoverage.From(gate);
        return new LabelledList(
            new Labelled("ruled out", coverage.RuledOut), new Labelled("not ruled out", coverage.NotRuledOut),
            new Labelled("not measured", coverage.NotMeasured));
    }

    private static IEnumerable<string> Explanations(GateResult gate)
    {
        if (gate.Cause is { } cause)
        {
            yield return $"Cause: {cause}";
        }

        GateSeries series = gate.Series;
        CheckOutcome[] failed = [.. series.Checks.Where(check => check.State == FailState.Failed)];
        if (Array.Find(failed, check => check.IsEvent)?.Example.Candidate.Run.Summary is { } wrong)
        {
            yield return $"In run {wrong.RunId} of the candidate: {wrong.VerdictReason}";
        }

        if (failed.Any(check => check.Metric.Topic == GateChecks.Speed) && series.Model!.IsSliced)
        {
            yield return "The short time-sliced rounds did not show this. The soak rounds ran in real time and take precedence.";
        }
    }

    private static Table CostTable(GateResult gate) => Table.Of(gate.Costs.Take(MaxCosts))
        .Text("operation", c => c.Title)
        .Text("counter", c => c.Counter)
        .Number("baseline", c => Units.Three(c.Baseline))
        .Number("candidate", c => Units.Three(c.Candidate))
        .Text("verdict", c => c.IsWorse ? "worse" : c.Candidate < c.Baseline ? "better" : "allowed");

    private static Table MetricTable(GateSeries series) => Table.Of(series.Deciding)
        .Text("metric", o => o.Metric.Label)
        .Number("baseline", o => series.Model!.MetricOf(o).Format(o.BaselineValue))
        .Number("candidate", o => series.Model!.MetricOf(o).Format(o.CandidateValue))
        .Number("ratio", o => Units.Times(o.Ratio))
        .Number("interval", GateHeadline.IntervalText)
        .Number("pairs", o => Units.Count(o.Pairs))
        .Number("min detectable", DetectableText, Media.Page)
        .Verdict("verdict", WordOf, ToneOf);

    /// <summary>Charts the first deciding metrics, regressions first, with the gate's intervals and verdicts.</summary>
    private static Chart Ratios(GateResult gate, ComparisonModel model)
    {
        IEnumerable<RowResult> results =
            from outcome in gate.Deciding
            orderby outcome.Verdict != MetricVerdict.Worse, GateAssessment.IsSuspicious(outcome) descending
            select new RowResult(model.OnlyPair!.MetricOf(outcome), Cell: "", outcome)
            {
                Interval = outcome.DecidingInterval, Verdict = WordOf(outcome), IsWithin = IsWithin(outcome),
            };
        return RatioChart.Of(new(model.Pairs, [.. results.Take(MaxRatios)]), "compare-ratios", Conditions.Of(model));
    }

    private static bool IsWithin(MetricOutcome outcome) =>
        outcome is { RulesOutRegression: true, Verdict: not MetricVerdict.Better };

    private static string WordOf(MetricOutcome outcome) =>
        IsWithin(outcome) ? "within" : ComparisonText.Word(outcome.Verdict);

    private static Tone ToneOf(MetricOutcome outcome) =>
        IsWithin(outcome) ? Tone.Blue : ComparisonText.VerdictTone(outcome);

    private static Table CheckTable(GateSeries series) => Table.Of(series.Checks.Where(each => each.State is not null))
        .Text("check", each => MetricOptions.ListOf([each.Metric.Name]))
        .Number("baseline", each => each.Metric.Format(each.Baseline))
        .Number("candidate", each => each.Metric.Format(each.Candidate))
        .Number("limit", each => each.Metric.Format(each.Limit))
        .Number("pairs beyond", each => $"{each.Samples.Beyond} of {each.Values.Count}")
        .Verdict("verdict", each => each.Word, ToneOf);

    private static Tone ToneOf(CheckOutcome check) => check.Samples switch
    {
        { State: FailState.Failed } => Tone.Vermilion,
        { State: FailState.Kept, IsTooNoisy: false } => Tone.Blue,
        _ => Tone.Muted,
    };

    /// <summary>
    /// Returns a metric's test name. CI servers track tests by name, so node CPU keeps its released name.
    /// </summary>
    private static string CaseName(MetricOutcome outcome) => outcome.Metric.Key switch
    {
        Metrics.NodeCpu => "CPU per operation",
        Metrics.TotalCpu => "CPU per operation, nodes and client",
        _ => outcome.Metric.Label,
    };

    private static string DetectableText(MetricOutcome outcome) => outcome.Detectable switch
    {
        null => "",
        > MaxDetectable => $"over {Units.WholePercent(MaxDetectable)}",
        double share => Units.WholePercent(share),
    };

    private static IEnumerable<string> Facts(GateResult gate)
    {
        yield return $"store: {gate.Store}, {gate.Setting}";
        yield return $"baseline: {Build(gate.Baseline)}";
        yield return $"candidate: {Build(gate.Candidate)}";
        if (gate.Baseline.Kind != gate.Candidate.Kind)
        {
            yield return "FORCED although the two builds were compiled differently";
        }

        int equal = gate.Counted?.Costs.Count ?? 0;
        yield return gate.NotCounted is string why ? $"counters: not compared, {why}"
            : gate.Costs.Count == 0 ? $"counters: the same for all {equal} kinds of operations"
            : $"counters: {gate.Costs.Count(c => c.IsWorse)} rose by more than is allowed";
        if (gate.Series.Pairs > 0)
        {
            yield return $"runs: {2 * gate.Series.RoundCount} interleaved" + Again(gate.VoidRuns);
        }

        foreach (string sentence in gate.Series.Method.Concat(NoiseText.Cautions(gate.Series.Runs)))
        {
            yield return sentence;
        }

        if (gate.Series.Runs.Any(run => run.Instrument is not null))
        {
            yield return "per operation: " + string.Join(", ", NoiseText.Costs(gate.Series.Runs));
        }

        foreach (GateThreshold threshold in gate.Series.Limits)
        {
            yield return $"limit: {GateHeadline.Kept(threshold)}";
        }

        if (GateEvidence.Of(gate).Count > 0)
        {
            yield return "charts: the gate's index.html shows the regressions";
        }

        yield return $"time: {Units.Seconds(gate.Seconds)} of {Units.Seconds(gate.BudgetSeconds)}; changes "
            + $"below {Units.Percent(gate.Allowed)} are ignored";
    }

    private static string Again(int runs) => runs switch
    {
        0 => "",
        1 => "; 1 more did not count and was repeated",
        _ => $"; {runs} more did not count and were repeated",
    };

    private static string Build(GateBuild build) =>
        build.Name + (build.Kind.Length == 0 ? "" : $", {BuildWords.Of(build.Kind)}")
        + (build.Program.Length == 0 ? "" : $", {build.Version ?? "version not known"}");
}
