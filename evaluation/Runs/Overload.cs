using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Tells whether a store could not keep up with a fixed rate.</summary>
internal static class Overload
{
    /// <summary>The share of shed operations above which a single run is VOID.</summary>
    private const double MaxShedShare = 0.01;

    /// <summary>The stall at a fault sheds operations too, but says nothing about the store's capacity.</summary>
    private static readonly string[] Phases =
        [PhaseNames.Steady, PhaseNames.Degraded, PhaseNames.Recovery, PhaseNames.Recovered];

    public static bool IsIn(RunAnalysis run) => AnsweredShare(run) is not null;

    /// <summary>
    /// Returns the lowest share of answered operations among the phases that shed some, or null if none did. Operations
    /// are shed only while thousands of others wait for their responses.
    /// </summary>
    public static double? AnsweredShare(RunAnalysis run)
    {
        IEnumerable<double?> shares =
            from phase in run.Run.Summary.WasOnlyOverloaded() ? [PhaseNames.Measured] : Phases
            let operations = run.Ordered(phase).ToArray()
            let offered = operations.Sum(each => each.Offered)
            where operations.Sum(each => each.Shed) > MaxShedShare * offered
            select (double?)operations.Sum(each => each.Answered) / offered;
        return run.Run.Manifest.Load.FixedRate is null ? null : shares.Min();
    }
}
