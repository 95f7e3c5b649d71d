using System.Globalization;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Runs.Persistent;

/// <summary>Describes the catch-up progress of a node in one line.</summary>
internal static class CatchUpProgress
{
    /// <summary>
    /// Returns a token that changes whenever the node makes progress. Client writes to other nodes do not affect it.
    /// </summary>
    public static string Mark(int node, IReadOnlyList<NodeStatus?> statuses)
    {
        string[] own =
        [
            "part", "applied_index", "snapshots_installed", "standing", "slots_ready", "rebuilt_bytes",
            "missing_elements",
        ];
        return string.Join(' ', own.Select(name => statuses[node]?.Text(name) ?? "")
            .Concat(statuses.Select(status => status?.Text("snapshot_bytes_sent") ?? "")));
    }

    public static string Of(int node, IReadOnlyList<NodeStatus?> statuses)
    {
        var status = statuses[node];
        long Number(string name) => status?.Number(name) ?? 0;
        var how = status is null ? "does not answer"
            : status.Strategy.Length == 0 ? "is not ready"
            : KnownSystems.Of(status.Strategy).Facts.HasLeader
            ? Invariant($"{status.Text("part")}, has applied {Number("applied_index"):N0} of ")
                + Invariant($"{Commit(statuses):N0} entries, {Number("snapshots_installed")} snapshots")
            : status.Rebuild is { CameBackEmpty: true, IsReady: false } rebuild
            ? Invariant($"{rebuild.Standing}, {rebuild.SlotsReady} of {rebuild.Slots} slots, ")
                + Invariant($"{rebuild.RebuiltBytes / 1e6:F1} MB{Left(rebuild)}")
            : Invariant($"comparing keys with its peers, {Number("missing_elements"):N0} elements missing");
        return Invariant($"n{node} is catching up: {how}");
    }

    private static string Left(RebuildStatus rebuild) =>
        rebuild.LeftMillis > 0 ? Invariant($", about {rebuild.LeftMillis / 1e3:F0} s left") : "";

    private static long Commit(IReadOnlyList<NodeStatus?> statuses) =>
        statuses.Max(s => s?.Number("commit_index") ?? 0);

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
