using System.Globalization;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>The opening of a comparison: in what each side is better, and by how much.</summary>
internal static class ComparisonAnswer
{
    /// <summary>The limit of the sentences on two sides' wins.</summary>
    public const int MaxWords = 50;

    /// <param name="first">The first candidate, or null if there is none to compare.</param>
    public static string Of(ComparisonModel model, Contrast? first)
    {
        string?[] sentences = [.. LoadText.Overloads(model), Result(model, first), LoadText.ShareOfPeak(model)];
        return string.Join(' ', sentences.OfType<string>());
    }

    private static string Result(ComparisonModel model, Contrast? first)
    {
        if (first is null)
        {
            RunAnalysis[] runs = [.. model.AllRuns.Select(run => run.Analysis)];
            return $"{ComparisonText.Title(model)}, {Units.Count(runs.Length, "run")}: {ComparisonText.Verdicts(runs)}";
        }

        if (model.OnlyPair is not { } pair)
        {
            return Of(first);
        }

        // A single pair has space for the values that its faults or stages were made to measure.
        FailoverSummary? failover = FailoverSummary.Of(pair);
        string?[] sentences =
            [failover?.Sentences, .. StageComparison.Sentences(pair), Of(first, failover?.Stall), Rules(pair)];
        return string.Join(' ', sentences.Where(sentence => sentence is { Length: > 0 }));
    }

    /// <param name="stated">An outcome that an earlier sentence states. It counts, but is not repeated.</param>
    public static string Of(Contrast contrast, MetricOutcome? stated = null)
    {
        Contrast others = contrast with { Results = [.. contrast.Results.Where(result => result.Outcome != stated)] };
        List<string> ofCandidate = Wins(others, MetricVerdict.Better);
        List<string> ofBaseline = Wins(others, MetricVerdict.Worse);
        int winsOfCandidate = ofCandidate.Count;
        int winsOfBaseline = ofBaseline.Count;
        bool hasCandidateWon = contrast.Results.Any(result => result.Outcome.Verdict == MetricVerdict.Better);
        bool hasBaselineWon = contrast.Results.Any(result => result.Outcome.Verdict == MetricVerdict.Worse);

        // The store with more wins loses its least important one, so that both keep their main strengths.
        while (Text().Split(' ').Length > MaxWords && Math.Max(ofCandidate.Count, ofBaseline.Count) > 1)
        {
            List<string> longer = ofCandidate.Count > ofBaseline.Count ? ofCandidate : ofBaseline;
            longer.RemoveAt(longer.Count - 1);
        }

        return Text();

        string Text()
        {
            string?[] sentences =
            [
                Sentence(contrast.Candidate, ofCandidate, winsOfCandidate),
                Sentence(contrast.Baseline, ofBaseline, winsOfBaseline),
                Doubt(contrast, hasCandidateWon, hasBaselineWon),
                LargestOpen(others, hasCandidateWon, hasBaselineWon),
                Unanswered(contrast),
            ];
            return string.Join(' ', sentences.OfType<string>());
        }
    }

    /// <param name="count">The number of wins before any were left out.</param>
    private static string? Sentence(string side, List<string> wins, int count) =>
        count == 0 ? null : $"{side} is better in {Units.List(wins.Count < count ? [.. wins, "more"] : wins)}.";

    /// <summary>Says why the answer lacks wins, so that their absence is not mistaken for a result.</summary>
    private static string? Doubt(Contrast contrast, bool hasCandidateWon, bool hasBaselineWon)
    {
        PairedRuns shortest = contrast.Pairs.MinBy(pair => pair.Pairs)!;
        if (shortest.Pairs < PairedComparison.MinPairs)
        {
            return $"There were too few runs for a verdict on most timings; use {ComparisonText.HowToGet(shortest, 4)}.";
        }

        if (hasCandidateWon && hasBaselineWon)
        {
            return null;
        }

        int open = contrast.Results.Count(result => result.Outcome.Verdict == MetricVerdict.Inconclusive);
        string but = open == 0 ? ""
            : $", but {open} of {Units.Count(contrast.Results.Count, "figure")} stayed inconclusive";
        if (hasCandidateWon || hasBaselineWon)
        {
            return $"No advantage of {(hasCandidateWon ? contrast.Baseline : contrast.Candidate)} was shown{but}.";
        }

        return open == 0 && contrast.Results.Count > 0
            ? $"{contrast.Candidate} is equivalent to {contrast.Baseline} in cost and latency."
            : $"No difference between {contrast.Candidate} and {contrast.Baseline} was shown{but}.";
    }

    /// <summary>Names the largest undecided difference in favour of a side without wins.</summary>
    private static string? LargestOpen(Contrast contrast, bool hasCandidateWon, bool hasBaselineWon)
    {
        RowResult? largest = contrast.Results
            .Where(result => result.Outcome is { Verdict: MetricVerdict.Inconclusive, Ratio: not null })
            .Where(result => FactorOf(result) > 1 + result.Outcome.Margin)
            .Where(result => result.Outcome.LooksWorse ? !hasBaselineWon : !hasCandidateWon)
            .MaxBy(FactorOf);
        string side = largest?.Outcome.LooksWorse == true ? contrast.Baseline : contrast.Candidate;
        return largest is null ? null
            : $"The largest undecided difference in favour of {side} is in {Describe([largest], contrast)}.";
    }

    private static string? Unanswered(Contrast contrast)
    {
        string[] names =
        [
            .. contrast.Results
                .Where(result => result.Outcome is { HasNoAnswer: true, Verdict: MetricVerdict.Inconclusive })
                .Where(result => !result.Metric.IsOfStages).Select(result => NameOf(result.Metric)).Distinct(),
        ];
        return names.Length == 0 ? null : $"Too many operations failed for {Units.List(names)}.";
    }

    /// <summary>Lists the rules that failed, or else those that are undecided.</summary>
    private static string? Rules(PairedRuns pair)
    {
        ILookup<FailState, FailRule> rules = pair.Fails.ToLookup(each => each.State, each => each.Rule);
        return rules.Contains(FailState.Failed) ? $"FAILED: {string.Join(", ", rules[FailState.Failed])}"
            : rules.Contains(FailState.Open) ? $"Not decided: {string.Join(", ", rules[FailState.Open])}" : null;
    }

    /// <summary>Describes the rows in which some cell has this verdict, the most important first.</summary>
    private static List<string> Wins(Contrast contrast, MetricVerdict verdict) =>
    [
        .. from result in contrast.Results
           where result.Outcome.Verdict == verdict
           orderby KeyRows.RankOf(result.Metric)
           group result by result.Metric.Key into row
           select Describe([.. row], contrast),
    ];

    /// <summary>Names a row with the factors of some results, and with their cells unless those are all.</summary>
    private static string Describe(RowResult[] results, Contrast contrast)
    {
        double[] factors = [.. results.Select(FactorOf).OfType<double>()];
        List<string> details = [];
        if (factors.Length > 0)
        {
            details.Add(string.Join('-', new[] { factors.Min(), factors.Max() }.Select(Factor).Distinct()) + "x");
        }

        int measured = contrast.Results.Count(result => result.Metric.Key == results[0].Metric.Key);
        if (results.Length < measured)
        {
            details.Add(results.Length == 1 ? "with " + results[0].Cell : $"in {results.Length} of {measured} cases");
        }

        string name = NameOf(results[0].Metric);
        return details.Count == 0 ? name : $"{name} ({string.Join(' ', details)})";
    }

    /// <summary>Returns a metric's name for a sentence. It has no commas, so that it can stand in a list.</summary>
    private static string NameOf(Metric metric) => metric switch
    {
        { IsStall: true, KillsLeader: bool isPrimary } => $"the stall when a {(isPrimary ? "primary" : "replica")} is killed",
        { IsStall: true } => "the stall at the faults",
        { State: { } state, Parent: { } whole } =>
            NameOf(whole) + (state == OutageState.Rebuilding ? " while rebuilding" : " with nodes down"),
        { Latency: { } latency, IsDegraded: false } when latency.Point == LatencyPoint.P50 =>
            $"median {latency.Operation} latency",
        _ when metric.Key == Metrics.StoredTotal || metric == SweepMetrics.StoredTotal.Metric => "stored bytes",
        _ => metric.Label.Replace(",", "", StringComparison.Ordinal),
    };

    private static double? FactorOf(RowResult result) =>
        result.Advantage is double advantage ? Math.Max(advantage, 1 / advantage) : null;

    private static string Factor(double factor) =>
        factor.ToString(factor < 1.995 ? "0.00" : factor < 9.95 ? "0.0" : "#,0", CultureInfo.InvariantCulture);
}
