using Testbed.Faults;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Systems.External;
using Testbed.Operations;

namespace Testbed.Harness.Runs.Planning;

/// <summary>Makes the user's containers the nodes of an attached run, and plans the faults for them.</summary>
internal static class ContainerPlan
{
    public static async Task<RunOptions> ResolveAsync(RunOptions run, CancellationToken cancel)
    {
        if (!run.AwaitsContainers)
        {
            return run;
        }

        var platform = run.Context.UserContainers
            ?? throw new UsageException("--compose and --containers need Docker, which the library lacks; use the command line");
        var system = run.System;
        if (system.File is { Leader: null, Client.Kind.Server.Primary: { } primary } file)
        {
            var probed = file with { Leader = Probe.Of<LeaderProbe>(primary) };
            system = new ExternalSystem(probed) { RoundTrip = system.RoundTrip };
        }

        var found = await platform.FindAsync(run.Containers!, run.ForCluster() with { System = system }, cancel);
        List<string> notes = [found.Describe()];
        if (run.Cluster.Attached?.Members is { } members && members > found.Nodes.Count)
        {
            notes.Add($"WARNING: the store has {members} members, but faults reach only these containers; "
                + "a partition does not separate them from the others");
        }

        var cluster = run.Cluster with
        {
            System = found.Primary is null ? run.System : system,
            Containers = found,
            Nodes = found.Nodes.Count,
            Notes = [.. run.Cluster.Notes, .. notes],
        };
        run = run.With(run.Context with { RunningCluster = cluster });
        var workload = WorkloadChoice.Resolve(run, run.Context.DirectoryPath).Spec;
        run = RunResolver.ResolveFaults(run.With(run.Spec.WithNotes([.. run.Notes, .. notes])), workload);
        var plan = run.CompilePlan();
        var needsRoles = plan.Faults.Any(fault => fault.Target.Kind is TargetKind.Leader or TargetKind.Follower);
        UsageException.ThrowIf(needsRoles && found.Primary is null,
            $"no single node says that it is the primary; name a node, as in --fault kill:n0@10s ({found.Describe()})",
            Flags.Schedule);
        await platform.CheckAsync(run.ForCluster(plan), cancel);
        var isInMemory = run.Cluster.Attached?.Durability == Durability.Memory.Word();
        UsageException.ThrowIf(isInMemory && !run.AllowOutage && plan.Faults.Any(fault => fault.Kind.EndsNode),
            "this store keeps writes only in memory, so ending a node can erase your own data; use pause, or accept that with --allow-outage");
        return run;
    }
}
