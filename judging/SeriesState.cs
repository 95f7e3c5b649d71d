namespace Testbed.Judging;

/// <summary>A kind of round that a series can run: its claim on the budget, and its progress.</summary>
/// <param name="Kind">The kind's name.</param>
/// <param name="Weight">The relative share of time for this kind of round when several are equally urgent.</param>
public sealed record RoundShare(string Kind, int Weight)
{
    /// <summary>The name of the kind that every series has, and that gives its main metrics.</summary>
    public const string Main = "main";

    /// <summary>The number of rounds to run if the time budget allows. <c>SeriesJudge</c> may add more.</summary>
    public int Planned { get; init; }

    /// <summary>The number of rounds that run even if the budget is spent.</summary>
    public int Required { get; init; }

    /// <summary>The number of rounds that may run after the budget, if they are wanted.</summary>
    public int Unbudgeted { get; init; }

    /// <summary>The number of rounds that come before the second main round.</summary>
    public int Early { get; init; }

    /// <summary>True if a round takes as long as several main rounds, so that few are made.</summary>
    public bool IsLong { get; init; }

    /// <summary>True if a round may begin although it will end after the budget.</summary>
    public bool MayOverrun { get; init; }

    /// <summary>True if a round is made only when a check asks for it.</summary>
    public bool IsOnDemand { get; init; }

    public bool IsMain => Kind == Main;

    public int Done { get; init; }

    /// <summary>The time that the finished rounds took, including their discarded attempts.</summary>
    public double Seconds { get; init; }
}

/// <summary>The baseline's or the candidate's run in a discarded round.</summary>
/// <param name="IsLate">True if the load generator fell behind its schedule.</param>
/// <param name="CpuMicros">The nodes' CPU time per operation, or null if it is unknown.</param>
public readonly record struct DiscardedRun(bool IsLate, double? CpuMicros);

public readonly record struct DiscardedPair(
    DiscardedRun Baseline, DiscardedRun Candidate, string Round = RoundShare.Main);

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

    internal RoundShare Main => Rounds.Single(share => share.IsMain);
}
