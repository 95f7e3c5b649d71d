using Testbed.Faults;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Evaluation;

/// <summary>Formats a run's store, workload and settings for titles and sentences.</summary>
internal static class RunWords
{
    private const int MaxListedStages = 4;

    /// <summary>Formats the store's name and size, such as <c>ECC (5,3)</c> or <c>Raft (5 nodes)</c>.</summary>
    public static string Store(Manifest m, string? label = null) =>
        $"{label ?? m.SystemFacts.Title} ({Size(m)})";

    /// <summary>
    /// Formats the workload name, such as <c>workload b</c> for <c>workloadb</c>. Adds the prefix "workload" unless the
    /// name already has it.
    /// </summary>
    public static string Workload(Manifest m)
    {
        const string Word = "workload";
        bool isSaid = m.Workload.StartsWith(Word, StringComparison.OrdinalIgnoreCase);
        return isSaid && m.Workload.Length == Word.Length + 1
            ? $"{Word} {char.ToLowerInvariant(m.Workload[^1])}"
            : isSaid ? m.Workload : $"{Word} {m.Workload}";
    }

    public static string Load(Manifest m) => m.Load switch
    {
        { IsPaced: false } => "closed loop",
        { Stages: { Count: <= MaxListedStages } stages } => "open loop " + string.Join(", then ", stages.Select(Rates)),
        { Stages: { } stages } => $"open loop {Rates(m.Load)} in {Units.Count(stages.Count, "stage")}",
        _ => $"open loop {Rates(m.Load)}",
    };

    public static string Rates(LoadStage stage) =>
        (stage.IsRamp ? Units.Rate(stage.FromPerSecond) + " to " : "") + Units.Rate(stage.ToPerSecond);

    /// <summary>Formats a constant rate, or the range of a load's stages.</summary>
    public static string Rates(LoadShape load) => load.Lowest < load.Peak
        ? $"{Units.Rate(load.Lowest)} to {Units.Rate(load.Peak)}" : Units.Rate(load.Peak);

    /// <summary>Formats the load, durability and cluster type for a subtitle.</summary>
    public static string Conditions(Manifest m) =>
        Load(m) + (m.Nodes == 0 ? "" : $" · durability {Durability(m)} · {Platform(m)}")
        + (NetworkText.Setting(m) is { } network ? " · " + network : "");

    /// <summary>Says whether the runs of a series are independent of each other.</summary>
    public static string ClusterOf(IEnumerable<Manifest> runs) => runs.Any(m => m.Cluster == ClusterKind.Attach.Name())
        ? "a running store (as earlier runs left it)" : "a fresh cluster";

    public static string Line(Manifest m) => $"{Store(m)} · {Workload(m)} · {Conditions(m)} · seed {m.Seed}";

    /// <summary>Returns the number of connections per load generator. The first release always used one.</summary>
    public static string Connections(Manifest m) => m.Options.GetValueOrDefault("connections") ?? "1";

    /// <summary>Returns the version that an external store reports, or null for built-in stores.</summary>
    public static string? Version(Manifest m) =>
        m.ClusterFacts.GetValueOrDefault("store")
        ?? (m.ClusterFacts.GetValueOrDefault("version") is { Length: > 0 } version ? version : null);

    /// <summary>Describes the run's store, workload, cluster and seed in one line.</summary>
    /// <param name="explains">True to explain the terms, for which a subtitle has no room.</param>
    public static string Setting(Manifest m, bool explains = false)
    {
        // If the harness started no nodes, it knows nothing about the cluster behind the client.
        string?[] cluster = m.Nodes == 0 ? [] :
        [
            $"durability {Durability(m)}{(explains ? Meaning(Durability(m)) : "")}", m.Attached?.Encryption,
            m.Options.GetValueOrDefault("reads") == "lease" ? "lease reads" : null,
            m.Options.GetValueOrDefault("settings"), NetworkText.Setting(m),
            Platform(m), m.NodeBuild.Length > 0 ? $"nodes {BuildWords.Of(m.NodeBuild)}" : null,
            Connections(m) == "1" ? null : $"{Connections(m)} connections",
            m.Options.GetValueOrDefault("pin_clients") == "true" ? "clients pinned to nodes" : null, Version(m),
        ];
        return string.Join("; ", [Design(m, explains), Workload(m), .. cluster.OfType<string>(), $"seed {m.Seed}"]);
    }

    private static string Design(Manifest m, bool explains)
    {
        string tolerance = m.Tolerance == 0 ? "tolerates no failed node" : $"tolerates {Units.Count(m.Tolerance, "failed node")}";
        if (m.SystemFacts.Redundancy == Redundancy.Replication)
        {
            // The number of an attached store's nodes does not say which of them can take over.
            bool isToleranceKnown = m.Nodes > 0 && m.Attached is null;
            return $"{m.SystemFacts.Title}, {Size(m)}" + (isToleranceKnown ? $", {tolerance}" : "");
        }

        string text = Store(m) + (m.Options.GetValueOrDefault("width") == "fixed" ? " of fixed width" : "") + $", {tolerance}";
        int ofCopies = (m.Nodes - 1) / 2;
        if (m.Tolerance != ofCopies)
        {
            text += $" (Raft with {m.Nodes} nodes: {ofCopies})";
        }

        return explains ? $"{text}; any {m.DataElements} of its {m.Nodes} nodes can rebuild a value" : text;
    }

    private static string Platform(Manifest m)
    {
        if (m.Cluster == ClusterKind.Attach.Name())
        {
            return m.HasRelay ? "already running, reached through a relay Pod" : "already running";
        }

        return m.Cluster == ClusterKind.Process.Name() ? "local processes" : $"{m.Cluster} cluster";
    }

    private static string Meaning(string durability) => durability switch
    {
        "memory" => " (writes are acknowledged from memory)",
        "os" => " (writes are acknowledged before they reach the disk)",
        "fsync" => " (writes are on disk when acknowledged)",
        _ => "",
    };

    /// <summary>Returns the level that an attached store reported, or else the level in the run's options.</summary>
    private static string Durability(Manifest m)
    {
        string level = m.Attached?.Durability ?? m.Durability;
        return level == default(Durability?).Word() ? "not reported by the store" : level;
    }

    /// <summary>Returns true if the store has more members than the run has addresses.</summary>
    private static bool HasOtherMembers(Manifest m) => m.Attached?.Members > m.Nodes;

    private static string Size(Manifest m)
    {
        if (HasOtherMembers(m))
        {
            return $"{m.Attached!.Members} members through {m.Nodes} {(m.Nodes == 1 ? "address" : "addresses")}";
        }

        if (m.SystemFacts.Redundancy == Redundancy.ErasureCoding)
        {
            return $"{m.Nodes},{m.DataElements}";
        }

        return m.Nodes == 0 ? "no nodes started" : Units.Count(m.Nodes, "node");
    }
}
