using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Runs.Measurements;
using Testbed.Injectors;

namespace Testbed.Harness.Runs.Steps;

/// <summary>
/// JIT-compiles the fault-handling code before the measurement phase. Otherwise, compilation during the first fault
/// would stall client operations and take CPU time from the nodes while they fail over.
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
