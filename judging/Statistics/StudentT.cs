namespace Testbed.Judging;

/// <summary>Student's t distribution, for a whole number of degrees of freedom.</summary>
internal static class StudentT
{
    /// <summary>Returns the two-sided p-value (Abramowitz and Stegun, 26.7.3 and 26.7.4).</summary>
    public static double PValue(double t, int freedom) =>
        Beyond(Math.Atan(Math.Abs(t) / Math.Sqrt(freedom)), freedom);

    /// <summary>Returns the critical t value for a two-sided p-value.</summary>
    public static double Critical(double pValue, int freedom)
    {
        double angle = Bisection.Find(0, Math.PI / 2, each => Beyond(each, freedom) <= pValue);
        return PlatformMath.Tan(angle) * Math.Sqrt(freedom);
    }

    private static double Beyond(double angle, int freedom)
    {
        bool isOdd = freedom % 2 == 1;
        double cosine = PlatformMath.Cos(angle);
        double term = isOdd ? cosine : 1;
        double sum = 0;
        for (int power = freedom % 2; power <= freedom - 2; power += 2)
        {
            sum += term;
            term *= cosine * cosine * (power + 1) / (power + 2);
        }

        double within = PlatformMath.Sin(angle) * sum;
        return Math.Max(0, 1 - (isOdd ? 2 / Math.PI * (angle + within) : within));
    }
}
