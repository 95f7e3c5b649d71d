using Testbed.Evaluation;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Workloads;

namespace Testbed.Harness.Planning;

/// <summary>
/// Keeps the default load below the rate to which a store with an arbiter throttles itself during a fault. Otherwise
/// the run would cause an outage that a modest application does not have.
/// </summary>
internal static class ArbiterRate
{
    /// <summary>Returns the writes per second that the store admits during faults, or null without a limit.</summary>
    public static int? LimitOf(StoreFacts store, FaultSettings faults) =>
        faults.AreAsked && store.Containers?.Nodes.Any(node => node.IsArbiter) == true
            ? store.System.Client.Kind?.Server?.WritesBesideArbiter : null;

    public static Adjustment? Lowered(LoadSettings load, int? limit)
    {
        // The other half is left to the application.
        if (limit / 2 is not { } rate || load.IsRateChosen || !(load.Shape.FixedRate > rate))
        {
            return null;
        }

        return Adjustment.Of(Flags.Rate, LoadShape.Of(rate),
            $"the default rate is only {Units.Rate(rate)}, because {Reason(limit)}; --rate sets more");
    }

    public static string? Warning(LoadSettings load, int? limit) =>
        load.IsRateChosen && limit is not null && !(load.Shape.Peak <= limit)
            ? $"WARNING: {Reason(limit)}, so this rate may lengthen the outage" : null;

    private static string Reason(int? limit) =>
        $"with an arbiter, the store admits only {limit} writes a second while a data member is down";
}
