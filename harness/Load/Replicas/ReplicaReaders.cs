using Testbed.Client;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Load.Replicas;

/// <summary>One node's state for each key in a batch.</summary>
/// <param name="MayBeForwarded">True if the node may have forwarded the reads instead of serving them locally.</param>
internal sealed record ReplicaAnswers(Holding[] Holdings, bool MayBeForwarded = false);

/// <param name="isAgain">True if these keys differed in an earlier pass.</param>
internal delegate Task<ReplicaAnswers> ReplicaReader(int node, byte[][] keys, bool isAgain, CancellationToken cancel);

internal static class ReplicaReaders
{
    // The timeout is long because the first read may have to wait for an external client program to start.
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Creates a reader that uses a client pinned to each node.</summary>
    public static ReplicaReader Through(Func<int, IKvClient> pinned) => async (node, keys, _, cancel) =>
    {
        var client = pinned(node);
        var reads = await Task.WhenAll(keys.Select(key => client.ReadReplicaAsync(key, ReadTimeout))).WaitAsync(cancel);
        return new ReplicaAnswers(
            [.. reads.Zip(keys, (read, key) => Held(node, read, key))], reads.Any(read => read.MayBeForwarded));
    };

    /// <summary>
    /// Creates a reader for the local state of built-in nodes. An erasure-coded node may legitimately miss writes that
    /// a quorum accepted without it, until anti-entropy runs minutes later. Rereading keys that differ therefore
    /// triggers the repair immediately.
    /// </summary>
    public static ReplicaReader Peeking(IReadOnlyList<NodeProbe> probes) => async (node, keys, isAgain, cancel) =>
    {
        var states = await probes[node].PeekAsync(keys, repair: isAgain, cancel);
        var holdings = states?.Select(state => Held(state.Mark, state.Head.Span));
        return new ReplicaAnswers([.. holdings ?? keys.Select(_ => Holding.Unanswered)]);
    };

    private static Holding Held(ulong mark, ReadOnlySpan<byte> head)
    {
        if (mark == 0)
        {
            return new Holding(HoldingKind.Absent);
        }

        if (head.IsEmpty)
        {
            return new Holding(HoldingKind.Version, Mark: mark);
        }

        return RecordValue.Claimed(head) is { } identity
            ? new Holding(HoldingKind.Value, identity, mark)
            : new Holding(HoldingKind.Corrupt);
    }

    private static Holding Held(int node, KvResult read, byte[] key)
    {
        if (read.Outcome is not (Outcome.Ok or Outcome.NotFound))
        {
            return Holding.Unanswered;
        }

        if (read.Node != node)
        {
            return new Holding(HoldingKind.Elsewhere);
        }

        if (read.Outcome == Outcome.NotFound)
        {
            return new Holding(HoldingKind.Absent);
        }

        return RecordValue.Check(read.Value.Span, RecordValue.HashKey(key), out var identity) == RecordCheck.Whole
            ? new Holding(HoldingKind.Value, identity)
            : new Holding(HoldingKind.Corrupt);
    }
}
