using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>
/// Finds the one or two values in a row that lie far from those around them. They would hide a change, because they
/// make any short stretch look like chance.
/// </summary>
internal static class LoneOutliers
{
    /// <summary>A running median with this many values on each side follows a level that lasts for three.</summary>
    private const int Reach = 2;

    /// <summary>An outlier differs from its surroundings by more than this many usual steps between values.</summary>
    private const double MaxSteps = 5;

    /// <summary>Returns the indexes of all other values.</summary>
    public static IEnumerable<int> Others(double[] values)
    {
        IEnumerable<int> all = Enumerable.Range(0, values.Length);
        if (values.Length <= 2 * Reach)
        {
            return all;
        }

        double limit = MaxSteps * Quantiles.Median([.. values.Zip(values[1..], Distance)]);
        return all.Where(index => Distance(values[index], Quantiles.Median(Around(values, index))) <= limit);
    }

    /// <summary>At either end, two values may be the beginning of a new level.</summary>
    private static double[] Around(double[] values, int index) => index switch
    {
        < Reach => values[..(Reach + 1)],
        _ when index >= values.Length - Reach => values[^(Reach + 1)..],
        _ => values[(index - Reach)..(index + Reach + 1)],
    };

    /// <summary>The distance is relative, because the noise of a timing grows with its level.</summary>
    private static double Distance(double one, double other) =>
        one == other ? 0 : Math.Abs(one - other) / Math.Max(Math.Min(Math.Abs(one), Math.Abs(other)), double.Epsilon);
}
