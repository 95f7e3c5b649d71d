using Testbed.Checker;
using Testbed.Clients;
using Testbed.Faults;
using Testbed.Harness.Stores;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Options.Parts;

/// <summary>The store and the size of its cluster, as far as the user's options tell.</summary>
/// <param name="Nodes">The number of nodes to start, or of the addresses to attach to.</param>
/// <param name="DataElements">The number of data elements (k) of the erasure code.</param>
/// <param name="Level">The durability level, or null if it is unknown, as for most attached stores.</param>
internal record StoreSetup(
    SystemDescription System, int Nodes, int DataElements, SystemSettings Settings, Durability? Level)
{
    public bool IsAttached { get; private init; }

    /// <summary>True if the plan is only shown, so that the survey must not try a limit of the store.</summary>
    public bool IsPreview { get; private init; }

    /// <summary>False if <see cref="System"/> is only the default, which attached nodes may contradict.</summary>
    public bool IsSystemGiven { get; private init; }

    /// <summary>False if <see cref="DataElements"/> only follows from the number of nodes.</summary>
    public bool IsCodeGiven { get; private init; }

    /// <summary>The store's name in messages about attaching to it.</summary>
    public string Title => InferredTitle ?? System.Facts.Title;

    /// <summary>
    /// The host:port addresses of the nodes to attach to, in node order. Empty if the harness starts the nodes.
    /// </summary>
    public IReadOnlyList<string> AttachTo { get; init; } = [];

    public IReadOnlyDictionary<string, string> ClientSettings { get; init; } = new Dictionary<string, string>();

    /// <summary>The promises that the user chose, or null to check those of the store.</summary>
    public Promises? ChosenPromises { get; private init; }

    /// <summary>
    /// The settings of the store or its client that weaken the promises in its description. They do not apply to
    /// promises that the user chose.
    /// </summary>
    public IReadOnlyList<Caveat> Caveats { get => ChosenPromises is null ? field : []; init; } = [];

    public Promises Promises => ChosenPromises ?? ConfiguredPromises.Of(System.Facts.Promises, Caveats);

    /// <summary>The number of nodes that can be down without blocking reads and writes, or null if unknown.</summary>
    public virtual int? Tolerance => IsDescribed ? System.Tolerates(Layout) : null;

    /// <summary>
    /// True if the store may have existed before the run: it is attached, or its description has only a client.
    /// </summary>
    public bool MayHoldOthersKeys => IsAttached || System.MaxNodes == 0;

    public ClusterLayout Layout => new(Nodes, DataElements, Settings);

    /// <summary>The cluster's name in messages, such as <c>raft (5 nodes)</c> or <c>ecc (5,3)</c>.</summary>
    public string Name => System.NameOf(Layout);

    public StoreSetup In(TimeProvider time, IServerAccess? servers) => this with { System = System.In(time, servers) };

    /// <summary>
    /// True if the described tolerance is that of this very cluster. A bundled one, also if inherited, is that of the
    /// cluster that the harness would start, and says nothing about the one that the user runs.
    /// </summary>
    private bool IsDescribed => !IsAttached || System.Source.StatesTolerance;

    private string? InferredTitle { get; init; }

    public static StoreSetup Of(RunSpec spec)
    {
        var program = spec.Get(Flags.NodeProgram) ?? spec.Get(Flags.UpgradeFrom);
        var system = ImageChoice.SystemOf(spec).WithProgram(program).WithClient(spec.Get(Flags.ClientSetting));
        system.Source.HidePasswords();
        var isAttached = spec.Get(Flags.Cluster) == ClusterKind.Attach;
        var named = spec.Get(Flags.Nodes);
        var code = spec.Find(Flags.Code);
        var nodes = named?.Count ?? code?.Nodes ?? spec.Get(Flags.Sites)?.Nodes ?? system.DefaultNodes;
        var dataElements = code?.DataElements ?? DefaultDataElements(system, nodes);
        var level = spec.Find(Flags.Level) ?? (isAttached ? null : system.DefaultDurability);
        var settings = SystemSettings.None;
        foreach (var (option, flag) in Flags.OfStores)
        {
            settings = settings.With(option, (string?)spec.Boxed(flag));
        }

        return new StoreSetup(system, nodes, dataElements, settings, level)
        {
            IsAttached = isAttached,
            IsPreview = spec.Get(Flags.DryRun),
            IsSystemGiven = spec.Has(Flags.Strategy),
            IsCodeGiven = code is not null,
            InferredTitle = isAttached ? NodeChoice.InferredTitle(spec) : null,
            AttachTo = named?.Addresses ?? [],
            ClientSettings = spec.Get(Flags.ClientSetting),
            ChosenPromises = spec.Get(Flags.Promises),
            Caveats = isAttached ? [] : system.Client.CaveatsOf(nodes),
        };
    }

    /// <summary>Returns a majority of the nodes, but leaves one of two nodes for an erasure code's parity.</summary>
    private static int DefaultDataElements(SystemDescription system, int nodes)
    {
        var needsParity = nodes == 2 && system.Facts.Redundancy == Redundancy.ErasureCoding;
        return needsParity ? 1 : Math.Max(1, nodes - ((nodes - 1) / 2));
    }
}
