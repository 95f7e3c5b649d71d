using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports;

internal static class CompareText
{
    /// <summary>Builds the headline: the two sides, the changes, and the rules that determine the exit code.</summary>
    public static string Headline(ComparisonModel model)
    {
        int spoiled = model.Runs.Count(r => r.Standing.Look != Look.Good);
        string[] unanswered = StageComparison.HasStages(model) ? [] : [.. model.FirstSight
            .Where(o => o is { HasNoAnswer: true, Verdict: MetricVerdict.Inconclusive }).Select(NameOf)];
        string clauses =
            (unanswered.Length == 0 ? ""
                : $"; too many operations failed for {string.Join(", ", unanswered)}")
            + Rules(model)
            + (spoiled == 0 ? "" : $"; {spoiled} of {model.Runs.Count()} runs had problems, see the cautions");
        string opening = FailoverSummary.Of(model) is { } failover ? failover.Sentences + " " : "";
        opening += string.Concat(StageComparison.Sentences(model).Select(sentence => sentence + " "));
        return opening + Finding(model)
            + (clauses.Length == 0 && model.Pairs >= PairedComparison.MinPairs ? "." : clauses);
    }

    /// <summary>Returns a metric's label without commas, for use in a comma-separated list.</summary>
    public static string NameOf(MetricOutcome outcome) =>
        outcome.Metric.Label.Replace(",", "", StringComparison.Ordinal);

    /// <summary>Returns a clause that describes how a metric changed.</summary>
    public static string Change(MetricOutcome outcome)
    {
        static string Runs(IReadOnlyList<double?> side) =>
            $"{side.Count(value => value is double.PositiveInfinity)} of {side.Count}";
        PairedMetric metric = outcome.Metric;
        return outcome.HasNoAnswer
            ? $"so many operations failed that {metric.Label} is \"{Units.NoAnswer}\" in {Runs(metric.Candidate)} "
                + $"runs of the candidate and {Runs(metric.Baseline)} of the baseline"
            : outcome.Ratio is null ? $"{metric.Label} rose in {outcome.Higher} of {outcome.Pairs} pairs"
            : $"{metric.Label} changed to {Units.Times(outcome.Ratio)}";
    }

    private static string Finding(ComparisonModel model)
    {
        string who = $"{model.CandidateLabel} against {model.BaselineLabel}, {model.PairCount}";
        if (model.Pairs < PairedComparison.MinPairs)
        {
            string facts = Facts(model);
            MetricVerdict stored = model.Find(Metrics.StoredTotal)?.Verdict ?? MetricVerdict.Inconclusive;
            return (model.HasKillRounds ? "The runs without kills are too few for a verdict" : $"{who}, no verdict")
                + (facts.Length == 0 ? "" : ": " + facts)
                + (stored == MetricVerdict.Inconclusive ? "" : $"; stored bytes (an exact count): {Word(stored)}"
                    + PlainAnswer.LargestOpen(model, stored));
        }

        return PlainAnswer.Of(model);
    }

    /// <summary>Lists the rules that failed, or else those that are undecided.</summary>
    private static string Rules(ComparisonModel model)
    {
        string? Those(string words, Func<FailFinding, bool> wanted) => model.Fails.Any(wanted)
            ? $"; {words}: {string.Join(", ", model.Fails.Where(wanted).Select(f => f.Rule))}" : null;
        return Those("FAILED", f => f.State == FailState.Failed)
            ?? Those("not decided", f => f.State == FailState.Open) ?? "";
    }

    /// <summary>Lists the key ratios: stored bytes, CPU and p99 latency.</summary>
    public static string Facts(ComparisonModel model)
    {
        (string Key, string Name)[] wanted =
        [
            (Metrics.StoredTotal, "stored bytes"), model.Find(Metrics.TotalCpu) is null
                ? (Metrics.NodeCpu, "node CPU per operation") : (Metrics.TotalCpu, "CPU per operation"),
        ];
        if (!StageComparison.HasStages(model))
        {
            wanted = [.. wanted, ("read_latency_p99_us", "read p99"), ("update_latency_p99_us", "update p99")];
        }

        return string.Join(", ",
            wanted.Select(w => (w.Name, model.Outcomes.FirstOrDefault(o => o.Metric.Key == w.Key)?.Ratio))
            .Where(w => w.Ratio is not null).Select(w => $"{Units.Times(w.Ratio)} {w.Name}"));
    }

    public static IEnumerable<string> Notes(ComparisonModel model) =>
    [
        $"ratio = {model.CandidateLabel} / {model.BaselineLabel}; below 1, the candidate is lower."
            + (model.Rules.HasBudget ? "" : " lower in 2/3: it is lower in 2 of 3 pairs."),
        model.IntervalNote, .. ColumnNotes(model), .. Cautions([model]),
    ];

    private static IEnumerable<string> ColumnNotes(ComparisonModel model)
    {
        if (model.PairsNeeded is int needed)
        {
            yield return $"some inconclusive metrics may have changed; {needed} pairs would decide them "
                + $"({model.HowToGet(needed)}).";
        }

        if (!model.IsSliced)
        {
            yield return model.NoiseNote;
        }

        if (model.Rules.HasBudget && model.Outcomes.Any(outcome => model.OperationsLacking(outcome) is not null))
        {
            yield return "ops needed: about this many more operations per side would bring the interval within "
                + $"{Units.WholePercent(Metrics.SteadyPrecision)} of the ratio, or within "
                + $"{Units.WholePercent(Metrics.TailPrecision)} for a p99; use a longer --budget.";
        }
    }

    /// <summary>Returns the method notes and warnings for the comparisons, without duplicates.</summary>
    public static IEnumerable<string> Cautions(IReadOnlyList<ComparisonModel> models) =>
        models.SelectMany(model => model.Rules.Method.Concat(model.Rules.Cautions))
            .Concat(models.SelectMany(Expectations.Of)).Concat(Unequal(models)).Distinct();

    /// <summary>Returns warnings about mismatched settings and incomplete resource metrics.</summary>
    public static IEnumerable<string> Unequal(IReadOnlyList<ComparisonModel> models) =>
        models.SelectMany(m => m.Comparability.Refusals).Select(why => $"FORCED although {why}.")
            .Concat(models.SelectMany(m => m.Comparability.Cautions).Select(why => $"caution: {why}"))
            .Concat(models.Select(m => m.IncompleteResources).OfType<string>().Select(why => $"caution: {why}"));

    /// <summary>Formats the interval of a ratio, without an end that is too far away to mean anything.</summary>
    public static string Range(Interval? interval) => interval switch
    {
        null => "",
        { Low: < 0.1, High: > 10 } => "too wide",
        { Low: < 0.01, High: double high } => $"up to {Units.Times(high)}",
        { Low: double low, High: > 100 } => $"at least {Units.Times(low)}",
        Interval both => $"{Units.Times(both.Low)} to {Units.Times(both.High)}",
    };

    public static string Word(MetricVerdict verdict) => verdict.ToString().ToLowerInvariant();
}
