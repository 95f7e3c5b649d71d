using Testbed.Faults;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Formats a run's store, workload and settings for titles and sentences.</summary>
internal static class RunWords
{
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

    public static string Load(Manifest m) =>
        m.OfferedRate is double rate ? $"open loop {Units.Rate(rate)}" : "closed loop";

    /// <summary>Formats the load, durability and cluster type for a subtitle.</summary>
    public static string Conditions(Manifest m) =>
        Load(m) + (m.Nodes == 0 ? "" : $" · durability {Durability(m)} · {m.Cluster} cluster");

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
    public static string Setting(Manifest m)
    {
        int ofCopies = (m.Nodes - 1) / 2;
        string store = m.SystemFacts.Redundancy == Redundancy.Replication
            ? $"{m.SystemFacts.Title}, {Size(m)}" + (m.Nodes == 0 || HasOtherMembers(m) ? "" : $", tolerates {m.Tolerance}")
            : Store(m) + (m.Options.GetValueOrDefault("width") == "fixed" ? " of fixed width" : "")
                + $", tolerates {m.Tolerance}"
                + (m.Tolerance == ofCopies ? "" : $" (Raft with {m.Nodes} nodes: {ofCopies})");

        // If the harness started no nodes, it knows nothing about the cluster behind the client.
        string?[] cluster = m.Nodes == 0 ? [] :
        [
            $"durability {Durability(m)}", m.Attached?.Encryption,
            m.Options.GetValueOrDefault("reads") == "lease" ? "lease reads" : null,
            m.Options.GetValueOrDefault("settings"),
            $"{m.Cluster} cluster", m.NodeBuild.Length > 0 ? $"nodes {BuildWords.Of(m.NodeBuild)}" : null,
            Connections(m) == "1" ? null : $"{Connections(m)} connections",
            m.Options.GetValueOrDefault("pin_clients") == "true" ? "clients pinned to nodes" : null, Version(m),
        ];
        return string.Join("; ", [store, Workload(m), .. cluster.OfType<string>(), $"seed {m.Seed}"]);
    }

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
