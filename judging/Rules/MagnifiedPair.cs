namespace Testbed.Judging;

/// <summary>The growth of memory in one run of a leak round.</summary>
/// <param name="Multiple">The run's writes, as a multiple of those in a soak round.</param>
public readonly record struct MagnifiedGrowth(double Grown, double Multiple)
{
    /// <summary>A run with a smaller <see cref="Multiple"/> says little more than a soak round does.</summary>
    public const int MinMultiple = 2;

    /// <summary>The growth for the writes of a soak round.</summary>
    public double PerSoak => Grown / Multiple;
}

/// <summary>
/// The two runs of a leak round. A leak grows with the writes, while most heaps level off. So dividing the growth by
/// the multiple of writes gives a leak the size that it has in a soak round, and shrinks the heap's own share.
/// </summary>
public readonly record struct MagnifiedPair(MagnifiedGrowth Baseline, MagnifiedGrowth Candidate)
{
    /// <summary>The candidate's growth beyond the baseline's, for the writes of a soak round.</summary>
    public double Excess => Candidate.PerSoak - Baseline.PerSoak;

    /// <summary>Returns the most that the candidate can leak in the writes of a soak round.</summary>
    /// <param name="reserve">The amount by which its heap may have shrunk meanwhile.</param>
    public double MostLeaked(double reserve) => (Candidate.Grown + reserve) / Candidate.Multiple;
}
