namespace Testbed.Judging;

/// <summary>The statistical settings and fail rules of a comparison.</summary>
/// <param name="Level">The significance level (alpha): the probability of a false positive in any primary
/// metric.</param>
/// <param name="MinimumEffect">The smallest relevant relative change, such as 0.05 for 5 %.</param>
public sealed record ComparisonRules(double Level = 0.05, double MinimumEffect = 0.05)
{
    /// <summary>The number of pairs that make a metric worse if only the candidate has no answer in them.</summary>
    public int MinUnansweredPairs { get; init; } = PairedComparison.MinPairs;

    public IReadOnlyList<FailRule> FailOn { get; init; } = [];

    /// <summary>Sentences that describe how the rounds were run. Empty if the user chose the number of runs.</summary>
    public IReadOnlyList<string> Method { get; init; } = [];

    /// <summary>Warnings about problems during the rounds.</summary>
    public IReadOnlyList<string> Cautions { get; init; } = [];

    /// <summary>
    /// True if the rounds stopped because of time or precision, never because of the observed effect.
    /// </summary>
    public bool IsJudgedOnce { get; init; }

    public bool HasBudget => Method.Count > 0;
}
