using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>The outcome of a <c>--fail-on</c> rule.</summary>
internal sealed record RuleOutcome(FailRule Rule, FailState State, string Sentence)
{
    /// <summary>The samples of the check, or null if the rule does not refer to one.</summary>
    public PairedCheck? Check { get; private init; }

    /// <param name="outcome">The outcome of the rule's metric, or null if the runs lack that metric.</param>
    /// <param name="pairsNeeded">The number of pairs needed to decide all metrics that appear to have changed.</param>
    public static RuleOutcome Of(FailRule rule, MetricOutcome? outcome, int? pairsNeeded)
    {
        if (outcome is null)
        {
            return new RuleOutcome(rule, FailState.Open, $"{rule}: these runs have no such metric");
        }

        FailState state = rule.Judge(outcome);
        string change = Change(outcome);
        if (rule.HoldsOnlyByMean(outcome))
        {
            change += ", but a change beyond the limit is not ruled out; more pairs are needed";
        }
        else if (state == FailState.Open && !outcome.HasNoAnswer)
        {
            change += $", which may be chance; {(outcome.PairsNeeded is null ? "more" : pairsNeeded)} pairs are needed";
        }

        return Of(rule, state, change);
    }

    public static RuleOutcome Of(FailRule rule, CheckOutcome outcome)
    {
        string limit = outcome.Limit is null ? "" : $"; the effective limit is {outcome.Metric.Format(outcome.Limit)}";
        FailState state = outcome.Samples is { State: { } judged, IsTooNoisy: false } ? judged : FailState.Open;
        return Of(rule, state, outcome.Sentence + limit) with { Check = outcome.Samples };
    }

    /// <summary>Returns a clause that describes how a metric changed.</summary>
    public static string Change(MetricOutcome outcome)
    {
        PairedMetric metric = outcome.Metric;
        if (outcome.HasNoAnswer)
        {
            return $"so many operations failed that {metric.Label} is \"{Units.NoAnswer}\" in {Runs(metric.Candidate)} "
                + $"runs of the candidate and {Runs(metric.Baseline)} of the baseline";
        }

        return outcome.Ratio is null ? $"{metric.Label} rose in {outcome.Higher} of {outcome.Pairs} pairs"
            : $"{metric.Label} changed to {Units.Times(outcome.Ratio)}";

        static string Runs(IReadOnlyList<double?> side) =>
            $"{side.Count(value => value is double.PositiveInfinity)} of {side.Count}";
    }

    private static RuleOutcome Of(FailRule rule, FailState state, string change) => new(rule, state, state switch
    {
        FailState.Failed => $"{rule} FAILED: {change}",
        FailState.Open => $"{rule} is not decided: {change}",
        _ => $"{rule} holds: {change}",
    });
}
