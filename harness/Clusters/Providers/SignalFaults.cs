using Testbed.Faults;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>Provides the faults that only need process control: kill, stop, restart and pause.</summary>
internal static class SignalFaults
{
    public static IEnumerable<FaultProvider> Of(Cluster cluster)
    {
        FaultAction kill = (fault, node, cancel) =>
            fault.Trigger is null ? cluster[node].KillAsync(cancel) : cluster[node].KillAtOnceAsync(cancel);
        FaultAction stop = (_, node, cancel) => cluster[node].StopAsync(cancel);
        FaultAction start = (_, node, cancel) => cluster[node].EnsureRunningAsync(cancel);
        return
        [
            new(FaultKinds.Kill, kill, start),
            new(FaultKinds.Stop, stop, start),
            new(FaultKinds.Restart, stop, start),
            new(
                FaultKinds.Pause, (_, node, cancel) => cluster[node].PauseAsync(cancel),
                (_, node, cancel) => cluster[node].ResumeAsync(cancel)),
        ];
    }
}
