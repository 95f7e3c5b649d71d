using Testbed.Faults;
using Testbed.Harness.Systems.External;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>Runs an action from the store description on a node, such as a compaction.</summary>
internal sealed class DescribedActions(Cluster cluster)
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    public FaultProvider ProviderOf(FaultKind action) =>
        new(action, AskAsync, (_, _, _) => Task.FromResult<FaultEvidence>("there is nothing to undo"));

    private async Task<FaultEvidence> AskAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        if (cluster[node].State != NodeState.Up)
        {
            throw new NodeControlException($"{cluster[node].Name} is not serving");
        }

        var file = cluster.Options.System.File!;
        var values = file.Values(cluster.Site.Places, node);
        using var transport = new ProbeTransport(file.Security());
        foreach (var step in file.Actions[fault.Kind.Name])
        {
            var answer = await cluster.Options.Time
                .WithinAsync(ProbeTimeout, token => step.AskAsync(transport, values, token), cancel);
            if (answer is not null && step.IsAlreadyDone(answer, values))
            {
                return "the node reported that the action is already done or in progress";
            }

            if (answer?.Match is not { } match)
            {
                throw new NodeControlException(answer?.Failure?.Why ?? "the request timed out");
            }

            if (match.Groups[Placeholders.Found] is { Success: true } found)
            {
                values[Placeholders.Found] = found.Value;
            }
        }

        return "the node returned the expected response";
    }
}
