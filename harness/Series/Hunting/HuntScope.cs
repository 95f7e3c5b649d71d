using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Hunting;

internal enum ClientMode
{
    /// <summary>All requests share one client, which sends them to the current leader.</summary>
    Shared,

    /// <summary>Sessions that are each pinned to one node.</summary>
    Pinned,

    /// <summary>Several independent clients, some of which may still use a deposed leader.</summary>
    Independent,
}

/// <summary>The search space of a hunt.</summary>
/// <param name="Clusters">The cluster configurations. The first gets the most runs.</param>
/// <param name="Workloads">The workloads, starting with those most likely to find a bug.</param>
internal sealed record HuntScope(IReadOnlyList<HuntCluster> Clusters, IReadOnlyList<HuntWorkload> Workloads)
{
    /// <summary>
    /// The store settings that the hunt varies, as a map from each setting's name to its possible values.
    /// </summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Settings { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();

    public IReadOnlyList<FaultKind> Actions { get; init; } = [];

    /// <summary>The kinds of events that can trigger a fault.</summary>
    public IReadOnlyList<EventKind> Events { get; init; } = [];

    /// <summary>The number of concurrent runs on this machine.</summary>
    public int Jobs { get; init; } = 1;

    /// <summary>The time after the budget in which the last run must end.</summary>
    public long OvertimeNanos { get; init; } = long.MaxValue;

    /// <summary>
    /// The entries of <c>HuntLoad.ForBugs</c> that the user's options allow or, if there are none, the first allowed
    /// workload.
    /// </summary>
    public IReadOnlyList<HuntLoad> Loads =>
    [
        .. HuntLoad.ForBugs.Where(load => Workloads.Any(each => each.Name == load.Workload))
            .DefaultIfEmpty(new HuntLoad(Workloads[0].Name)),
    ];

    /// <summary>The search space as lists of names, for the report.</summary>
    public HuntChoices Choices => new(
        [.. Clusters.Select(cluster => cluster.Name)],
        [.. Workloads.Select(workload => workload.Name)],
        [.. Workloads.SelectMany(workload => workload.Modes).Distinct().Select(Trial.NameOf)],
        [.. Clusters.SelectMany(cluster => cluster.Kinds).Distinct().Select(kind => kind.Name)])
    {
        Actions = [.. Actions.Select(action => action.Name)],
        Pairs = [.. new PairSearch(Clusters[0]).Names],
        Settings = [.. Settings.SelectMany(each => each.Value, (each, value) => NameOf(new(each.Key, value)))],
    };

    public static string NameOf(KeyValuePair<string, string> setting) => $"{setting.Key}={setting.Value}";

    /// <summary>Returns the given load if the store and the user's options allow it, and otherwise the first.</summary>
    public HuntLoad LoadLike(HuntLoad wanted) => Loads.Contains(wanted) ? wanted : Loads[0];

    public IReadOnlyList<ClientMode> ModesOf(HuntLoad load) =>
        Workloads.First(each => each.Name == load.Workload).Modes;

    /// <summary>
    /// Returns the best client mode that the workload supports. Clients pinned to one node are preferred, because only
    /// they keep using a deposed leader or a lagging follower.
    /// </summary>
    public ClientMode PreferredMode(HuntLoad load) =>
        ModesOf(load).MaxBy(mode => mode switch { ClientMode.Pinned => 2, ClientMode.Independent => 1, _ => 0 });
}

internal sealed record HuntWorkload(string Name, IReadOnlyList<ClientMode> Modes);

/// <summary>
/// A cluster configuration (size and durability level), and the faults that the store must survive in that
/// configuration.
/// </summary>
/// <param name="Limits">The limits that determine which faults can be injected in this cluster.</param>
/// <param name="CanRejoin">True if an empty node can rejoin even while other faults are active.</param>
internal sealed record HuntCluster(Durability Level, FaultLimits Limits, bool CanRejoin)
{
    public IReadOnlyList<FaultKind> Kinds => field ??= [.. FaultKinds.All.Where(kind => WhyNot(kind) is null)];

    public string Name => $"{Units.Count(Limits.Nodes, "node")} at {Level.Word()}";

    public bool HasElections => Limits is { HasLeader: true, Tolerance: > 0 };

    public bool HasFiles => Level > Durability.Memory;

    /// <summary>
    /// True if the durability level guarantees that acknowledged writes survive even when all nodes fail at once.
    /// </summary>
    public bool SurvivesOutage => HasFiles && !NeedsOperator;

    /// <summary>True if failures beyond the tolerance can leave the nodes waiting for an operator.</summary>
    public bool NeedsOperator { get; init; }

    /// <inheritdoc cref="Stores.SystemDescription.MaxFailoverNanos"/>
    public long? MaxFailoverNanos { get; init; }

    /// <summary>
    /// Explains why a fault is skipped: it cannot be injected, or the store need not survive it. Returns null if the
    /// fault can be used.
    /// </summary>
    public string? WhyNot(FaultKind kind)
    {
        if (Limits.WhyNot(kind) is { } why)
        {
            return why;
        }

        if (Limits.Nodes == 1 && kind.Links is { Clients: false })
        {
            return "a single node has no links to other nodes";
        }

        if (Level < kind.SurvivedAt)
        {
            return $"durability level '{Level.Word()}' does not guarantee that data survives this fault";
        }

        var losesData = kind.Harm == DataHarm.Damages || kind.Empties || kind.IsMembership
            || (kind.EndsNode && !HasFiles);
        if (losesData && Limits.Tolerance == 0)
        {
            return $"{Limits.ClusterName} cannot tolerate losing a node's data";
        }

        var isOutage = kind.TakesAway && Limits is { Tolerance: 0, Nodes: > 1 };
        return isOutage && !SurvivesOutage ? $"{Limits.ClusterName} cannot tolerate a node failure" : null;
    }
}

/// <summary>One run of a hunt.</summary>
internal sealed record Trial(HuntCluster Cluster, HuntLoad Load, ClientMode Mode, ulong Seed)
{
    public IReadOnlyList<string> Faults { get; init; } = [];

    public long DurationNanos { get; init; }

    public LoadShape Shape { get; init; } = LoadShape.Max;

    public bool AllowsOutage { get; init; }

    /// <summary>The value of <c>--failover-wait</c>, or null if the faults have fixed lengths.</summary>
    public long? FailoverWaitNanos { get; init; }

    /// <summary>The fault kind of the battery's test that this run performs, or null for any other run.</summary>
    public FaultKind? BatteryFault { get; init; }

    /// <summary>The pair of faults that this run repeats, or null for any other run.</summary>
    public OrderedPair? Pair { get; init; }

    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>A short description of the run's purpose. If null, its fault kinds are shown instead.</summary>
    public string? Theme { get; init; }

    public string Clients => NameOf(Mode);

    public static string NameOf(ClientMode mode) => mode.ToString().ToLowerInvariant();

    public override string ToString()
    {
        const int MaxKinds = 3;
        var kinds = Faults.CountBy(text => text.Split(':')[0]).OrderByDescending(each => each.Value).ToList();
        var faults = string.Join(" + ", kinds.Take(MaxKinds).Select(each => each.Key))
            + (kinds.Count > MaxKinds ? FormattableString.Invariant($" + {kinds.Count - MaxKinds} more") : "");
        return $"{Units.Count(Cluster.Limits.Nodes, "node")}, {Load.Workload}, {Theme ?? faults}";
    }
}
