using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Processes;
using Testbed.Injectors;

namespace Testbed.Harness.Runs;

/// <summary>
/// Compiles the code that runs at a fault before the measured time. Compiling the clients' code would block their
/// operations, and compiling the harness's code would take CPUs from the nodes just when they fail over.
/// </summary>
internal static class FaultWarmUp
{
    private static readonly Type[] KillPath =
    [
        typeof(FaultExecutor), typeof(PhaseTracker), typeof(ClusterNode), typeof(NodeProcess), typeof(ProcessTree),
        typeof(NodeEnd), typeof(Ports), typeof(IRunningNode),
    ];

    private static readonly Type[] LinkPath =
    [
        typeof(LinkController), typeof(LinkSet), typeof(LinkFaults), typeof(ProxyCounters), typeof(BypassWatch),
    ];

    public static void Run(LoadSource load, FaultPlan plan)
    {
        load.Client.PrecompileFailurePaths();
        Precompiler.Compile(KillPath);
        if (plan.Faults.Any(fault => fault.Kind.NeedsLinkProxy))
        {
            Precompiler.Compile(LinkPath);
            _ = ProcessSockets.Of([[Environment.ProcessId]]);
        }
    }
}
