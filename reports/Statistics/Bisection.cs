namespace Testbed.Reports;

internal static class Bisection
{
    private const int Steps = 32;

    /// <summary>The least value between two bounds from which on a condition holds.</summary>
    public static double Find(double low, double high, Func<double, bool> holds)
    {
        for (int step = 0; step < Steps; step++)
        {
            double middle = (low + high) / 2;
            if (holds(middle))
            {
                high = middle;
            }
            else
            {
                low = middle;
            }
        }

        return high;
    }
}
