using Testbed.Faults;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>Runs an action from the store description on a node, such as a compaction.</summary>
internal sealed class DescribedActions(Cluster cluster)
{
    public FaultProvider ProviderOf(FaultKind action) =>
        new(action, AskAsync, (_, _, _) => Task.FromResult<FaultEvidence>("there is nothing to undo"));

    private async Task<FaultEvidence> AskAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        if (cluster[node].State != NodeState.Up)
        {
            throw new NodeControlException($"{cluster[node].Name} is not serving");
        }

        var (isDone, text) = await cluster.Options.System
            .ActAsync(fault.Kind.Name, cluster.Site.Places, node, cluster.Options.Time, cancel);
        return isDone ? text : throw new NodeControlException(text);
    }
}
