namespace Testbed.Judging;

/// <summary>A metric's values in the two runs of a pair, and their shared seed.</summary>
public readonly record struct PairedValue(double Baseline, double Candidate, ulong Seed);

/// <summary>
/// The mean difference between candidate and baseline, with its uncertainty. The noise estimate pools two sources:
/// variation between runs with the same side and seed, which do the same work, and variation of the difference across
/// seeds.
/// </summary>
/// <param name="Error">The standard error of the mean, or 0 if there is no variation.</param>
/// <param name="Weight">The effective sample size: the noise variance divided by the variance of the mean.</param>
/// <param name="Freedom">The degrees of freedom of the noise estimate, which is 0 for a single pair.</param>
public readonly record struct PairedChange(double Mean, double Error, double Weight, int Freedom)
{
    /// <summary>
    /// True if the number of pairs did not depend on the observed change. Student's t then applies, and its interval is
    /// about half as wide as one that allows optional stopping.
    /// </summary>
    public bool IsJudgedOnce { get; init; }

    /// <summary>
    /// The evidence for a change: an e-value, or 1/p for Student's t. If there is no change, it reaches x with
    /// probability at most 1/x.
    /// </summary>
    public double Evidence
    {
        get
        {
            double t = Mean == 0 ? 0 : Mean / Error;
            return UsesStudent ? 1 / StudentT.PValue(t, Freedom) : Judging.Evidence.Of(t, Weight, Freedom);
        }
    }

    private bool UsesStudent => IsJudgedOnce && Freedom > 0;

    /// <summary>Estimates the change from one or more pairs.</summary>
    public static PairedChange Of(IReadOnlyList<PairedValue> pairs)
    {
        double mean = pairs.Average(p => p.Candidate - p.Baseline);
        PairedValue[][] seeds = [.. pairs.GroupBy(p => p.Seed).Select(g => g.ToArray())];
        double squares = seeds.Sum(same =>
        {
            double baseline = same.Average(p => p.Baseline);
            double candidate = same.Average(p => p.Candidate);
            double within = same.Sum(p => Square(p.Baseline - baseline) + Square(p.Candidate - candidate));
            return within + (same.Length / 2.0 * Square(candidate - baseline - mean));
        });
        int freedom = (2 * pairs.Count) - seeds.Length - 1;
        double weight = pairs.Count / 2.0;
        double error = freedom < 1 ? double.PositiveInfinity : Math.Sqrt(squares / freedom / weight);
        return new PairedChange(mean, error, weight, freedom);
    }

    /// <summary>
    /// Returns the half-width of the confidence interval at level 1 - 1/evidence, or infinity if there are too few
    /// runs.
    /// </summary>
    public double Reach(double evidence)
    {
        double needed = UsesStudent
            ? StudentT.Critical(1 / evidence, Freedom)
            : Judging.Evidence.Needed(evidence, Weight, Freedom);
        return double.IsFinite(needed) ? needed * Error : double.PositiveInfinity;
    }

    /// <summary>
    /// Projects the estimate to a different number of pairs, assuming the same variance and seed reuse.
    /// </summary>
    public PairedChange Over(int pairs)
    {
        // If every pair has its own seed, there are pairs - 1 degrees of freedom.
        int seeds = Freedom < 2 * Weight ? pairs : (pairs + 1) / 2;
        double weight = pairs / 2.0;
        return this with
        {
            Error = Error * Math.Sqrt(Weight / weight), Weight = weight, Freedom = (2 * pairs) - seeds - 1,
        };
    }

    private static double Square(double value) => value * value;
}
