namespace Testbed.Judging;

/// <summary>Decides which round a gate or comparison runs next, and when it is over.</summary>
public static class SeriesJudge
{
    /// <summary>The minimum number of main rounds for a pass: two ABBA sequences.</summary>
    public const int MinGateRounds = 4;

    /// <summary>Returns a comparison's next round, or none if it is over.</summary>
    public static Decision DecideComparison(SeriesState state) =>
        MostUrgent(state, share => ComparisonUrgency(state, share)) ?? new Decision(Next: null);

    /// <summary>Returns a gate's next round or verdict. All tests stay valid when repeated after every round.</summary>
    public static Decision DecideGate(SeriesState state)
    {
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

    private static bool IgnoresBudget(RoundShare share) => share.Done < Math.Max(share.Required, share.Unbudgeted);

    private static bool Fits(RoundShare share, double secondsLeft)
    {
        bool mayOverrun = share.Done == 0 || share.MayOverrun;
        return IgnoresBudget(share) || secondsLeft > (mayOverrun ? 0 : share.Seconds / share.Done);
    }

    private static Urgency ComparisonUrgency(SeriesState state, RoundShare share)
    {
        if (state.MainRounds == 0)
        {
            return share.IsMain ? Urgency.FirstRound : Urgency.None;
        }

        if (share.Done < share.Early)
        {
            return Urgency.Early;
        }

        bool hasOpenCheck = state.Candidates.SelectMany(samples => samples.Checks)
            .Any(check => check.Round == share.Kind && check.State == FailState.Open);
        if (hasOpenCheck || share.Done < Math.Max(share.Planned, share.Required))
        {
            return share.IsLong ? Urgency.LongRound : Urgency.Precision;
        }

        IEnumerable<MetricOutcome> outcomes = state.Candidates
            .SelectMany(samples => PairedComparison.Compare(samples.Metrics, state.Rules))
            .Where(outcome => outcome.Metric.Round == share.Kind);
        return outcomes.Any(NeedsPairs) ? Urgency.Precision : Urgency.None;
    }

    private static bool NeedsPairs(MetricOutcome outcome) =>
        (outcome.Metric.Precision is double precision && outcome.PairsLacking(precision) is not null)
        || outcome.Metric.FailOn.Any(rule => rule.Judge(outcome) == FailState.Open);
}
