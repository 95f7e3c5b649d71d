using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Load.Workloads;

/// <summary>The registry of non-YCSB workloads, shared by the harness and its generators.</summary>
internal static class KnownWorkloads
{
    public static IReadOnlyList<Known> All { get; } =
    [
        new("cas", CasWorkload.Defaults, CasWorkload.Types, spec => new CasWorkload(spec)),

        // No key is overwritten, so the final read shows every write that was lost.
        new("set", "recordcount=100 valuesize=128 insertproportion=0.8 readproportion=0.2 requestdistribution=latest",
            [OperationType.Read, OperationType.Insert], spec => new YcsbWorkload(spec)),
        new("append", AppendWorkload.Defaults, AppendWorkload.Types, spec => new AppendWorkload(spec)),

        // Use an exact Zipf distribution. YCSB's zipfian spreads more than half of all requests uniformly over the
        // keys, leaving little locality for an eviction policy to exploit.
        new("cache", "recordcount=10000 valuesize=1024 writeallfields=true requestdistribution=zipf-exact "
            + "readproportion=0.95 updateproportion=0.04 deleteproportion=0.01",
            [OperationType.Read, OperationType.Update, OperationType.Delete], spec => new YcsbWorkload(spec))
        {
            FillsMisses = true,
        },
    ];

    public static Known? Find(string? name) =>
        All.FirstOrDefault(known => known.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    public static IWorkload Of(WorkloadSpec spec) => Find(spec.Class)?.Create(spec) ?? new YcsbWorkload(spec);

    internal sealed record Known(
        string Name, string Defaults, IReadOnlyList<OperationType> Types, Func<WorkloadSpec, IWorkload> Create)
        : WorkloadClass(Name, Defaults, Types);
}
