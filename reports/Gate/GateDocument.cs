using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The report of a gate.</summary>
internal static class GateDocument
{
    /// <summary>GitHub allows 1 MiB in a job summary, but only 65,536 characters in a comment.</summary>
    private const int MaxMarkdown = 60_000;

    private const int MaxCosts = 40;

    /// <summary>
    /// The cap on the displayed minimum detectable change, as a fraction. Larger values mean that the metric was
    /// effectively not measured.
    /// </summary>
    private const double MaxDetectable = 9;

    public static string Sentence(GateFindings gate) => gate.Verdict switch
    {
        GateVerdict.Passed when gate.Reason is string why => $"no regression: {why}",
        GateVerdict.Passed => "no regression" + RuledOut(gate) + SoakText.RuledOut(gate.Series),
        GateVerdict.Regression when gate.Costs.FirstOrDefault(c => c.IsWorse) is { } worst =>
            $"REGRESSION: {worst.Sentence}" + More(gate.Costs.Count(c => c.IsWorse) - 1),
        GateVerdict.Regression => "REGRESSION: " + string.Join(", ", gate.Deciding
            .Where(o => o.Verdict == MetricVerdict.Worse).Select(Changed).Concat(Checks(gate, FailState.Failed))),
        GateVerdict.Missed => "LIMIT MISSED: " + string.Join("; ", gate.Series.Limits
            .Where(l => l.IsMissed).Select(Kept)),
        GateVerdict.Undecided => "UNDECIDED: " + (gate.Reason ?? Doubts(gate)),
        _ => $"{gate.Verdict.ToString().ToUpperInvariant()}: {gate.Reason}",
    };

    public static Document Of(GateFindings gate) => new("Performance gate", Sentence(gate))
    {
        Remarks = [.. SoakText.Disagreement(gate.Series), .. NoiseText.Cautions(gate.Series.Runs)],
        Blocks =
        [
            new Paragraphs([.. Facts(gate)], ParagraphStyle.Bullets),
            Table.Of(gate.Costs.Take(MaxCosts)).Text("operation", c => c.Title)
                .Text("counter", c => c.Counter)
                .Number("baseline", c => Units.Three(c.Baseline))
                    .Number("candidate", c => Units.Three(c.Candidate))
                .Text("verdict", c => c.IsWorse ? "worse" : c.Candidate < c.Baseline ? "better" : "allowed"),
            gate.Series.Model is not { } model ? new Paragraphs([])
                : ComparisonDocument.Ratios(model, gate.Deciding)
                .Number("min detectable", DetectableText)
                .Text("verdict", o => CompareText.Word(o.Verdict)),
            SoakText.TableOf(gate.Series),
            HowToSee(gate),
        ],
    };

    /// <summary>Builds the HTML report: the gate's verdict and regression charts, followed by the comparison.</summary>
    public static Document Page(GateFindings gate, Document comparison)
    {
        IReadOnlyList<GateLead> leads = GateLead.Of(gate);
        Block[] chart = leads.Count == 0 ? [] : [new ChartBlock(GateLead.ChartOf(leads, gate.Series.Model!))];
        Look look = gate.Verdict switch
        {
            GateVerdict.Passed => Look.Good,
            GateVerdict.Undecided or GateVerdict.Void => Look.Open,
            _ => Look.Bad,
        };
        return Of(gate) with
        {
            Subtitle = $"{gate.Store}: {gate.Candidate.Name} against {gate.Baseline.Name} · {comparison.Subtitle}",
            Word = "GATE", Look = look,
            Blocks = [.. chart, HowToSee(gate), SoakText.TableOf(gate.Series), .. comparison.Blocks],
        };
    }

    /// <summary>Returns the <c>run</c> command that reproduces a regression, or null if there is none.</summary>
    public static string? Command(GateFindings gate) =>
        GateLead.Of(gate) is [var first, ..] ? first.Command(gate.Candidate) : null;

    /// <summary>
    /// Renders the report for a pull request. The title is included because a comment has no other context.
    /// </summary>
    public static string Markdown(GateFindings gate)
    {
        Document document = Of(gate);
        string text = MarkdownWriter.Write(document with { Answer = $"{document.Title}: {document.Answer}" });
        return text.Length <= MaxMarkdown ? text : text[..MaxMarkdown] + "...\n";
    }

    /// <summary>
    /// Returns a test case for each counted operation, primary metric, soak check and threshold, and one for the
    /// verdict.
    /// </summary>
    public static IReadOnlyList<JUnitCase> Cases(GateFindings gate)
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
            "runs", CaseName(o), 0, o.Verdict == MetricVerdict.Worse ? Changed(o) : null,
            gate.Verdict == GateVerdict.Undecided && o.LooksWorse ? "not decided: " + Changed(o) : null)));
        cases.AddRange(gate.Series.Checks.Select(o => new JUnitCase(
            "checks", o.Check.Name, 0, o.State == FailState.Failed ? o.Sentence : null,
            o.State is null or FailState.Open || o.IsTooNoisy ? "not decided: " + o.Sentence : null)));
        cases.AddRange(gate.Series.Limits.Select(l => new JUnitCase(
            "limits", l.Limit, 0, l.IsMissed ? Kept(l) : null, null)));
        cases.Add(new JUnitCase("gate", "verdict", gate.Seconds,
            gate.Verdict == GateVerdict.Passed ? null : Sentence(gate), null));
        return cases;
    }

    private static LabelledList HowToSee(GateFindings gate) => Command(gate) is not { } command ? new() : new(
        new Labelled("next", "This command runs only the candidate; repeat it with the baseline as --node-program."),
        new Labelled("command", command) { IsCommand = true });

    private static IEnumerable<string> Checks(GateFindings gate, FailState state) =>
        gate.Series.Checks.Where(check => check.State == state).Select(check => check.Sentence);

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

    /// <summary>
    /// Describes the regressions that a pass ruled out, and the low-noise metrics that needed more time.
    /// </summary>
    private static string RuledOut(GateFindings gate)
    {
        string margin = Units.Percent(gate.Allowed);
        ILookup<bool, MetricOutcome> isRuledOut = gate.Deciding.Where(o => o.Metric.IsSteady)
            .ToLookup(o => SeriesRule.RulesOut(o, gate.Allowed));
        if (!isRuledOut[false].Any())
        {
            string cpu = isRuledOut[true].Any(o => o.Metric.Key == Metrics.NodeCpu) ? "CPU time, " : "";
            return $" of more than {margin} in {cpu}goodput or median latency in {Units.Count(gate.Series.Pairs, "round")}";
        }

        return $" of more than {margin} in {PlainAnswer.List([.. isRuledOut[true].Select(CompareText.NameOf)])}; the "
            + $"time was too short to rule one out in {PlainAnswer.List([.. isRuledOut[false].Select(Changed)])}";
    }

    private static string Doubts(GateFindings gate)
    {
        if (gate.Deciding.FirstOrDefault(o => o.HasNoAnswer) is { } unanswered)
        {
            return Changed(unanswered);
        }

        if (Checks(gate, FailState.Open).Any())
        {
            return string.Join(", ", Checks(gate, FailState.Open)) + "; use a longer --budget to repeat the measurement";
        }

        string[] doubts =
        [
            .. gate.Deciding
                .Where(o => o is { LooksWorse: true, Change.Evidence: > 1, Ratio: double r }
                    && Math.Abs(r - 1) >= gate.Allowed)
                .Select(Changed),
        ];
        return (doubts.Length == 0 ? $"a {Units.Percent(gate.Allowed)} regression is not ruled out for "
                + string.Concat(gate.Deciding.Take(1).Select(Changed))
            : string.Join(", ", doubts) + $" may be chance, since {gate.Deciding.Count} metrics are tested")
            + "; try a longer --budget";
    }

    private static string Changed(MetricOutcome outcome) => outcome.HasNoAnswer ? CompareText.Change(outcome)
        : $"{CompareText.NameOf(outcome)} {Units.Times(outcome.Ratio)}"
        + (outcome.RatioInterval is Interval i ? $" ({Units.Times(i.Low)} to {Units.Times(i.High)})" : "");

    private static string More(int others) => others switch
    {
        <= 0 => "",
        1 => ", and one more counter",
        _ => $", and {others} more counters",
    };

    private static IEnumerable<string> Facts(GateFindings gate)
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
            yield return $"runs: {gate.Series.RunCount} interleaved" + Again(gate.VoidRuns);
        }

        foreach (string sentence in gate.Series.Method)
        {
            yield return sentence;
        }

        if (gate.Series.Runs.Any(run => run.Instrument is not null))
        {
            yield return "per operation: " + string.Join(", ", NoiseText.Costs(gate.Series.Runs));
        }

        if (gate.Verdict == GateVerdict.Passed
            && gate.Deciding.Any(o => o.Verdict == MetricVerdict.Inconclusive))
        {
            yield return "inconclusive: not shown to be worse, but only changes outside the interval are ruled out";
        }

        foreach (GateThreshold threshold in gate.Series.Limits)
        {
            yield return $"limit: {Kept(threshold)}";
        }

        if (GateLead.Of(gate).Count > 0)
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

    private static string Kept(GateThreshold threshold) =>
        $"{threshold.Limit}, met by {threshold.Runs - threshold.Missed} of {threshold.Runs} runs of the candidate";

    private static string Build(GateBuild build) =>
        build.Name + (build.Kind.Length == 0 ? "" : $", {BuildWords.Of(build.Kind)}")
        + (build.Program.Length == 0 ? "" : $", {build.Version ?? "version not known"}");
}
