namespace Testbed.Reports;

/// <summary>What became of a rule.</summary>
internal sealed record FailFinding(FailRule Rule, FailState State, string Sentence)
{
    /// <summary>It is open, and further main rounds can decide it.</summary>
    public bool WantsPairs { get; private init; }

    /// <summary>It holds, but its interval leaves room for breaking it.</summary>
    public bool HoldsOnlyByMean { get; private init; }

    /// <summary>Null: its metric is no check of soak rounds.</summary>
    public SoakOutcome? Soak { get; private init; }

    /// <param name="outcome">Null: the runs do not have the rule's metric.</param>
    /// <param name="pairsNeeded">Pairs that would decide all metrics that look changed.</param>
    public static FailFinding Of(FailRule rule, MetricOutcome? outcome, int? pairsNeeded)
    {
        if (outcome is null)
        {
            return new FailFinding(rule, FailState.Open, $"{rule}: these runs have no such metric");
        }

        FailState state = rule.Judge(outcome);
        string change = CompareText.Change(outcome);
        if (outcome.Ratio is not null && outcome.RawChange != outcome.Change)
        {
            change += $" ({Units.Times(Math.Exp(outcome.RawChange.Mean))} including outliers)";
        }

        if (rule.HoldsOnlyByMean(outcome))
        {
            string sentence = $"{rule} holds only on average: {change}, but a change beyond the limit is not ruled out";
            return new FailFinding(rule, state, sentence) { HoldsOnlyByMean = true };
        }

        if (state == FailState.Open && !outcome.HasNoAnswer)
        {
            change += $", which may be chance; {(outcome.PairsNeeded is null ? "more" : pairsNeeded)} pairs are needed";
        }

        return Of(rule, state, change) with { WantsPairs = state == FailState.Open };
    }

    public static FailFinding Of(FailRule rule, SoakOutcome outcome)
    {
        string limit = outcome.Limit is null ? "" : $"; the effective limit is {outcome.Check.Format(outcome.Limit)}";
        FailState state = outcome is { State: { } judged, IsTooNoisy: false } ? judged : FailState.Open;
        return Of(rule, state, outcome.Sentence + limit) with
        {
            Soak = outcome,
            WantsPairs = state == FailState.Open && outcome is { State: not null, Check.Topic: SoakTopic.Start },
        };
    }

    private static FailFinding Of(FailRule rule, FailState state, string change) => new(rule, state, state switch
    {
        FailState.Failed => $"{rule} FAILED: {change}",
        FailState.Open => $"{rule} is not decided: {change}",
        _ => $"{rule} holds: {change}",
    });
}
