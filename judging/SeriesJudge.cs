namespace Testbed.Judging;

/// <summary>Decides which round a gate or comparison runs next, and when it is over.</summary>
public static class SeriesJudge
{
    /// <summary>The minimum number of main rounds for a pass: two ABBA sequences.</summary>
    public const int MinGateRounds = 4;

    /// <summary>The number of kill rounds that a comparison runs before its second main round.</summary>
    public const int MinKillRounds = 4;

    /// <summary>
    /// The minimum number of main rounds in a comparison. Fewer can agree by chance and give a misleadingly narrow
    /// interval.
    /// </summary>
    private const int MinComparisonRounds = 6;

    /// <summary>Returns the next round or the verdict. All tests stay valid when repeated after every round.</summary>
    public static Decision Decide(SeriesState state)
    {
        if (!state.Rules.IsGate)
        {
            return MostUrgent(state, share => ComparisonUrgency(state, share)) ?? new Decision(Next: null);
        }

        GateAssessment gate = new(state);
        if (gate.HasRegression)
        {
            return new Decision(Next: null, GateVerdict.Regression);
        }

        return MostUrgent(state, gate.UrgencyOf) ?? gate.Conclude();
    }

    /// <summary>
    /// Picks the most urgent kind of round that fits in the time budget. Ties go to the kind that has used the least
    /// time relative to its weight. Suspected regressions are tested one at a time, because the first confirmed
    /// regression ends the gate.
    /// </summary>
    private static Decision? MostUrgent(SeriesState state, Func<RoundShare, Urgency> urgencyOf)
    {
        IEnumerable<Decision> wanted =
            from share in state.Rounds
            where Fits(share, state.SecondsLeft)
            let urgency = urgencyOf(share)
            where urgency != Urgency.None
            let progress = urgency == Urgency.Suspicion ? share.Done : 0
            orderby urgency descending, progress descending, share.Seconds / share.Weight
            select new Decision(share.Kind) { IsRequired = share.Done == 0 || IgnoresBudget(share) };
        return wanted.FirstOrDefault();
    }

    // The leader's kill may come after the budget, and two more pairs are needed to excuse one unlucky election.
    private static bool IgnoresBudget(RoundShare share) =>
        share.Done < share.Required || share is { Kind: RoundKind.LeaderKill, Done: < PairedComparison.MinPairs };

    private static bool Fits(RoundShare share, double secondsLeft)
    {
        bool mayOverrun = share.Done == 0 || share.Kind == RoundKind.Soak;
        return IgnoresBudget(share) || secondsLeft > (mayOverrun ? 0 : share.Seconds / share.Done);
    }

    private static Urgency ComparisonUrgency(SeriesState state, RoundShare share)
    {
        if (state.MainRounds == 0)
        {
            return share.Kind == RoundKind.Main ? Urgency.FirstRound : Urgency.None;
        }

        // An overview needs all its rows alike, so a short budget must not go to the kills alone.
        if (share is { Kind: RoundKind.Kill, Done: < MinKillRounds } && !state.Rules.IsOverview)
        {
            return Urgency.FewKillRounds;
        }

        bool hasOpenCheck = state.Candidates.SelectMany(samples => samples.Checks)
            .Any(check => check.Round == share.Kind && check.State == FailState.Open);
        if (hasOpenCheck || share.Done < Math.Max(share.Planned, share.Required))
        {
            return share.Kind == RoundKind.Soak ? Urgency.LongRound : Urgency.Precision;
        }

        IEnumerable<MetricOutcome> outcomes = state.Candidates
            .SelectMany(samples => PairedComparison.Compare(samples.Metrics, state.Rules))
            .Where(outcome => outcome.Metric.Round == share.Kind);
        bool hasFew = share is { Kind: RoundKind.Main, Done: < MinComparisonRounds };
        return hasFew || outcomes.Any(NeedsPairs) ? Urgency.Precision : Urgency.None;
    }

    private static bool NeedsPairs(MetricOutcome outcome) =>
        (outcome.Metric.Precision is double precision && outcome.PairsLacking(precision) is not null)
        || outcome.Metric.FailOn.Any(rule => rule.Judge(outcome) == FailState.Open);
}
