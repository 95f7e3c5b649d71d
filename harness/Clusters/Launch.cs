using System.Diagnostics.CodeAnalysis;
using Testbed.Faults;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Packets;
using Testbed.Harness.Stores;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters;

/// <summary>
/// Injects or heals a fault, and waits until the effect is observed. Throws <see cref="NodeControlException"/> on
/// failure.
/// </summary>
internal delegate Task<FaultEvidence> FaultAction(PlannedFault fault, int node, CancellationToken cancel);

/// <summary>Implements one kind of fault on real nodes.</summary>
/// <param name="Inject">Injects the fault. On failure, it rolls back any partial effect.</param>
/// <param name="Heal">Heals the fault and waits until the node is serving again.</param>
internal sealed record FaultProvider(FaultKind Kind, FaultAction Inject, FaultAction Heal)
{
    /// <summary>Adds the launch settings that the fault requires. Applied only if the fault is planned.</summary>
    public Func<Launch, Launch> Prepare { get; init; } = launch => launch;
}

/// <summary>The launch settings that the planned faults require for every node.</summary>
internal sealed record Launch
{
    public bool LinkProxy { get; init; }
    public bool PacketQueue { get; init; }

    /// <summary>The sync interceptor of each node. Empty if the <see cref="SyncFilter"/> is not used.</summary>
    public IReadOnlyList<SyncWatch> Watches { get; init; } = [];

    public SyncTally? Syncs { get; init; }

    /// <summary>True if the data directories must be local. See <see cref="NodeSite.DataHere"/>.</summary>
    public bool DataHere { get; init; }

    /// <summary>Extra arguments, appended to the system's arguments.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>Extra environment variables, added to the system's environment.</summary>
    public IReadOnlyDictionary<string, string?> Environment { get; init; } =
        new Dictionary<string, string?>();
}

/// <summary>The parameters for one launch of a node.</summary>
/// <param name="Arguments">The command-line arguments, excluding the program name.</param>
internal sealed record NodeLaunch(NodeStart Start, IReadOnlyList<string> Arguments, NodeRecipe Recipe)
{
    public int Node => Start.Node;

    public string Name => LinkPlan.NodeName(Node);

    /// <summary>Overrides the cluster's program during an upgrade.</summary>
    public string? Program { get; init; }

    public static NodeLaunch Of(
        ClusterOptions options, int node, NodeSite site, Launch launch, bool joins, bool isInitial = false,
        bool bootstraps = false)
    {
        var system = options.System;
        var start = new NodeStart
        {
            Node = node,
            Addresses = site.Peers,
            Places = site.Places,
            Layout = new ClusterLayout(options.Nodes, options.DataElements, options.Settings),
            RoundTrips = options.Network is { Distances: not null } network ? network.RoundTripsFrom(node) : [],
            Founders = options.Founders,
            Joins = joins,
            IsInitial = isInitial,
            Bootstraps = bootstraps,
            Durability = options.Durability,
            DataDirectory = site.DataDirectory,
            Seed = options.Seed,
            Metrics = site.Metrics ?? "off",
            Certificates = site.Certificates,
            EndsWithParent = site.EndsWithParent,
            TestArguments =
            [
                .. options.LyingNodes.Contains(node) ? ["--test-lie"] : Array.Empty<string>(),
                .. options.Plant is { } plant ? ["--test-plant", plant] : Array.Empty<string>(),
                .. options.TestArguments,
            ],
        };
        var recipe = system.Launcher.RecipeOf(start);
        var environment = recipe.Environment.ToDictionary();
        foreach (var (name, value) in launch.Environment)
        {
            environment[name] = value;
        }

        var settings = options.NamedSettings
            .SelectMany(each => system.Launcher.NamedSettings[each.Key].ArgumentsFor(each.Value));
        return new NodeLaunch(
            start, [.. system.Launcher.Arguments(start), .. settings, .. launch.Arguments],
            recipe with { Environment = environment });
    }
}

/// <summary>
/// The resources that a host has set up for a cluster. The host disposes all of them except <c>Probe</c>.
/// </summary>
internal sealed record ClusterSite(IReadOnlyList<NodeSite> Nodes)
{
    /// <summary>The addresses of an external store's nodes, as seen from the harness.</summary>
    public IReadOnlyList<NodePlace> Places { get; init; } = [];

    /// <summary>The link controller. Set if <see cref="Launch.LinkProxy"/> is true.</summary>
    public LinkController? Links { get; init; }

    /// <summary>The queue for packet faults. Set if <see cref="Launch.PacketQueue"/> is true.</summary>
    public IPacketQueue? Packets { get; init; }

    /// <summary>True if the setup steps already ran during an earlier start of the cluster.</summary>
    public bool IsFormed { get; init; }

    /// <summary>True if a node's data survives a restart.</summary>
    public bool KeepsData { get; init; } = true;

    /// <summary>True if the nodes run remotely, so they must report their own resource usage and build.</summary>
    public bool IsRemote { get; init; }

    /// <summary>The probe that queries the nodes, or null for the system's default probe.</summary>
    public INodeProbe? Probe { get; init; }
}

/// <summary>One node's addresses (host:port) and paths. The paths are as seen by the node.</summary>
/// <param name="Address">The address at which the harness reaches the node, bypassing the link proxy.</param>
/// <param name="Peers">The addresses that this node uses for all nodes, including itself.</param>
internal sealed record NodeSite(string Address, IReadOnlyList<string> Peers, string DataDirectory)
{
    /// <summary>The address that local clients connect to.</summary>
    public string ClientAddress { get => field ?? Address; init; }

    /// <summary>The local path of the data directory. Valid if <see cref="Launch.DataHere"/> is true.</summary>
    [AllowNull]
    public string DataHere { get => field ?? DataDirectory; init; }

    /// <summary>The addresses of an external store's nodes, as seen from this node.</summary>
    public IReadOnlyList<NodePlace> Places { get; init; } = [];

    /// <summary>The directory that contains the cluster's TLS certificate, or null if TLS is disabled.</summary>
    public string? Certificates { get; init; }

    /// <summary>The address of the node's <c>/metrics</c> endpoint, or null if it has none.</summary>
    public string? Metrics { get; init; }

    /// <summary>True if the node exits when its standard input is closed.</summary>
    public bool EndsWithParent { get; init; }

    /// <summary>The node's process if it is still running from an earlier harness invocation, otherwise null.</summary>
    public IRunningNode? Running { get; init; }

    public bool IsPaused { get; init; }

    /// <summary>True if the node joins an existing cluster, because it was added later or lost its data.</summary>
    public bool Joins { get; init; }

    /// <summary>True if the node was removed from the cluster and must be skipped when the cluster starts.</summary>
    public bool IsRemoved { get; init; }
}
