namespace Testbed.Reports;

/// <summary>One metric of both runs of a pair, and the seed that they share.</summary>
public readonly record struct PairedValue(double Baseline, double Candidate, ulong Seed);

/// <summary>
/// By how much the candidate's runs differ from the baseline's, and how sure that is. Noise is what runs of
/// one side under the same seed differ by, for they do the same work, and what the changes under different
/// seeds differ by.
/// </summary>
/// <param name="Error">Standard error of it; 0 where nothing varies.</param>
/// <param name="Weight">The noise's variance over that of the mean.</param>
/// <param name="Freedom">Degrees of freedom of the noise; 0: one pair says nothing of it.</param>
public readonly record struct PairedChange(double Mean, double Error, double Weight, int Freedom)
{
    /// <summary>
    /// The number of pairs did not depend on this change. Then Student's t holds, whose interval is about half as wide
    /// as one that allows for stopping at a welcome result.
    /// </summary>
    public bool IsJudgedOnce { get; init; }

    /// <summary>Without a change, it reaches x with a chance of 1/x at most.</summary>
    public double Evidence
    {
        get
        {
            double t = Mean == 0 ? 0 : Mean / Error;
            return UsesStudent ? 1 / StudentT.PValue(t, Freedom) : Testbed.Reports.Evidence.Of(t, Weight, Freedom);
        }
    }

    private bool UsesStudent => IsJudgedOnce && Freedom > 0;

    /// <summary>The change of at least one pair.</summary>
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
    /// How far the true change may lie from the mean: changes farther off are refuted with this evidence.
    /// Infinite where there are too few runs.
    /// </summary>
    public double Reach(double evidence)
    {
        double needed = UsesStudent
            ? StudentT.Critical(1 / evidence, Freedom)
            : Testbed.Reports.Evidence.Needed(evidence, Weight, Freedom);
        return double.IsFinite(needed) ? needed * Error : double.PositiveInfinity;
    }

    /// <summary>The same change over another number of pairs, which vary and share seeds alike.</summary>
    public PairedChange Over(int pairs)
    {
        // With a seed for each pair there is one degree of freedom less than there are pairs.
        int seeds = Freedom < 2 * Weight ? pairs : (pairs + 1) / 2;
        double weight = pairs / 2.0;
        return this with
        {
            Error = Error * Math.Sqrt(Weight / weight), Weight = weight, Freedom = (2 * pairs) - seeds - 1,
        };
    }

    private static double Square(double value) => value * value;
}
