namespace Testbed.Evaluation;

/// <summary>Tells whether a store could not keep up with a fixed rate.</summary>
internal static class Overload
{
    /// <summary>The share of shed operations above which a single run is VOID.</summary>
    private const double MaxShedShare = 0.01;

    /// <summary>Operations are shed only while thousands of others wait for their responses.</summary>
    public static bool IsIn(RunAnalysis run) =>
        run.Run.Manifest.Load.FixedRate is not null && run.Total.Sum(each => each.Shed) > MaxShedShare * run.Attempted;
}
