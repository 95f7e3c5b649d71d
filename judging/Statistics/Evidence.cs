namespace Testbed.Judging;

/// <summary>
/// Computes e-values for an anytime-valid t-test. An e-value measures how much more likely the data is with a change
/// than without one. If there is no change, the probability that it ever reaches x is at most 1/x, however often it is
/// checked. A series of runs can therefore stop as soon as the e-value is large enough.
/// </summary>
/// <remarks>
/// The e-value is the likelihood ratio of the t statistic, with a normal prior on the standardized effect size
/// (Perez-Ortiz, Lardy, de Heide, Grunwald: E-statistics, group invariance and anytime-valid testing, arXiv
/// 2208.07610).
/// </remarks>
public static class Evidence
{
    /// <summary>
    /// The prior variance of the effect size, in units of single-run noise. Relevant changes are several times the
    /// noise. A poor choice needs more runs but does not affect validity.
    /// </summary>
    private const double PriorVariance = 30;

    /// <summary>Computes the e-value of a t statistic.</summary>
    /// <param name="t">The estimated change divided by its standard error.</param>
    /// <param name="weight">The effective sample size: the noise variance divided by the variance of the
    /// estimate.</param>
    /// <param name="freedom">The degrees of freedom of the noise estimate, or 0 if there is no estimate.</param>
    public static double Of(double t, double weight, int freedom)
    {
        if (freedom < 1 || double.IsNaN(t))
        {
            return 1;
        }

        double room = 1 + (PriorVariance * weight);
        double square = t * t / freedom;
        double perValue = double.IsInfinity(square) ? PlatformMath.Log(room)
            : PlatformMath.Log(1 + square) - PlatformMath.Log(1 + (square / room));
        return PlatformMath.Exp(((freedom + 1) / 2.0 * perValue) - (PlatformMath.Log(room) / 2));
    }

    /// <summary>
    /// Returns the t statistic needed to reach an e-value, or infinity if the sample is too small to reach it.
    /// </summary>
    public static double Needed(double evidence, double weight, int freedom)
    {
        if (freedom < 1)
        {
            return double.PositiveInfinity;
        }

        double room = 1 + (PriorVariance * weight);
        double each = PlatformMath.Pow(evidence * Math.Sqrt(room), 2.0 / (freedom + 1));
        return each >= room ? double.PositiveInfinity
            : Math.Sqrt(freedom * Math.Max(0, each - 1) / (1 - (each / room)));
    }
}
