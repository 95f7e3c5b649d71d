namespace Testbed.Judging;

/// <summary>
/// The samples of a check. A check counts the pairs of runs in which the candidate is worse, instead of computing a
/// confidence interval.
/// </summary>
/// <param name="Round">The kind of round that produces the samples.</param>
/// <param name="Rule">The rule for a numeric metric. Null for a yes-or-no event, whose value is 1 if it
/// occurred.</param>
public sealed record PairedCheck(string Name, string Round, RepeatRule? Rule, IReadOnlyList<FlooredPair> Pairs)
{
    /// <summary>True if some pair has a value for the baseline but none for the candidate.</summary>
    public bool LacksCandidate { get; init; }

    /// <summary>True if rounds of every kind add a pair, and not only those of <see cref="Round"/>.</summary>
    public bool IsInAllRounds { get; init; }

    /// <summary>The results of the leak rounds that count.</summary>
    public IReadOnlyList<MagnifiedPair> Magnified { get; init; } = [];

    /// <summary>The verdict, or null if the metric was not measured.</summary>
    public FailState? State
    {
        get
        {
            if (Pairs.Count == 0)
            {
                return LacksCandidate ? FailState.Open : null;
            }

            return Rule?.Judge(Pairs, Magnified) ?? Events.State;
        }
    }

    /// <summary>The number of pairs in which the candidate is worse than allowed.</summary>
    public int Beyond => Rule?.CountBeyond(Pairs) ?? Events.CandidateOnly;

    /// <summary>True if the baseline has bad runs too, so that a regression is neither shown nor ruled out.</summary>
    public bool IsTooNoisy => State == FailState.Kept && (Rule?.IsTooNoisy(Pairs) ?? Events.Baseline > 0);

    /// <summary>The bounds of a leak, or null if the check is of another kind or was not measured.</summary>
    public LeakEstimate? Leak =>
        Rule is { BoundsLeak: true } && Pairs.Count > 0 ? LeakEstimate.From(Pairs, Rule.Margin, Magnified) : null;

    /// <summary>True if the candidate does not look worse, but the pairs cannot rule out a large leak yet.</summary>
    public bool MayHideLeak => Leak is { IsSmall: false } && Rule!.JudgeByCount(Pairs) == FailState.Kept;

    /// <summary>True if a leak round is due. If the soak rounds look worse, more of those settle it sooner.</summary>
    public bool NeedsLeakRound => Leak is { NeedsLeakRound: true } && Rule!.JudgeByCount(Pairs) == FailState.Kept;

    private EventCount Events => EventCount.From([.. Pairs.Select(pair => (pair.Baseline > 0, pair.Candidate > 0))]);
}
