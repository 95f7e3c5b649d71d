namespace Testbed.Judging;

/// <summary>
/// A tail percentile of the baseline and the candidate, computed from histograms pooled over all rounds.
/// </summary>
/// <param name="Change">
/// The change on a log scale. If runs of the slower side have an infinite percentile, it is only a bound, which can
/// prove that side worse but gives no ratio. Null if runs of the faster side have one.
/// </param>
public sealed record PooledTail(double Baseline, double Candidate, PairedChange? Change);
