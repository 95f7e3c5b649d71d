namespace Testbed.Judging;

public enum GateVerdict
{
    /// <summary>No regression was found.</summary>
    Passed = 0,

    Regression = 1,

    /// <summary>Time ran out while the candidate still looked worse or the runs were too noisy.</summary>
    Undecided = 2,

    /// <summary>The store returned incorrect results, so its metrics are not used.</summary>
    Invalid = 3,

    /// <summary>The runs did not produce a usable measurement.</summary>
    Void = 4,

    /// <summary>The candidate misses a threshold, whether or not it is worse than the baseline.</summary>
    Missed = 5,
}

/// <summary>The reason why a gate is undecided.</summary>
public enum GateDoubt
{
    TooFewRounds,

    /// <summary>
    /// The candidate caused most of the discarded rounds, which biases the remaining rounds in its favour.
    /// </summary>
    LopsidedDiscards,

    /// <summary>A metric looks worse, but time ran out before that was proven.</summary>
    Suspicion,

    /// <summary>Even the least noisy metric is too noisy to rule out a regression.</summary>
    Noise,

    IncompleteResources,

    /// <summary>So many runs could not judge a threshold that it may have been missed.</summary>
    UnjudgedThreshold,
}

/// <summary>The decision to run another round or to end the series.</summary>
/// <param name="Next">The kind of the next round, or null if the series is over.</param>
/// <param name="Verdict">The verdict of a finished gate. Null for a comparison, which has one for each metric.</param>
public sealed record Decision(string? Next, GateVerdict? Verdict = null, GateDoubt? Doubt = null)
{
    /// <summary>
    /// True if the next round must be completed even after the budget. Any other round may then be abandoned, and is
    /// not asked for again.
    /// </summary>
    public bool IsRequired { get; init; }
}
