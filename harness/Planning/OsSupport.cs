using Testbed.Faults;
using Testbed.Harness.Machine;
using Testbed.Harness.Options.Parts;

namespace Testbed.Harness.Planning;

/// <summary>Checks that the operating system has the features that a run's faults and measurements need.</summary>
internal static class OsSupport
{
    /// <summary>Returns why the operating system does not support the fault, or null if it does.</summary>
    public static string? WhyNot(FaultKind kind, StoreSetup store, Placement place) =>
        FeatureFor(kind, store, place) is { } feature ? place.Os.WhyNot(feature) : null;

    /// <summary>
    /// Returns a warning if the CPU and memory figures may omit part of the store or its client, otherwise null.
    /// </summary>
    public static string? WhyIncomplete(StoreSetup store, Placement place)
    {
        var os = place.Os;
        var mayHaveChildren = store.System.Client.RunsProgram
            || (store.System.Launcher.MayFork && place.Kind == ClusterKind.Process && store.Nodes > 0);
        return mayHaveChildren && !os.Has(OsFeature.ChildProcesses)
            ? $"CPU time and memory are incomplete on {os.Name}, where child processes are not measured; {HostOs.Remedy}"
            : null;
    }

    private static OsFeature? FeatureFor(FaultKind kind, StoreSetup store, Placement place)
    {
        // Simulated faults and the custom fault commands of attached clusters need no special OS features.
        if (place.Kind is ClusterKind.Attach or ClusterKind.Simulated)
        {
            return null;
        }

        var isExternal = store.System.BuiltIn is null;
        return place.Kind switch
        {
            _ when kind.ActsOnPackets => OsFeature.PacketLoss,
            _ when kind.NeedsLinkProxy && isExternal => OsFeature.ExternalLinks,
            _ when FaultSupport.NeedsFilter(kind, store.System) => OsFeature.SyncWatch,
            ClusterKind.Docker when kind.NeedsLinkProxy || FaultSupport.MountsData(kind, store, place) =>
                OsFeature.ContainerFaults,
            ClusterKind.Process when kind == FaultKinds.Pause || kind == FaultKinds.Starve => OsFeature.Pause,
            ClusterKind.Process when isExternal && (kind == FaultKinds.Stop || kind == FaultKinds.Restart) =>
                OsFeature.OrderlyStop,
            _ => null,
        };
    }
}
