using Testbed.Faults;
using Testbed.Operations;
using Testbed.Reports;

namespace Testbed.Harness.Series.Hunting;

internal enum ClientMode
{
    /// <summary>One client of the store, which follows the leader.</summary>
    Shared,

    /// <summary>Sessions that stay with their node.</summary>
    Pinned,

    /// <summary>Several clients, of which some still ask a deposed leader.</summary>
    Independent,
}

/// <summary>What a hunt may choose from.</summary>
/// <param name="Clusters">The first gets most runs.</param>
/// <param name="Workloads">In the order of their promise to find something.</param>
internal sealed record HuntScope(IReadOnlyList<HuntCluster> Clusters, IReadOnlyList<HuntWorkload> Workloads)
{
    /// <summary>The values of the settings to vary, by name.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Settings { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();

    public IReadOnlyList<FaultKind> Actions { get; init; } = [];

    /// <summary>What faults can wait for.</summary>
    public IReadOnlyList<EventKind> Events { get; init; } = [];

    /// <summary>Runs at a time, which share the machine.</summary>
    public int Jobs { get; init; } = 1;

    /// <summary>Those that are made to find bugs. If the user allows none of them, the first workload.</summary>
    public IReadOnlyList<HuntLoad> Loads =>
    [
        .. HuntLoad.ForBugs.Where(load => Workloads.Any(each => each.Name == load.Workload))
            .DefaultIfEmpty(new HuntLoad(Workloads[0].Name)),
    ];

    /// <summary>The scope by the names that a report uses.</summary>
    public HuntChoices Choices => new(
        [.. Clusters.Select(cluster => cluster.Name)],
        [.. Workloads.Select(workload => workload.Name)],
        [.. Workloads.SelectMany(workload => workload.Modes).Distinct().Select(Trial.NameOf)],
        [.. Clusters.SelectMany(cluster => cluster.Kinds).Distinct().Select(kind => kind.Name)])
    {
        Actions = [.. Actions.Select(action => action.Name)],
        Settings = [.. Settings.SelectMany(each => each.Value, (each, value) => NameOf(new(each.Key, value)))],
    };

    public static string NameOf(KeyValuePair<string, string> setting) => $"{setting.Key}={setting.Value}";
}

internal sealed record HuntWorkload(string Name, IReadOnlyList<ClientMode> Modes);

/// <summary>A size and a level of the store, and which faults it promises to survive there. Pure.</summary>
/// <param name="Limits">Those of any run, which know what can be injected.</param>
/// <param name="CanRejoin">An empty node finds its way back even amid other faults.</param>
internal sealed record HuntCluster(Durability Level, FaultLimits Limits, bool CanRejoin)
{
    public IReadOnlyList<FaultKind> Kinds => field ??= [.. FaultKinds.All.Where(kind => WhyNot(kind) is null)];

    public string Name => $"{Units.Count(Limits.Nodes, "node")} at {Level.Word()}";

    public bool HasFiles => Level > Durability.Memory;

    /// <summary>A level with a log promises to keep what was acknowledged, however many nodes fail at once.</summary>
    public bool SurvivesOutage => HasFiles;

    /// <summary>Why a fault cannot be injected, or a loss under it would be no bug; null: it can be given.</summary>
    public string? WhyNot(FaultKind kind)
    {
        if (Limits.WhyNot(kind) is { } why)
        {
            return why;
        }

        if (Limits.Nodes == 1 && kind.Links is { Clients: false })
        {
            return "one node has no links to other nodes";
        }

        if (Level < kind.SurvivedAt)
        {
            return $"level {Level.Word()} does not promise to survive it";
        }

        var losesData = kind.Harm == DataHarm.Damages || kind.Empties || kind.IsMembership
            || (kind.EndsNode && !HasFiles);
        if (losesData && Limits.Tolerance == 0)
        {
            return $"{Limits.ClusterName} has no copy to spare";
        }

        var isOutage = kind.TakesAway && Limits is { Tolerance: 0, Nodes: > 1 };
        return isOutage && !SurvivesOutage ? $"{Limits.ClusterName} tolerates no failure" : null;
    }
}

/// <summary>One run of a hunt.</summary>
internal sealed record Trial(HuntCluster Cluster, HuntLoad Load, ClientMode Mode, ulong Seed)
{
    public IReadOnlyList<string> Faults { get; init; } = [];

    public long DurationNanos { get; init; }

    /// <summary>Null: a closed loop.</summary>
    public double? RatePerSecond { get; init; }

    public bool AllowsOutage { get; init; }

    /// <summary>True if the run measures the store's failover and restart times, before the search begins.</summary>
    public bool IsTimingRun { get; init; }

    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>What it is for; null: the kinds of its faults say that.</summary>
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
