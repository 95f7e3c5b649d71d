namespace Testbed.Judging;

public static class Bisection
{
    private const int Steps = 32;

    /// <summary>Finds the smallest value between the bounds for which a monotonic condition is true.</summary>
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
