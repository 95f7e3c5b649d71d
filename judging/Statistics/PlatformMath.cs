namespace Testbed.Judging;

/// <summary>
/// The platform's transcendental functions. Other cores avoid them because a seed must replay bit for bit on every
/// platform. Here the inputs are measurements, so the last bit does not matter, but zero and infinity must work.
/// </summary>
internal static class PlatformMath
{
#pragma warning disable RS0030
    public static double Log(double value) => Math.Log(value);

    public static double Exp(double value) => Math.Exp(value);

    public static double Sin(double value) => Math.Sin(value);

    public static double Cos(double value) => Math.Cos(value);

    public static double Tan(double value) => Math.Tan(value);

    public static double Pow(double value, double power) => Math.Pow(value, power);
#pragma warning restore RS0030
}
