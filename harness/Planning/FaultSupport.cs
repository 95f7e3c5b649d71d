using Testbed.Faults;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Clusters.Packets;
using Testbed.Harness.Machine;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores;
using Testbed.Operations;

namespace Testbed.Harness.Planning;

/// <summary>
/// Decides which faults are supported for a store on a platform. Validation, random schedules and the manual's support
/// matrix all use this class.
/// </summary>
internal static class FaultSupport
{
    // Faults not listed here work on every platform where the run starts the nodes.
    private static readonly Dictionary<FaultKind, ClusterKind[]> Platforms = new()
    {
        [FaultKinds.Throttle] = [ClusterKind.Docker],
        [FaultKinds.Oom] = [ClusterKind.Docker],
        [FaultKinds.DiskFull] = [ClusterKind.Docker],
        [FaultKinds.Starve] = [ClusterKind.Process, ClusterKind.Docker],
        [FaultKinds.LossyLink] = [ClusterKind.Process, ClusterKind.Docker],
        [FaultKinds.Corrupt] = [ClusterKind.Process, ClusterKind.Docker],
        [FaultKinds.Remove] = [ClusterKind.Process],
    };

    // These faults intercept the node's fsync calls from outside the process. Where interception is unavailable,
    // built-in nodes inject the faults in-process.
    private static readonly FaultKind[] OnSyncs = [FaultKinds.SlowDisk, FaultKinds.DiskError, FaultKinds.PowerOff];

    private static readonly FaultKind[] InUserContainers =
    [
        FaultKinds.Kill, FaultKinds.Stop, FaultKinds.Restart, FaultKinds.Pause, FaultKinds.Throttle,
        FaultKinds.Partition,
    ];

    /// <summary>
    /// Returns why the fault type is unsupported for the run on this machine, or null if it is supported.
    /// </summary>
    public static string? WhyNot(FaultKind kind, StoreSetup store, Placement place)
    {
        if (place.HasService)
        {
            return WhyNotInPods(kind);
        }

        if (kind == FaultKinds.Delete)
        {
            return "delete applies only to your own Pods; add --service NAME, or use kill";
        }

        if (place.Containers is not null)
        {
            return WhyNotInUserContainers(kind);
        }

        return WhyNot(kind, store.System, place.Kind, store.Level) ?? OsSupport.WhyNot(kind, store, place)
            ?? WhyNotOnMachine(kind, store, place);
    }

    /// <summary>
    /// Returns true if the fault requires containers to keep their data in a bind mount instead of a volume.
    /// </summary>
    public static bool MountsData(FaultKind kind, StoreSetup store, Placement place) =>
        place.Kind == ClusterKind.Docker && (kind == FaultKinds.Corrupt || NeedsFilter(kind, store.System));

    /// <summary>Returns why the fault's arguments or trigger are unsupported, or null if they are supported.</summary>
    public static string? WhyNot(PlannedFault fault, StoreSetup store, Placement place)
    {
        if (FaultKinds.FailsWrites(fault) && store.System.BuiltIn is null)
        {
            return $"cannot inject write errors into {store.System.Name}, only fsync errors; use `syncs N`";
        }

        if (fault.Target.NamesClients && store.IsAttached)
        {
            return "the clients' links to a running store cannot be cut or slowed; name only nodes";
        }

        return fault.Trigger is { } trigger ? WhyNot(trigger.Kind, place) : null;
    }

    /// <summary>Returns why the event cannot trigger a fault in this run, or null if it can.</summary>
    public static string? WhyNot(EventKind kind, Placement place)
    {
        var word = EventKinds.WordOf(kind);
        if (kind == EventKind.NodeStart && place.Kind == ClusterKind.Attach)
        {
            return $"the event '{word}' can be observed only on nodes that the harness starts; use 'end-of kill' instead";
        }

        if ((kind == EventKind.LogLine || kind.IsOnFile()) && place.Kind != ClusterKind.Process)
        {
            return $"the event '{word}' can be observed only on nodes that run as local processes; omit --cluster";
        }

        return kind.IsOnFile() ? place.Os.WhyNot(OsFeature.SyncWatch) ?? SyncFilter.Refusal : null;
    }

    /// <summary>
    /// Returns why the fault is unsupported, ignoring the limitations of this machine, or null if it is supported. A
    /// null level skips the durability check.
    /// </summary>
    public static string? WhyNot(
        FaultKind kind, SystemDescription system, ClusterKind cluster, Durability? level = null) => kind switch
        {
            { IsAction: true } when cluster == ClusterKind.Attach || system.MaxNodes == 0 =>
                $"the action '{kind}' works only on nodes that the harness starts",
            { IsAction: true } => null,
            _ when cluster == ClusterKind.Attach => WhyNoCommand(kind, system),
            { IsDescribed: true } => $"the custom fault '{kind}' applies only to nodes that are already running; add --cluster attach",
            _ when system.MaxNodes == 0 => $"the store description of {system.Name} has no \"start\", so there are no nodes to inject faults into",
            _ when system.Client.IsEmbedded && (kind.NeedsLinkProxy || kind.ActsOnPackets) =>
                "an embedded store has no network; use kill, pause or power-off",
            _ when system.BuiltIn is null && (kind.IsMembership || kind == FaultKinds.Clock) =>
                $"{kind} is supported only for the built-in stores; run 'harness doctor --system' to list a store's faults",
            _ when NeedsFilter(kind, system) && cluster == ClusterKind.Kubernetes =>
                $"cannot intercept the fsync calls of {system.Name} in a Pod; use --cluster process or docker",
            { IsMembership: true } when system.BuiltIn is not { ChangesMembers: true } =>
                $"{system.Name} has fixed membership and no primary; use the 'replace' fault",
            _ when NeedsRedirect(kind, system) && cluster != ClusterKind.Process =>
                $"network faults in containers require {{reach}} or {{peers}} in the store description of {system.Name}; "
                + "add one of these placeholders, or omit --cluster",
            { NeedsLinkProxy: true } when system.BuiltIn is null && cluster == ClusterKind.Kubernetes =>
                $"network faults are not supported for {system.Name} on Kubernetes; use --cluster docker",
            _ when cluster != ClusterKind.Simulated && Platforms.TryGetValue(kind, out var platforms)
                && !platforms.Contains(cluster) => cluster switch
                {
                    ClusterKind.Process => $"{kind} needs containers; add --cluster docker",
                    ClusterKind.Docker => $"{kind} requires local processes; omit --cluster",
                    _ => $"{kind} is not supported for Pods; use --cluster {platforms[^1].Name()}",
                },
            _ when level < MinLevel(kind, system) && system.DurabilityLevels.Max() < MinLevel(kind, system) =>
                $"{kind} needs a log on disk; add the durability level {LevelsFor(kind, system)} to the store description of {system.Name}",
            _ when level < MinLevel(kind, system) =>
                $"{kind} needs a log on disk; add --durability {LevelsFor(kind, system)}",
            _ => null,
        };

    /// <summary>
    /// Returns the custom faults and actions defined in the store description. Unless the cluster is attached, a
    /// built-in fault such as <c>partition</c> takes precedence over a custom fault of the same name.
    /// </summary>
    public static IReadOnlyList<FaultKind> DescribedOf(StoreSetup store, Placement place) =>
    [
        .. store.System.FaultCommands.Select(each => each.Value.KindOf(each.Key)).Where(kind =>
            kind.IsDescribed && (place.Kind == ClusterKind.Attach || FaultKinds.FindReserved(kind.Name) is null)),
        .. store.System.Actions.Select(FaultKinds.Action),
    ];

    /// <summary>Lists the durability levels that support the fault, for example <c>os or fsync</c>.</summary>
    public static string LevelsFor(FaultKind kind, SystemDescription system) => string.Join(" or ",
        Enum.GetValues<Durability>().Where(level => level >= MinLevel(kind, system)).Select(level => level.Word()));

    private static string? WhyNotOnMachine(FaultKind kind, StoreSetup store, Placement place) => kind switch
    {
        { ActsOnPackets: true } => TrafficControl.Missing(place.Kind),
        _ when MountsData(kind, store, place) && PacketRights.IsEngineElsewhere =>
            $"{kind} requires a Docker engine that shares this machine's file system; omit --cluster",
        _ when MountsData(kind, store, place) && place.NodeDiskBytes is not null =>
            $"{kind} requires node data on the host's disk, so it cannot be combined with --node-disk or disk-full",
        _ when NeedsRedirect(kind, store.System) && place.Kind == ClusterKind.Process
            && !ConnectRedirect.IsPossible(NodeUser.Of(store.System.Launcher.User)) =>
            $"cannot redirect connections on this machine, so {kind} needs {{reach}} or {{peers}} in the store description; "
            + "in a container or under Yama, add the capability SYS_PTRACE",
        _ when NeedsFilter(kind, store.System) => SyncFilter.Refusal,
        _ => null,
    };

    private static string? WhyNotInPods(FaultKind kind)
    {
        if (kind == FaultKinds.Kill)
        {
            return "Kubernetes restarts a killed container at once, so no schedule can keep it down; use --failovers N, "
                + "or --fault delete:primary@10s";
        }

        return kind == FaultKinds.Delete || kind == FaultKinds.Pause || kind == FaultKinds.Partition ? null
            : $"{kind} is not supported in your own Pods; use delete, pause or partition";
    }

    private static string? WhyNotInUserContainers(FaultKind kind)
    {
        if (InUserContainers.Contains(kind))
        {
            return null;
        }

        var changesData = kind.Empties || kind.Harm != DataHarm.None || kind == FaultKinds.DiskFull;
        return $"{kind} {(changesData ? "would change the data of" : "is not supported in")} your own containers; "
            + $"use one of {string.Join<FaultKind>(", ", InUserContainers)}";
    }

    private static string? WhyNoCommand(FaultKind kind, SystemDescription system)
    {
        if (system.FaultCommands.ContainsKey(kind.Name))
        {
            return null;
        }

        if (system.BuiltIn is not null)
        {
            return "faults cannot be injected into an attached cluster; leave faults out";
        }

        if (system.FaultCommands.Count > 0)
        {
            var known = string.Join(", ", system.FaultCommands.Keys);
            return $"the store description of {system.Name} has no commands for {kind}, only for {known}";
        }

        return "faults in an attached cluster require --compose, --containers, --service, "
            + $"or commands under \"faults\" in the store description of {system.Name}";
    }

    private static bool NeedsRedirect(FaultKind kind, SystemDescription system) =>
        kind is { NeedsLinkProxy: true, Links.Clients: false } && !system.Launcher.PeersUseProxy;

    public static bool NeedsFilter(FaultKind kind, SystemDescription system) =>
        OnSyncs.Contains(kind) && system.BuiltIn is null;

    /// <summary>
    /// Returns the lowest durability level that supports the fault. External stores may call fsync occasionally even
    /// with <c>--durability os</c>.
    /// </summary>
    private static Durability MinLevel(FaultKind kind, SystemDescription system) =>
        NeedsFilter(kind, system) ? Durability.Os : kind.MinLevel;
}
