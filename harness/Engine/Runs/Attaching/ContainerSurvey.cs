using Testbed.Harness.Clusters;
using Testbed.Harness.Systems.External;

namespace Testbed.Harness.Runs;

/// <summary>Finds the nodes of an attached store among the user's containers.</summary>
internal static class ContainerSurvey
{
    public static async Task<StoreFacts> FindAsync(SurveyedRun run, ContainerChoice named, CancellationToken cancel)
    {
        var platform = run.Context.UserContainers
            ?? throw new UsageException("--compose and --containers need Docker, which the library lacks; use the command line");
        var system = run.System;
        if (system.File is { Leader: null, Client.Kind.Server.Primary: { } primary } file)
        {
            var probed = file with { Leader = Probe.Of<LeaderProbe>(primary) };
            system = new ExternalSystem(probed) { RoundTrip = system.RoundTrip };
        }

        var found = await platform.FindAsync(named, run.ForCluster() with { System = system }, cancel);
        List<string> notes = [.. run.Store.NodeNotes, found.Describe()];
        if (run.Store.Attached?.Members is { } members && members > found.Nodes.Count)
        {
            notes.Add($"WARNING: the store has {members} members, but faults reach only these containers; "
                + "a partition does not separate them from the others");
        }

        return run.Store with
        {
            System = found.Primary is null ? run.System : system,
            Containers = found,
            Nodes = found.Nodes.Count,
            NodeNotes = notes,
        };
    }
}
