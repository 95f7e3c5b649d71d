namespace Testbed.Judging;

/// <summary>
/// A tail percentile of the baseline and the candidate, computed from histograms pooled over all rounds.
/// </summary>
/// <param name="Change">The change on a log scale, or null if too many operations got no answer to tell it.</param>
public sealed record PooledTail(double Baseline, double Candidate, PairedChange? Change);
