using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Options.Parts;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Planning;

/// <summary>Predicts the operations, phases and metrics of a run from its workload and fault plan.</summary>
internal static class RunScope
{
    public static ThresholdScope Of(
        WorkloadSpec workload, FaultPlan plan, long? upgradeAtNanos, LoadSettings load, StoreSetup store,
        Placement place)
    {
        var planned = PlannedPhases.Of(plan, load.WarmupNanos, load.DurationNanos, upgradeAtNanos)
            .Select(phase => phase.Name).ToHashSet(StringComparer.Ordinal);

        // Add the phases that the plan omits because it cannot predict how long a recovery or upgrade takes.
        if (planned.Contains(PhaseNames.Recovered))
        {
            planned.Add(PhaseNames.Recovery);
        }

        if (planned.Contains(PhaseNames.Upgrade))
        {
            planned.Add(PhaseNames.Recovered);
        }

        return new ThresholdScope(
            workload.Name,
            [.. Enum.GetValues<OperationType>().Where(type => workload.Weights[(int)type] > 0)
                .Select(OperationNames.Of)],
            [.. PhaseNames.OfMeasured.Where(planned.Contains)])
        {
            Lacks = Lacks(store, place, load, hasFaults: plan.Faults.Count > 0 || upgradeAtNanos is not null),
        };
    }

    private static Dictionary<MetricSource, string> Lacks(
        StoreSetup store, Placement place, LoadSettings load, bool hasFaults)
    {
        var facts = store.System.Facts;
        Dictionary<MetricSource, string> lacks = [];
        if (facts.HidesStored)
        {
            lacks[MetricSource.Store] = $"{facts.Title} does not report the bytes that it stores and sends";
            if (store.Nodes == 0 || (store.AttachTo.Count > 0 && place.Containers is null))
            {
                lacks[MetricSource.Host] = "this run starts no nodes";
            }
            else if (place.HasService)
            {
                lacks[MetricSource.Host] = "the resources of a user's Pods are not measured";
            }
        }

        if (place.Kind == ClusterKind.Process
            && OsSupport.WhyIncomplete(store, place) is { } incomplete)
        {
            lacks.TryAdd(MetricSource.Host, incomplete);
        }

        if (place.Network is null)
        {
            lacks[MetricSource.Network] = "this run has no --sites";
        }

        if (!facts.IsSharded)
        {
            lacks[MetricSource.Shards] = $"{facts.Title} is not configured as a sharded store";
        }

        if (!load.Shape.HasSpike && !hasFaults)
        {
            lacks[MetricSource.Incident] = "this run has no fault, and no spike in --rate";
        }

        return lacks;
    }
}
