namespace Testbed.Judging;

/// <summary>Evaluates a gate's samples for <see cref="SeriesJudge"/>, and for the report on its verdict.</summary>
public sealed class GateAssessment
{
    /// <summary>The e-value at which a worse mean forbids a pass. At 1, it only earns more rounds.</summary>
    private const double SuspiciousEvidence = 10;

    /// <summary>After this many rounds of one kind, a suspicion no longer keeps the other kinds waiting.</summary>
    private const int MaxUrgentRounds = 8;

    /// <summary>Nodes that use this multiple of the other side's CPU time are blamed for a discarded round.</summary>
    private const double OverloadRatio = 2;

    private readonly SeriesState state;
    private readonly PairedSamples samples;
    private readonly IReadOnlyList<MetricOutcome> outcomes;
    private readonly ILookup<FailState?, RoundKind> checks;
    private readonly FailState discards;

    internal GateAssessment(SeriesState state)
    {
        this.state = state;
        samples = state.Candidates.Single();
        outcomes = Compare(samples.Metrics, state.Rules);
        checks = samples.Checks.ToLookup(check => check.State, check => check.Round);

        // A closed loop has no schedule to fall behind, so its rounds say nothing in the candidate's favour.
        int kept = state.Rounds.Where(share => share.Kind is not (RoundKind.Saturation or RoundKind.Connections))
            .Sum(share => share.Done);
        EventCount blamed = BlameDiscards(samples.Discarded);
        discards = (blamed with { Pairs = blamed.Pairs + kept }).State;
    }

    internal bool HasRegression =>
        checks.Contains(FailState.Failed) || outcomes.Any(outcome => outcome.Verdict == MetricVerdict.Worse);

    /// <summary>True if the least noisy metric rules out a regression, which every pass requires.</summary>
    private bool IsPrecise => outcomes is [{ RulesOutRegression: true }, ..];

    /// <summary>Returns the outcomes by which a gate decides.</summary>
    public static IReadOnlyList<MetricOutcome> Compare(IReadOnlyList<PairedMetric> metrics, ComparisonRules rules) =>
        PairedComparison.Compare([.. metrics.Select(WithoutExcusedFailures)], rules);

    /// <summary>Counts the discarded rounds by the side that caused them.</summary>
    public static EventCount BlameDiscards(IEnumerable<DiscardedPair> discarded) => EventCount.From(
        [.. discarded.Select(p => (IsToBlame(p.Baseline, p.Candidate), IsToBlame(p.Candidate, p.Baseline)))]);

    /// <summary>Returns true if a metric is not proven worse, but looks too bad for a pass.</summary>
    public static bool IsSuspicious(MetricOutcome outcome)
    {
        if (outcome.HasNoAnswer)
        {
            return outcome.Verdict == MetricVerdict.Inconclusive;
        }

        // A value of zero leaves no ratio to hold against the margin.
        if (outcome.Ratio is null)
        {
            return outcome.LooksWorse && outcome.Change.Evidence >= 1;
        }

        bool isGross = !outcome.Metric.IsTail && outcome.Worsening >= 2 + outcome.Margin;
        return isGross || (outcome.Worsening >= 1 + outcome.Margin && outcome.Change.Evidence >= SuspiciousEvidence);
    }

    internal Urgency UrgencyOf(RoundShare share)
    {
        bool isMain = share.Kind == RoundKind.Main;
        bool isLong = share.Kind is RoundKind.Soak or RoundKind.LeaderKill;
        if (share.Done == 0 && !isLong)
        {
            return Urgency.FirstRound;
        }

        MetricOutcome[] own = [.. outcomes.Where(outcome => outcome.Metric.Round == share.Kind)];
        if (checks[FailState.Open].Contains(share.Kind) || own.Any(IsSuspicious))
        {
            return share.Done < MaxUrgentRounds ? Urgency.Suspicion : Urgency.Doubt;
        }

        if (isLong)
        {
            bool isDue = state.MainRounds >= SeriesJudge.MinGateRounds && share.Done < Math.Max(1, share.Required);
            return isDue ? Urgency.LongRound : Urgency.None;
        }

        if (share.Done < SeriesJudge.MinGateRounds)
        {
            return isMain ? Urgency.FewMainRounds : Urgency.FewPairs;
        }

        if (own.Any(MayBeWorse) || (isMain && (!IsPrecise || discards == FailState.Open)))
        {
            return Urgency.Doubt;
        }

        bool isWide = own.Any(each => each is { Metric.IsSteady: true, HasNoAnswer: false, RulesOutRegression: false });
        return isWide ? Urgency.Precision : Urgency.None;
    }

    /// <summary>Returns the verdict of a gate that has found no regression and runs no more rounds.</summary>
    internal Decision Conclude()
    {
        if (samples.Thresholds.Any(threshold => threshold.IsMissed))
        {
            return new Decision(Next: null, GateVerdict.Missed);
        }

        GateDoubt? doubt = FindDoubt();
        return new Decision(Next: null, doubt is null ? GateVerdict.Passed : GateVerdict.Undecided, doubt);
    }

    private GateDoubt? FindDoubt()
    {
        if (checks.Contains(FailState.Open) || outcomes.Any(IsSuspicious))
        {
            return state.Rounds.Sum(share => share.Done) < SeriesJudge.MinGateRounds
                ? GateDoubt.TooFewRounds : GateDoubt.Suspicion;
        }

        if (state.MainRounds < SeriesJudge.MinGateRounds)
        {
            return GateDoubt.TooFewRounds;
        }

        if (discards != FailState.Kept)
        {
            return GateDoubt.LopsidedDiscards;
        }

        if (!IsPrecise)
        {
            return GateDoubt.Noise;
        }

        return samples.HasIncompleteResources ? GateDoubt.IncompleteResources : null;
    }

    private static bool MayBeWorse(MetricOutcome outcome) =>
        outcome.Worsening >= 1 + outcome.Margin && (!outcome.Metric.IsTail || outcome.Change.Evidence >= 1);

    private static bool IsToBlame(DiscardedRun run, DiscardedRun other)
    {
        if (other.CpuMicros > OverloadRatio * run.CpuMicros)
        {
            return false;
        }

        return run.CpuMicros > OverloadRatio * other.CpuMicros || (run.IsLate && !other.IsLate);
    }

    /// <summary>
    /// Removes infinite percentiles if the sign test does not hold them against the candidate, so that the other pairs
    /// can decide. They stay if no pair would be left.
    /// </summary>
    private static PairedMetric WithoutExcusedFailures(PairedMetric metric)
    {
        EventCount unanswered = EventCount.Unanswered(metric);
        int affected = unanswered.CandidateOnly + unanswered.Baseline;
        if (affected == 0 || affected == unanswered.Pairs || unanswered.State != FailState.Kept)
        {
            return metric;
        }

        return metric with { Baseline = Finite(metric.Baseline), Candidate = Finite(metric.Candidate) };

        static double?[] Finite(IEnumerable<double?> values) =>
            [.. values.Select(value => value is double.PositiveInfinity ? null : value)];
    }
}
