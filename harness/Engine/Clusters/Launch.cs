using System.Diagnostics.CodeAnalysis;
using Testbed.Faults;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Packets;
using Testbed.Harness.Systems;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters;

/// <summary>
/// Injects or heals a fault and returns once that is seen; throws <see cref="NodeControlException"/> where it
/// could not.
/// </summary>
internal delegate Task<FaultEvidence> FaultAction(PlannedFault fault, int node, CancellationToken cancel);

/// <summary>How one kind of fault is done to real nodes.</summary>
/// <param name="Inject">When it fails, it undoes what it began.</param>
/// <param name="Heal">Returns once the node serves again.</param>
internal sealed record FaultProvider(FaultKind Kind, FaultAction Inject, FaultAction Heal)
{
    /// <summary>What has to be in place from the start; applied only where the fault is planned.</summary>
    public Func<Launch, Launch> Prepare { get; init; } = launch => launch;
}

/// <summary>What the planned faults change in the launch of every node.</summary>
internal sealed record Launch
{
    public bool LinkProxy { get; init; }
    public bool PacketQueue { get; init; }

    /// <summary>By node: who answers its syncs; empty where no node gets the <see cref="SyncFilter"/>.</summary>
    public IReadOnlyList<SyncWatch> Watches { get; init; } = [];

    public SyncTally? Syncs { get; init; }

    /// <summary>The data directories must be this machine's: see <see cref="NodeSite.DataHere"/>.</summary>
    public bool DataHere { get; init; }

    /// <summary>Added to those of the system.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>Added to the system's.</summary>
    public IReadOnlyDictionary<string, string?> Environment { get; init; } =
        new Dictionary<string, string?>();
}

/// <summary>One start of a node.</summary>
/// <param name="Arguments">Without the program.</param>
internal sealed record NodeLaunch(NodeStart Start, IReadOnlyList<string> Arguments, NodeRecipe Recipe)
{
    public int Node => Start.Node;

    public string Name => LinkPlan.NodeName(Node);

    /// <summary>In place of the cluster's program, during an upgrade.</summary>
    public string? Program { get; init; }

    public static NodeLaunch Of(
        ClusterOptions options, int node, NodeSite site, Launch launch, bool joins, bool isInitial = false)
    {
        var system = options.System;
        var start = new NodeStart
        {
            Node = node,
            Addresses = site.Peers,
            Places = site.Places,
            Layout = new ClusterLayout(options.Nodes, options.DataElements, options.Settings),
            Founders = options.Founders,
            Joins = joins,
            IsInitial = isInitial,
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
        var recipe = system.RecipeOf(start);
        var environment = recipe.Environment.ToDictionary();
        foreach (var (name, value) in launch.Environment)
        {
            environment[name] = value;
        }

        var settings = options.NamedSettings
            .SelectMany(each => system.NamedSettings[each.Key].ArgumentsFor(each.Value));
        return new NodeLaunch(
            start, [.. system.Arguments(start), .. settings, .. launch.Arguments],
            recipe with { Environment = environment });
    }
}

/// <summary>What a host has made for a cluster. The host disposes all of it but the probe.</summary>
internal sealed record ClusterSite(IReadOnlyList<NodeSite> Nodes)
{
    /// <summary>Where the nodes of an external store listen, as reached from here.</summary>
    public IReadOnlyList<NodePlace> Places { get; init; } = [];

    /// <summary>There if <see cref="Launch.LinkProxy"/> asked for it.</summary>
    public LinkController? Links { get; init; }

    /// <summary>There if <see cref="Launch.PacketQueue"/> asked for it.</summary>
    public IPacketQueue? Packets { get; init; }

    /// <summary>The setup steps were done when the nodes first started.</summary>
    public bool IsFormed { get; init; }

    /// <summary>False: the data of a node go with each of its lives.</summary>
    public bool KeepsData { get; init; } = true;

    /// <summary>The machines cannot be looked at from here: use and build are what nodes say.</summary>
    public bool IsRemote { get; init; }

    /// <summary>Null: the system's.</summary>
    public INodeProbe? Probe { get; init; }
}

/// <summary>Where one node lives. Addresses are host:port; paths are as the node sees them.</summary>
/// <param name="Address">As reached from here, past the link proxy.</param>
/// <param name="Peers">All nodes as this one dials them, itself included.</param>
internal sealed record NodeSite(string Address, IReadOnlyList<string> Peers, string DataDirectory)
{
    /// <summary>What clients on this machine dial.</summary>
    public string ClientAddress { get => field ?? Address; init; }

    /// <summary>The data directory as a path of this machine, if <see cref="Launch.DataHere"/> asked for one.</summary>
    [AllowNull]
    public string DataHere { get => field ?? DataDirectory; init; }

    /// <summary>Where the nodes of an external store listen, as this one sees them.</summary>
    public IReadOnlyList<NodePlace> Places { get; init; } = [];

    /// <summary>Directory of the cluster's certificate; null: no TLS.</summary>
    public string? Certificates { get; init; }

    /// <summary>Address of its <c>/metrics</c>; null: none.</summary>
    public string? Metrics { get; init; }

    /// <summary>It ends when its standard input does.</summary>
    public bool EndsWithParent { get; init; }

    /// <summary>Its life that an earlier harness began; null: none.</summary>
    public IRunningNode? Running { get; init; }

    public bool IsPaused { get; init; }

    /// <summary>It does not found the cluster: it was added, or lost its data.</summary>
    public bool Joins { get; init; }

    /// <summary>It was taken out of the cluster, and does not start with it.</summary>
    public bool IsRemoved { get; init; }
}
