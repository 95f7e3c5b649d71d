using Testbed.Harness.Load;
using Testbed.Workloads;

namespace Testbed.Harness.Workloads;

/// <summary>The workload that properties describe, for the harness and its generators alike.</summary>
internal static class KnownWorkloads
{
    public static IWorkload Of(WorkloadSpec spec) => new YcsbWorkload(spec);
}
