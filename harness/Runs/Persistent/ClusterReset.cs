using System.Globalization;
using Testbed.Client;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores;
using Testbed.Injectors;

namespace Testbed.Harness.Runs.Persistent;

/// <summary>
/// Tells the nodes of a LOST cluster to discard their data, and waits until they have formed a new cluster.
/// </summary>
internal static class ClusterReset
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(25);

    /// <summary>
    /// Resets the cluster and returns a one-line report. Throws <see cref="NodeControlException"/> if the cluster is
    /// not LOST or a node cannot be reset, and <see cref="UsageException"/> if the store does not support reset or the
    /// addresses do not match the cluster.
    /// </summary>
    /// <param name="addresses">The host:port address of every node.</param>
    /// <param name="certificates">The directory of the cluster's certificate, or null without TLS.</param>
    /// <param name="cancel">Cancels the operation. Nodes that were already reset stay reset.</param>
    public static async Task<string> RunAsync(
        IReadOnlyList<string> addresses, string? certificates, TimeProvider time, CancellationToken cancel)
    {
        NodeProbe[] probes = [.. addresses.Select(a => new NodeProbe(a, certificates))];
        try
        {
            var statuses = await time.PollAsync(Poll, AnswerTimeout, cancel)
                .UntilAsync(() => StatusesAsync(probes, cancel), all => all.All(status => status is not null));
            var incarnations = Check(addresses, statuses);
            var begun = time.GetTimestamp();
            var failures = await Task.WhenAll(probes.Select((p, i) => p.ResetAsync(incarnations[i], cancel)));
            var failed = Enumerable.Range(0, probes.Length).Where(i => failures[i] is not null)
                .Select(i => $"{NameOf(statuses[i])}: {failures[i]}").ToList();
            if (failed.Count > 0)
            {
                throw new NodeControlException(
                    Invariant($"{failed.Count} of {probes.Length} nodes were not reset, try again; ")
                    + string.Join("; ", failed));
            }

            statuses = await time.PollAsync(Poll, WaitTimeout - time.GetElapsedTime(begun), cancel)
                .UntilAsync(() => StatusesAsync(probes, cancel), IsFounded);
            if (!IsFounded(statuses))
            {
                throw new NodeControlException(
                    "all nodes were reset, but did not form a new cluster within "
                    + Invariant($"{WaitTimeout.TotalSeconds:F0} s: ") + Standings(statuses));
            }

            var took = time.GetElapsedTime(begun).TotalSeconds;
            return Invariant($"{probes.Length} nodes discarded their data; ")
                + Invariant($"the cluster is empty and serving again after {took:F2} s");
        }
        finally
        {
            foreach (var probe in probes)
            {
                probe.Dispose();
            }
        }
    }

    /// <summary>
    /// Validates the reset and returns each node's incarnation. Throws the same exceptions as <see cref="RunAsync"/>.
    /// </summary>
    internal static IReadOnlyList<uint> Check(
        IReadOnlyList<string> addresses, IReadOnlyList<NodeStatus?> statuses)
    {
        for (var i = 0; i < addresses.Count; i++)
        {
            if (statuses[i] is null)
            {
                throw new NodeControlException(
                    $"no response from {addresses[i]}; nothing was reset, because a reset needs every node");
            }
        }

        foreach (var status in statuses)
        {
            Require(KnownSystems.Of(status!.Strategy));
        }

        var names = statuses.Select(NameOf).Distinct(StringComparer.Ordinal).Count();
        if (names != addresses.Count || statuses.Any(s => s?.Number("nodes") != addresses.Count))
        {
            throw new UsageException(Invariant(
                $"--nodes: found {names} distinct nodes at {addresses.Count} addresses, but the cluster has ")
                + statuses[0]?.Text("nodes") ?? "");
        }

        if (statuses.All(s => s?.Rebuild is not { IsLost: true }))
        {
            throw new NodeControlException("the cluster is not LOST, so nothing was reset: "
                + Standings(statuses));
        }

        return [.. statuses.Select(s => (uint)(s?.Number("incarnation") ?? 0))];
    }

    /// <summary>Throws <see cref="UsageException"/> for a system whose nodes cannot be reset.</summary>
    internal static void Require(SystemDescription system)
    {
        if (system.BuiltIn is not { CanReset: true })
        {
            throw new UsageException(system.Name
                + " does not support reset; to discard the data and start over, run cluster down, then cluster up");
        }
    }

    private static bool IsFounded(NodeStatus?[] statuses) => statuses.All(s => s?.Rebuild is { IsReady: true });

    private static Task<NodeStatus?[]> StatusesAsync(
        NodeProbe[] probes, CancellationToken cancel) =>
        Task.WhenAll(
            probes.Select(async p => NodeStatus.Of(await p.StatusAsync(cancel))));

    private static string Standings(IReadOnlyList<NodeStatus?> statuses) =>
        string.Join(", ", statuses.Select(s =>
            s is null ? "one node does not respond" : $"{NameOf(s)} {s.Rebuild?.Standing}"));

    private static string NameOf(NodeStatus? status) => status?.Name ?? "";

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
