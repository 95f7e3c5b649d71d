using Testbed.Faults;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>Faults that take no more than the life cycle of a node.</summary>
internal static class SignalFaults
{
    public static IEnumerable<FaultProvider> Of(Cluster cluster)
    {
        FaultAction stop = (_, node, cancel) => cluster[node].StopAsync(cancel);
        FaultAction start = (_, node, cancel) => cluster[node].EnsureRunningAsync(cancel);
        return
        [
            new(FaultKinds.Kill, (_, node, cancel) => cluster[node].KillAsync(cancel), start),
            new(FaultKinds.Stop, stop, start),
            new(FaultKinds.Restart, stop, start),
            new(
                FaultKinds.Pause, (_, node, cancel) => cluster[node].PauseAsync(cancel),
                (_, node, cancel) => cluster[node].ResumeAsync(cancel)),
        ];
    }
}
