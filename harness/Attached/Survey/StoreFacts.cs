using Testbed.Checker;
using Testbed.Clients;
using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Options.Parts;
using Testbed.Results;

namespace Testbed.Harness.Attached.Survey;

/// <summary>
/// The facts about a run's store. For a cluster that the harness starts, they follow from its setup. For an attached
/// store, <see cref="StoreSurvey"/> replaces the setup's values with those that the store reports.
/// </summary>
internal sealed record StoreFacts : StoreSetup
{
    public StoreFacts(StoreSetup setup)
        : base(setup)
    {
    }

    /// <summary>
    /// The number of initial members that an attached cluster reports. 0 means that all nodes are initial members.
    /// </summary>
    public int Founders { get; init; }

    /// <summary>The build that the nodes report, or null if it is determined from the program file.</summary>
    public string? NodeBuild { get; init; }

    /// <summary>The configuration that an attached external store reports, or null.</summary>
    public AttachedStore? Attached { get; init; }

    /// <summary>The user's containers that run the nodes. There may then be fewer addresses than nodes.</summary>
    public FoundContainers? Containers { get; init; }

    /// <summary>The measured distance to an attached store, or that of the run's own network, or null.</summary>
    public Distance? Distance { get; init; }

    /// <summary>True if an attached server acknowledges the writes of all its users from memory.</summary>
    public bool IsInMemory { get; init; }

    /// <inheritdoc cref="NodeSurvey.LosesAtShutdown"/>
    public bool LosesAtShutdown { get; init; }

    /// <inheritdoc cref="NodeSurvey.NeedsReplicas"/>
    public bool NeedsReplicas { get; init; }

    /// <inheritdoc cref="NodeSurvey.SuccessorNeedsDelayed"/>
    public bool SuccessorNeedsDelayed { get; init; }

    /// <summary>The names of the nodes that are configured to stay behind, by their numbers.</summary>
    public IReadOnlyDictionary<int, string> Delayed { get; private init; } = new Dictionary<int, string>();

    /// <inheritdoc cref="Clients.NodeSurvey.HasShards"/>
    public bool HasShards { get; init; }

    /// <inheritdoc cref="NodeSurvey.Usual"/>
    public UsualSetting? Usual { get; init; }

    /// <summary>The addresses at which the run also writes over new connections. The planner chooses them.</summary>
    public IReadOnlyList<string> FreshAddresses { get; init; } = [];

    /// <summary>True if the run also writes over one connection that it keeps until the server ends it.</summary>
    public bool KeepsConnection { get; init; }

    public bool HasSideWrites => FreshAddresses.Count > 0 || KeepsConnection;

    /// <summary>Returns the user's name for a node's id. Any other name stays as it is.</summary>
    public string Shown(string name) => Enumerable.Range(0, Nodes)
        .Where(node => LinkPlan.NodeName(node) == name).Select(NameOf).FirstOrDefault() ?? name;

    /// <summary>The lines that say which nodes and defaults were found. They are shown before the run, too.</summary>
    public IReadOnlyList<string> NodeNotes { get; init; } = [];

    /// <summary>Remarks on the store's configuration.</summary>
    public IReadOnlyList<string> Remarks { get; init; } = [];

    /// <summary>The lines about the store in the run's summary.</summary>
    public IEnumerable<string> Notes =>
        Caveats.Count > 0 && ConfiguredPromises.Note(System.Facts.Promises, Caveats) is { } weakened
            ? [.. NodeNotes, .. Remarks, weakened] : [.. NodeNotes, .. Remarks];

    public override int? Tolerance =>
        System.BuiltIn is not null ? System.Tolerates(Layout) : base.Tolerance ?? Attached?.Tolerance;

    /// <summary>
    /// The number of nodes that faults may take down at once without <c>--allow-outage</c>. This is a policy, not a
    /// fact: whether a user's containers fail over is for the run to find out, so it may always take down one.
    /// </summary>
    public int MaxDown
    {
        get
        {
            if (Containers is null)
            {
                // A single address with several members behind it is a proxy, or the primary of replicas.
                var hasOthers = Nodes == 1 && Attached?.Members > 1;
                return hasOthers ? 1 : System.Tolerates(Layout);
            }

            // Any two nodes of a sharded store may be the only ones of a shard.
            var minority = System.Facts.IsSharded ? 1 : (Nodes - 1) / 2;
            return Math.Max(1, Tolerance ?? minority);
        }
    }

    /// <summary>True unless it is certain that no other node can take over from the leader.</summary>
    public bool MayFailOver => System.Facts.HasLeader && (Tolerance is { } known ? known > 0 : Nodes > 1);

    /// <summary>Returns the name by which the user knows a node: its container, its address, or else its id.</summary>
    public string NameOf(int node)
    {
        if (Containers is not null)
        {
            return Containers.Nodes[node].ShortName;
        }

        var hasAddress = System.BuiltIn is null && Nodes > 1 && AttachTo.Count == Nodes;
        return hasAddress ? AttachTo[node] : FormattableString.Invariant($"n{node}");
    }

    /// <inheritdoc cref="IPodAddresses.NameTunnels"/>
    public string NameTunnels(string text) => Containers?.Pods?.Addresses.NameTunnels(text) ?? text;

    /// <summary>Says what the roles of this store's nodes can prove.</summary>
    public RoleRules RoleRules()
    {
        // A configuration that keeps every write waits for other nodes. The user's --promises change nothing there.
        var kept = ConfiguredPromises.Of(System.Facts.Promises, Caveats);
        var waitsForOthers = NeedsReplicas || kept.Has(Promise.Linearizable) || kept.Has(Promise.NoLostWrites);

        // A single address may be a name that moves between servers, none of which reports the others.
        var mayHideMembers = Containers is null && Nodes == 1;
        return new RoleRules
        {
            HasOnePrimary = System.Facts is { HasLeader: true, IsSharded: false } && !HasShards
                && Containers?.Writers is not (WriterLayout.Sharded or WriterLayout.All),
            CommitsAlone = System.CommitsAlone && !waitsForOthers,
            SeesNodes = !IsAttached || Containers is not null,
            HidesMembers = IsAttached && (mayHideMembers || Attached?.Members > Nodes),
            KnowsAllMembers = !mayHideMembers
                && (Attached?.Members is { } members ? members <= Nodes : Containers is not null),
        };
    }

    /// <summary>
    /// Gives the client the setting that an application has. A user who chose that setting keeps it, and one who stated
    /// promises, also in a description, keeps the client's choice for them.
    /// </summary>
    public StoreFacts WithUsualSetting(bool hasTransactions)
    {
        if (Usual is null || ChosenPromises is not null || System.Source.Path is not null)
        {
            return this;
        }

        if (ClientSettings.ContainsKey(Usual.Name) || (Usual.IsForTransactions && !hasTransactions))
        {
            return this;
        }

        Dictionary<string, string> settings = new(ClientSettings) { [Usual.Name] = Usual.Value };
        return this with
        {
            System = System.WithClient(settings).WithRoundTrip(System.RoundTrip),
            ClientSettings = settings,
            Caveats = Usual.Caveat is null ? Caveats : [.. Caveats, Usual.Caveat],
            NodeNotes = [.. NodeNotes, Usual.Note],
        };
    }

    /// <param name="nodes">The name of each node, with its <see cref="ServerDescription.Delay"/>.</param>
    public StoreFacts WithDelays(IEnumerable<(string Name, TimeSpan Delay)> nodes, bool hasFaults)
    {
        var delayed = nodes.Index().Where(each => each.Item.Delay > TimeSpan.Zero).ToList();
        var notes = delayed.ConvertAll(each => $"{each.Item.Name} (n{each.Index}) is configured to stay "
            + $"{DurationText.Format((long)each.Item.Delay.TotalNanoseconds)} behind, so its data is not compared");
        if (hasFaults && SuccessorNeedsDelayed)
        {
            notes.Add("WARNING: while the primary is down, a majority needs a delayed member, so writes will wait for it");
        }

        return this with
        {
            Delayed = delayed.ToDictionary(each => each.Index, each => each.Item.Name),
            NodeNotes = [.. NodeNotes, .. notes],
        };
    }

    public StoreFacts WithAddresses(IReadOnlyList<string> addresses, IEnumerable<string> notes) =>
        this with { AttachTo = addresses, Nodes = addresses.Count, NodeNotes = [.. NodeNotes, .. notes] };
}
