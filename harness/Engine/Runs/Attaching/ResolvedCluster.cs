using Testbed.Clients;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Systems;
using Testbed.Harness.Systems.External;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>The cluster configuration for a run, taken from the options or reported by the running nodes.</summary>
/// <param name="DataElements">The number of data elements (k) of the erasure code.</param>
/// <param name="Level">The durability level, or null if an attached store does not report it.</param>
internal sealed record ResolvedCluster(
    SystemDescription System, int Nodes, int DataElements, SystemSettings Settings, Durability? Level)
{
    /// <summary>
    /// The host:port addresses of the nodes to attach to, in node order. Empty if the harness starts the nodes.
    /// </summary>
    public IReadOnlyList<string> AttachTo { get; init; } = [];

    /// <summary>
    /// The number of initial members that an attached cluster reports. 0 means that all nodes are initial members.
    /// </summary>
    public int Founders { get; init; }

    /// <summary>The build that the nodes report, or null if it is determined from the program file.</summary>
    public string? NodeBuild { get; init; }

    /// <summary>The settings of the store or its client that weaken the promises in its description.</summary>
    public IReadOnlyList<Caveat> Caveats { get; init; } = [];

    /// <summary>Remarks on the store's configuration, for the run's summary.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>The configuration that an attached external store reports, or null.</summary>
    public AttachedStore? Attached { get; init; }

    /// <summary>The most operations in flight for which an attached store has space, or null for no limit.</summary>
    public int? MaxInFlight { get; init; }

    /// <summary>The user's containers that run the nodes. There may then be fewer addresses than nodes.</summary>
    public FoundContainers? Containers { get; init; }

    public static ResolvedCluster Of(RunSpec spec)
    {
        var program = spec.Get(Flags.NodeProgram) ?? spec.Get(Flags.UpgradeFrom);
        var system = ImageChoice.SystemOf(spec).WithProgram(program).WithClient(spec.Get(Flags.ClientSetting));
        PasswordFilter.Learn(system.File?.Secrets.Certain ?? []);
        var named = spec.Get(Flags.Nodes);
        var code = spec.Find(Flags.Code);
        var nodes = named?.Count ?? code?.Nodes ?? system.DefaultNodes;
        var dataElements = code?.DataElements ?? Math.Max(1, nodes - ((nodes - 1) / 2));
        var level = spec.Find(Flags.Level) ?? system.DefaultDurability;
        var settings = SystemSettings.None;
        foreach (var (option, flag) in Flags.OfStores)
        {
            settings = settings.With(option, (string?)spec.Boxed(flag));
        }

        var cluster = new ResolvedCluster(system, nodes, dataElements, settings, level);
        if (named?.Addresses is [_, ..] addresses)
        {
            return cluster with { AttachTo = addresses };
        }

        return cluster.Weakened(system.File?.ClientCaveats(nodes) ?? [], spec);
    }

    /// <summary>Applies the caveats and explains them, unless the user chose the promises.</summary>
    public ResolvedCluster Weakened(IReadOnlyList<Caveat> caveats, RunSpec spec)
    {
        if (caveats.Count == 0 || spec.Get(Flags.Promises) is not null)
        {
            return this;
        }

        var note = ConfiguredPromises.Note(System.Facts.Promises, caveats);
        return this with { Caveats = caveats, Notes = note is null ? Notes : [.. Notes, note] };
    }
}
