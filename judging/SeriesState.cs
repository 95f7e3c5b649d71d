namespace Testbed.Judging;

/// <summary>A kind of round that a series can run, with its progress.</summary>
/// <param name="Weight">The relative share of time for this kind of round when several are equally urgent.</param>
public sealed record RoundShare(RoundKind Kind, int Weight)
{
    /// <summary>The number of rounds to run if the time budget allows. <c>SeriesJudge</c> may add more.</summary>
    public int Planned { get; init; }

    /// <summary>The number of rounds that run even if the budget is spent.</summary>
    public int Required { get; init; }

    public int Done { get; init; }

    /// <summary>The time that the finished rounds took, including their discarded attempts.</summary>
    public double Seconds { get; init; }
}

/// <summary>The baseline's or the candidate's run in a discarded round.</summary>
/// <param name="IsLate">True if the load generator fell behind its schedule.</param>
/// <param name="CpuMicros">The nodes' CPU time per operation, or null if it is unknown.</param>
public readonly record struct DiscardedRun(bool IsLate, double? CpuMicros);

public readonly record struct DiscardedPair(
    DiscardedRun Baseline, DiscardedRun Candidate, RoundKind Round = RoundKind.Main);

/// <summary>The paired samples that compare one candidate with the baseline.</summary>
/// <param name="Metrics">The metrics that are evaluated with confidence intervals, least noisy first.</param>
public sealed record PairedSamples(IReadOnlyList<PairedMetric> Metrics, IReadOnlyList<PairedCheck> Checks)
{
    public IReadOnlyList<DiscardedPair> Discarded { get; init; } = [];

    public IReadOnlyList<GateThreshold> Thresholds { get; init; } = [];

    /// <summary>True if the CPU time or memory of some processes could not be measured.</summary>
    public bool HasIncompleteResources { get; init; }
}

/// <summary>The input of <see cref="SeriesJudge"/>.</summary>
/// <param name="Candidates">The samples of each candidate. A gate has exactly one candidate.</param>
public sealed record SeriesState(
    ComparisonRules Rules, IReadOnlyList<RoundShare> Rounds, IReadOnlyList<PairedSamples> Candidates,
    double SecondsLeft)
{
    public int MainRounds => Main.Done;

    internal RoundShare Main => Rounds.Single(share => share.Kind == RoundKind.Main);
}
