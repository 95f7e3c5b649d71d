using System.Text;
using Testbed.Harness.Machine.Timing;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load.Replicas;

/// <summary>
/// Compares replicas by reading every key from each node, then rereading the keys that differ until the replicas agree
/// or stop converging. Identical replicas need only one pass and no waiting.
/// </summary>
internal sealed class ReplicaComparer(ReplicaReader read, WorkloadSpec workload, RunClock clock)
{
    private const int MinKeysAtOnce = 8;
    private const int MaxKeysAtOnce = 256;
    private const int MaxBytesAtOnce = 4 << 20;
    private const int Attempts = 3;
    private const long PauseNanos = 100_000_000;

    /// <summary>A batch that takes this long, and twice as long as the quickest one, was too large.</summary>
    private const long SlowBatchNanos = 500_000_000;

    /// <summary>Replicas that are still converging get up to this multiple of the settle time.</summary>
    private const int MaxExtension = 3;

    /// <summary>A node is skipped for the rest of a pass once its failed reads have taken this long.</summary>
    private const long MaxWastedNanos = 10_000_000_000;

    private readonly KeyFormat _keys = workload.CreateKeyFormat();

    /// <summary>The shard of each node, or null if that is unknown.</summary>
    public IReadOnlyList<string?>? Shards { get; init; }

    /// <param name="gaps">For each node, the reason why it cannot be queried, or null if it can.</param>
    /// <param name="settleNanos">The time without progress after which differences count as permanent.</param>
    public async Task<ReplicaComparison> CompareAsync(
        IReadOnlyList<ReplicaGapKind?> gaps, IEnumerable<long> keys, long settleNanos, CancellationToken cancel)
    {
        var tally = new ReplicaTally(gaps, Shards);
        await AskAsync(tally, keys, isAgain: false, cancel);
        var differing = tally.Differing;
        var begun = clock.NowNanos;
        var askedAt = begun;
        var closerAt = begun;
        var changesWhenCloser = 0L;
        while (differing.Count > 0 && askedAt - closerAt < settleNanos && askedAt - begun < MaxExtension * settleNanos)
        {
            // Spend at most half of the time reading, so that the nodes have time to catch up.
            var now = clock.NowNanos;
            await clock.DelayUntilAsync(now + Math.Max(PauseNanos, now - askedAt), cancel);
            askedAt = clock.NowNanos;
            await AskAsync(tally, differing, isAgain: true, cancel);
            var left = tally.Differing;
            if (left.Count < differing.Count)
            {
                closerAt = clock.NowNanos;
                changesWhenCloser = tally.Changes;
            }

            differing = left;
        }

        var result = tally.Result(_keys.Text, askedAt - begun, isSettled: askedAt - closerAt >= settleNanos);
        return result with { StoodStill = result.State == ReplicaState.Differ && tally.Changes == changesWhenCloser };
    }

    private async Task AskAsync(ReplicaTally tally, IEnumerable<long> keys, bool isAgain, CancellationToken cancel)
    {
        var wastedNanos = new long[tally.Count];
        foreach (var batch in Batches(keys))
        {
            byte[][] names = [.. batch.Select(key => Encoding.ASCII.GetBytes(_keys.Text(key)))];
            var asking = Enumerable.Range(0, tally.Count).Select(node => ReadAsync(node, names));
            tally.Add(batch, await Task.WhenAll(asking));
        }

        // Retries only the keys that got no response.
        async Task<ReplicaAnswers> ReadAsync(int node, byte[][] names)
        {
            var holdings = Array.ConvertAll(names, _ => Holding.Unanswered);
            var open = Enumerable.Range(0, tally.CanAsk(node) ? names.Length : 0).ToList();
            var mayBeForwarded = false;
            for (var attempt = 0; attempt < Attempts && open.Count > 0 && wastedNanos[node] < MaxWastedNanos; attempt++)
            {
                var from = clock.NowNanos;
                if (attempt > 0)
                {
                    await clock.DelayUntilAsync(from + PauseNanos, cancel);
                }

                var answers = await read(node, [.. open.Select(i => names[i])], isAgain, cancel);
                foreach (var (index, holding) in open.Zip(answers.Holdings))
                {
                    holdings[index] = holding;
                }

                mayBeForwarded |= answers.MayBeForwarded;
                open.RemoveAll(index => holdings[index] != Holding.Unanswered);
                wastedNanos[node] += open.Count > 0 ? clock.NowNanos - from : 0;
            }

            return new ReplicaAnswers(holdings, mayBeForwarded);
        }
    }

    /// <summary>
    /// Returns batches that grow while the caller reads them quickly. A large one makes the clients open their whole
    /// pools, and those logins can keep a small cluster from answering in time.
    /// </summary>
    private IEnumerable<long[]> Batches(IEnumerable<long> keys)
    {
        var largest = Math.Clamp(MaxBytesAtOnce / workload.MaxValueBytes, 1, MaxKeysAtOnce);
        var smallest = Math.Min(MinKeysAtOnce, largest);
        var size = smallest;
        var quickest = long.MaxValue;
        List<long> batch = [];
        foreach (var key in keys)
        {
            if (batch.Count == size)
            {
                var from = clock.NowNanos;
                yield return [.. batch];
                var took = clock.NowNanos - from;
                quickest = Math.Min(quickest, took);
                var wasSlow = took > Math.Max(SlowBatchNanos, 2 * quickest);
                size = Math.Clamp(wasSlow ? size / 2 : size * 2, smallest, largest);
                batch.Clear();
            }

            batch.Add(key);
        }

        if (batch.Count > 0)
        {
            yield return [.. batch];
        }
    }
}
