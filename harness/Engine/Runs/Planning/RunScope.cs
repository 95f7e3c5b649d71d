using Testbed.Faults;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.Planning;

/// <summary>What a run will have, as its workload and its plan of faults tell before it starts.</summary>
internal static class RunScope
{
    /// <summary>Its operations, phases and metrics.</summary>
    public static ThresholdScope Of(WorkloadSpec workload, FaultPlan plan, RunOptions options)
    {
        var planned = PlannedPhases.Of(plan, 0, options.DurationNanos, options.UpgradeAtNanos)
            .Select(phase => phase.Name).ToHashSet(StringComparer.Ordinal);

        // No plan knows how long nodes take to come back, or when an upgrade ends; both take some time.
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
            Lacks = Lacks(options),
        };
    }

    private static Dictionary<MetricSource, string> Lacks(RunOptions options)
    {
        var facts = options.System.Facts;
        Dictionary<MetricSource, string> lacks = [];
        if (facts.HidesStored)
        {
            lacks[MetricSource.Store] = $"{facts.Title} does not report the bytes that it stores and sends";
            if (options.Nodes == 0 || options.AttachTo.Count > 0)
            {
                lacks[MetricSource.Host] = "this run starts no nodes";
            }
        }

        if (options.Kind == ClusterKind.Process && OsSupport.WhyIncomplete(options) is { } incomplete)
        {
            lacks.TryAdd(MetricSource.Host, incomplete);
        }

        if (!facts.IsSharded)
        {
            lacks[MetricSource.Shards] = $"{facts.Title} is not described as sharded";
        }

        return lacks;
    }
}
