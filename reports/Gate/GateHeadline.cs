using Testbed.Judging;
using Testbed.Reports.Comparisons;

namespace Testbed.Reports.Gate;

/// <summary>States a gate's verdict in one sentence.</summary>
internal static class GateHeadline
{
    private const int MaxFindings = 3;

    public static string Sentence(GateResult gate) =>
        gate.Verdict == GateVerdict.Passed ? Reason(gate) : $"{Word(gate)}: {Reason(gate)}";

    /// <summary>Returns the sentence with its cause, for formats that have no second line.</summary>
    public static string WithCause(GateResult gate) =>
        gate.Cause is null ? Sentence(gate) : $"{Sentence(gate)}: {gate.Cause}";

    public static string Word(GateResult gate) =>
        gate.Verdict == GateVerdict.Missed ? "LIMIT MISSED" : gate.Verdict.ToString().ToUpperInvariant();

    public static string Reason(GateResult gate) => gate.Verdict switch
    {
        GateVerdict.Passed when gate.Reason is string why => $"no regression: {why}",
        GateVerdict.Passed => $"no regression found in {Units.Count(gate.Series.RoundCount, "round")}",
        GateVerdict.Regression when gate.Costs.FirstOrDefault(c => c.IsWorse) is { } worst =>
            worst.Sentence + More(gate.Costs.Count(c => c.IsWorse) - 1, "counter"),
        GateVerdict.Regression => List(gate, o => o.Verdict == MetricVerdict.Worse, FailState.Failed),
        GateVerdict.Missed => string.Join("; ", gate.Series.Limits.Where(l => l.IsMissed).Select(Kept)),
        GateVerdict.Undecided => gate.Reason ?? Doubt(gate),
        _ => gate.Reason ?? "",
    };

    public static string Changed(MetricOutcome outcome)
    {
        if (outcome.Ratio is null)
        {
            return RuleOutcome.Change(outcome);
        }

        string change = $"{outcome.Metric.Label} {Units.Times(outcome.Ratio)}";
        return outcome.DecidingInterval is null ? change : $"{change} ({IntervalText(outcome)})";
    }

    public static string IntervalText(MetricOutcome outcome) => ComparisonText.Range(outcome.DecidingInterval);

    public static string Kept(GateThreshold threshold)
    {
        int runs = threshold.Runs + threshold.Unjudged;
        string unjudged = threshold.Unjudged == 0 ? "" : $", and not judged in {threshold.Unjudged}";
        return $"{threshold.Limit}, met by {threshold.Runs - threshold.Missed} of {runs} runs of the candidate{unjudged}";
    }

    private static string Doubt(GateResult gate) => gate.Doubt switch
    {
        GateDoubt.TooFewRounds when gate.Series.Pairs >= SeriesJudge.MinGateRounds =>
            "time ran out before every kind of round had enough pairs for a verdict; increase --budget",
        GateDoubt.TooFewRounds => $"time ran out after {Units.Count(gate.Series.Pairs, "pair")} of runs, and a verdict "
            + $"needs {SeriesJudge.MinGateRounds}; increase --budget",
        GateDoubt.UnjudgedThreshold => string.Join("; ", gate.Series.Limits.Where(l => !l.IsMet).Select(Kept)),
        GateDoubt.LopsidedDiscards => Discards(GateAssessment.BlameDiscards(gate.Series.Samples.Discarded)),
        GateDoubt.IncompleteResources => "no regression was seen, but " + gate.Series.Model!.IncompleteResources,
        GateDoubt.Suspicion => List(gate, GateAssessment.IsSuspicious, FailState.Open)
            + "; increase --budget to confirm, or --allow more",
        _ when gate.Deciding is [var steadiest, ..] => $"a {Units.Percent(steadiest.Margin)} regression is not ruled out "
            + $"for {Changed(steadiest)}; increase --budget or --allow runs",
        _ => "no deciding metric was measured",
    };

    private static string Discards(EventCount blamed) =>
        $"the candidate overloaded the machine in {Units.Count(blamed.CandidateOnly, "discarded round")}, and the "
        + $"baseline in {blamed.Baseline}; raise --max-lag to count such rounds";

    private static string List(GateResult gate, Func<MetricOutcome, bool> isListed, FailState state)
    {
        string[] all =
        [
            .. gate.Series.Checks.Where(check => check.State == state).Select(check => check.Sentence),
            .. gate.Deciding.Where(isListed).Select(Changed),
        ];
        return string.Join("; ", all.Take(MaxFindings)) + More(all.Length - MaxFindings, "metric");
    }

    private static string More(int others, string thing) => others switch
    {
        <= 0 => "",
        1 => $", and one more {thing}",
        _ => $", and {others} more {thing}s",
    };
}
