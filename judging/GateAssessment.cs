namespace Testbed.Judging;

/// <summary>Evaluates a gate's samples for <see cref="SeriesJudge"/>, and for the report on its verdict.</summary>
public sealed class GateAssessment
{
    /// <summary>
    /// The e-value at which an apparent regression prevents the gate from passing. Weaker evidence only triggers more
    /// rounds.
    /// </summary>
    private const double SuspiciousEvidence = 10;

    /// <summary>
    /// The number of rounds of one kind after which a suspected regression loses its scheduling priority.
    /// </summary>
    private const int MaxUrgentRounds = 8;

    /// <summary>The number of rounds whose noise is a fair basis for predicting the width of an interval.</summary>
    private const int MinRoundsToGiveUp = 8;

    /// <summary>
    /// A discarded round is attributed to a build whose nodes used more than this multiple of the other build's CPU
    /// time.
    /// </summary>
    private const double OverloadRatio = 2;

    /// <summary>A metric forbids a pass if its mean is worse by this ratio plus its margin.</summary>
    private const double UnconfirmedRatio = 1.4;

    private const double UnconfirmedTailRatio = 2.9;

    /// <summary>
    /// Main rounds continue until each steady metric rules out this multiple of its margin, even if the margin itself
    /// is out of reach.
    /// </summary>
    private const double UsefulMargins = 2.5;

    /// <summary>
    /// A long round comes early only if there is time for this many main rounds. It takes as long as several, and must
    /// not displace those that a pass requires.
    /// </summary>
    private const int RoundsLeftForEarlyRound = 3 * SeriesJudge.MinGateRounds;

    private readonly SeriesState state;
    private readonly PairedSamples samples;
    private readonly IReadOnlyList<MetricOutcome> outcomes;
    private readonly ILookup<FailState?, PairedCheck> checks;

    internal GateAssessment(SeriesState state)
    {
        this.state = state;
        samples = state.Candidates.Single();
        outcomes = Compare(samples.Metrics, state.Rules);
        checks = samples.Checks.ToLookup(check => check.State);
    }

    internal bool HasRegression =>
        checks.Contains(FailState.Failed) || outcomes.Any(outcome => outcome.Verdict == MetricVerdict.Worse);

    /// <summary>True if the least noisy metric rules out a regression, which every pass requires.</summary>
    private bool IsPrecise => outcomes is [{ RulesOutRegression: true }, ..];

    private string SteadiestRound => outcomes is [var first, ..] ? first.Metric.Round : RoundShare.Main;

    /// <summary>Compares the metrics that determine a gate's verdict.</summary>
    public static IReadOnlyList<MetricOutcome> Compare(IReadOnlyList<PairedMetric> metrics, ComparisonRules rules) =>
        PairedComparison.Compare([.. metrics.Select(WithoutExcusedFailures)], rules);

    /// <summary>Counts the discarded rounds caused by the baseline and by the candidate.</summary>
    public static EventCount BlameDiscards(IEnumerable<DiscardedPair> discarded) => EventCount.From(
        [.. discarded.Select(p => (IsToBlame(p.Baseline, p.Candidate), IsToBlame(p.Candidate, p.Baseline)))]);

    /// <summary>Returns true if a regression is unproven but likely enough to prevent the gate from passing.</summary>
    public static bool IsSuspicious(MetricOutcome outcome)
    {
        if (outcome.HasNoAnswer)
        {
            return outcome.Verdict == MetricVerdict.Inconclusive;
        }

        // If a value is zero, there is no ratio to compare with the margin.
        if (outcome.Ratio is null)
        {
            return outcome.LooksWorse && outcome.Change.Evidence >= 1;
        }

        bool isGross = !outcome.Metric.IsTail && outcome.Worsening >= 2 + outcome.Margin;
        return isGross || (outcome.Worsening >= 1 + outcome.Margin && outcome.Change.Evidence >= SuspiciousEvidence);
    }

    internal Urgency UrgencyOf(RoundShare share)
    {
        if (share is { Done: 0, IsLong: false, IsOnDemand: false })
        {
            return Urgency.FirstRound;
        }

        MetricOutcome[] own = [.. outcomes.Where(outcome => outcome.Metric.Round == share.Kind)];
        PairedCheck[] open = [.. checks[FailState.Open].Where(check => check.Round == share.Kind)];

        // A check that all rounds measure is settled by whichever rounds come next.
        if (open.Any(check => !check.IsInAllRounds && !check.MayHideLeak) || own.Any(IsSuspicious))
        {
            return share.Done < MaxUrgentRounds ? Urgency.Suspicion : Urgency.Doubt;
        }

        if (open.Any(check => check.MayHideLeak))
        {
            // These rounds are long, and must not displace those that could prove a regression.
            return share.Done < LeakEstimate.MinPairs && !outcomes.Any(MayBeWorse) ? Urgency.LongRound : Urgency.Doubt;
        }

        if (share.IsOnDemand)
        {
            return UrgencyOfLeakRound(share);
        }

        if (share.IsLong)
        {
            return UrgencyOfLongRound(share);
        }

        if (share.Done < SeriesJudge.MinGateRounds)
        {
            return share.IsMain ? Urgency.FewMainRounds : Urgency.FewPairs;
        }

        bool needsPrecision = (!IsPrecise && share.Kind == SteadiestRound) || (share.IsMain && own.Any(IsTooWide));
        bool mayBeWorse = open.Length > 0 || own.Any(MayBeWorse) || own.Any(IsUnconfirmed);
        if (mayBeWorse || needsPrecision || DiscardsOf(share) == FailState.Open)
        {
            return Urgency.Doubt;
        }

        return own.Any(outcome => IsWorthNarrowing(outcome, share)) ? Urgency.Precision : Urgency.None;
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

    /// <summary>The round comes before further soak rounds, because it usually makes them unnecessary.</summary>
    private Urgency UrgencyOfLeakRound(RoundShare share)
    {
        // A round that made too few writes to count is not repeated.
        if (!samples.Checks.Any(check => check.NeedsLeakRound && check.Magnified.Count == share.Done))
        {
            return DiscardsOf(share) == FailState.Open ? Urgency.Doubt : Urgency.None;
        }

        if (share.Done > 0)
        {
            return Urgency.Suspicion;
        }

        return outcomes.Any(MayBeWorse) ? Urgency.Doubt : Urgency.LongRound;
    }

    private Urgency UrgencyOfLongRound(RoundShare share)
    {
        RoundShare main = state.Main;
        bool hasTime = main.Done > 0 && state.SecondsLeft > RoundsLeftForEarlyRound * main.Seconds / main.Done;
        if (share.Done < share.Early && hasTime)
        {
            return Urgency.FirstRound;
        }

        if (main.Done >= SeriesJudge.MinGateRounds && share.Done < Math.Max(1, share.Required))
        {
            return Urgency.LongRound;
        }

        return DiscardsOf(share) == FailState.Open ? Urgency.Doubt : Urgency.None;
    }

    private GateDoubt? FindDoubt()
    {
        if (samples.Thresholds.Any(threshold => !threshold.IsMet))
        {
            return GateDoubt.UnjudgedThreshold;
        }

        if (checks.Contains(FailState.Open) || outcomes.Any(IsSuspicious))
        {
            return state.Rounds.Sum(share => share.Done) < SeriesJudge.MinGateRounds
                ? GateDoubt.TooFewRounds : GateDoubt.Suspicion;
        }

        // A suspicion that came to nothing may have taken the time of other kinds of rounds.
        bool lacksKind = state.Rounds.Any(share => share is { Done: 0, IsOnDemand: false });
        if (state.MainRounds < SeriesJudge.MinGateRounds || lacksKind)
        {
            return GateDoubt.TooFewRounds;
        }

        // The budget may end before a kind of round has enough pairs to turn a large difference into evidence.
        if (outcomes.Any(IsUnconfirmed))
        {
            return GateDoubt.TooFewRounds;
        }

        if (state.Rounds.Any(share => DiscardsOf(share) != FailState.Kept))
        {
            return GateDoubt.LopsidedDiscards;
        }

        if (!IsPrecise)
        {
            return GateDoubt.Noise;
        }

        return samples.HasIncompleteResources ? GateDoubt.IncompleteResources : null;
    }

    /// <summary>
    /// Returns true if a steady metric does not rule out a regression yet, and may do so in the remaining time.
    /// </summary>
    private bool IsWorthNarrowing(MetricOutcome outcome, RoundShare share)
    {
        if (outcome is not { Metric.IsSteady: true, Ratio: not null, RulesOutRegression: false })
        {
            return false;
        }

        if (share.Done < MinRoundsToGiveUp)
        {
            return true;
        }

        double affordable = Math.Clamp(state.SecondsLeft * share.Done / share.Seconds, 0, short.MaxValue);
        PairedChange inTheEnd = outcome.Change.Over(outcome.Pairs + (int)affordable);
        return (outcome with { Change = inTheEnd }).RulesOutRegression
            || (outcome with { Change = inTheEnd with { Mean = 0 } }).RulesOutRegression;
    }

    /// <summary>Judges the discarded rounds of one kind, so that rounds of another kind cannot dilute them.</summary>
    private FailState DiscardsOf(RoundShare share)
    {
        EventCount blamed = BlameDiscards(samples.Discarded.Where(pair => pair.Round == share.Kind));

        // Only main rounds are numerous enough to show that a single discard was chance.
        bool isExcused = !share.IsMain && blamed.CandidateOnly == 1;
        return isExcused ? FailState.Kept : (blamed with { Pairs = blamed.Pairs + share.Done }).State;
    }

    /// <summary>
    /// Returns true if a metric looks too bad for a pass, whatever its e-value. A very bad pair adds variance and so
    /// lowers the e-value, but cannot make this false.
    /// </summary>
    private static bool IsUnconfirmed(MetricOutcome outcome)
    {
        if (outcome.Worsening is not double mean || mean < 1 + outcome.Margin)
        {
            return false;
        }

        double large = (outcome.Metric.IsTail ? UnconfirmedTailRatio : UnconfirmedRatio) + outcome.Margin;
        return mean >= large || CappedEvidence(outcome) >= SuspiciousEvidence;
    }

    /// <summary>
    /// Returns the highest e-value that the metric would have if its worst pairs were less bad, but its mean still
    /// beyond the margin. Making a pair worse can therefore never lower the result.
    /// </summary>
    private static double CappedEvidence(MetricOutcome outcome)
    {
        int sign = outcome.Metric.Direction == Direction.LowerIsBetter ? 1 : -1;
        double[] logs =
            [.. PairedComparison.Paired(outcome.Metric).Select(p => sign * PlatformMath.Log(p.Candidate / p.Baseline))];
        double margin = PlatformMath.Log(1 + outcome.Margin);
        double best = Bisection.Find(0, logs.Max(), cap => Capped(cap).Average() >= margin && !GainsAbove(cap));
        return PairedChange.Of([.. Capped(best).Select((log, i) => new PairedValue(0, log, (ulong)i))]).Evidence;

        IEnumerable<double> Capped(double cap) => logs.Select(log => Math.Min(log, cap));

        // This sum has the sign of the t statistic's derivative with respect to the cap.
        bool GainsAbove(double cap) => logs.Where(log => log < cap).Sum(log => log * (log - cap)) > 0;
    }

    private static bool IsTooWide(MetricOutcome outcome)
    {
        MetricOutcome widened = outcome with { Margin = UsefulMargins * outcome.Margin };
        return widened is { Metric.IsSteady: true, Ratio: not null, RulesOutRegression: false };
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
    /// Drops infinite percentiles unless the sign test suggests that the candidate has them more often, so that the
    /// remaining pairs can be compared. If none remains, the metric is not measured.
    /// </summary>
    private static PairedMetric WithoutExcusedFailures(PairedMetric metric)
    {
        EventCount unanswered = EventCount.Unanswered(metric);
        int affected = unanswered.CandidateOnly + unanswered.Baseline;
        if (affected == 0 || unanswered.State != FailState.Kept)
        {
            return metric;
        }

        return metric with { Baseline = Finite(metric.Baseline), Candidate = Finite(metric.Candidate) };

        static double?[] Finite(IEnumerable<double?> values) =>
            [.. values.Select(value => value is double.PositiveInfinity ? null : value)];
    }
}
