using System.Diagnostics;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Operations;

namespace Testbed.Harness.Runs.DataSets;

/// <summary>
/// Puts or deletes many records with several requests in flight. A request is one of the store's batches, or a single
/// record if the client has no batches.
/// </summary>
internal sealed class BatchPipeline
{
    private const int MaxBatchRecords = 1000;
    private const int MaxBatchBytes = 512 << 10;
    private const int MaxBatchesAtOnce = 4;
    private const int MaxRecordsAtOnce = 1024;
    private const int MaxBytesAtOnce = 16 << 20;

    private readonly IKvClient _client;
    private readonly RequestKind _kind;
    private readonly TimeSpan _timeout;

    /// <param name="recordBytes">The maximum size of a key together with its value.</param>
    public BatchPipeline(DataSetStore store, RequestKind kind, int recordBytes)
    {
        _client = store.Client;
        _kind = kind;
        _timeout = store.Timeout;
        var atOnce = Math.Clamp(MaxBytesAtOnce / recordBytes, 1, MaxRecordsAtOnce);
        if (_client is IBatchClient { AcceptsBatches: true })
        {
            BatchRecords = Math.Clamp(MaxBatchBytes / recordBytes, 1, MaxBatchRecords);
            atOnce = Math.Min(atOnce, MaxBatchesAtOnce);
            _timeout *= 6;
        }

        RequestsAtOnce = Math.Min(atOnce, store.Options.Clients);
    }

    public int BatchRecords { get; } = 1;

    /// <summary>The size of the window. A batch is drawn only after the one this far before it has succeeded.</summary>
    public int RequestsAtOnce { get; }

    /// <summary>
    /// Sends the batches, and yields their results in order. The first failure is the last result. Cancellation only
    /// stops new requests. No request is in flight when the enumeration ends.
    /// </summary>
    public async IAsyncEnumerable<BatchResult> SendAsync(
        IEnumerable<KvEntry[]> batches,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancel)
    {
        var inFlight = new Queue<Task<BatchResult>>();
        using var next = batches.GetEnumerator();
        try
        {
            BatchResult? last = null;
            while (last?.Problem is null)
            {
                while (inFlight.Count < RequestsAtOnce && !cancel.IsCancellationRequested && next.MoveNext())
                {
                    inFlight.Enqueue(SendAsync(next.Current));
                }

                if (!inFlight.TryDequeue(out var oldest))
                {
                    yield break;
                }

                last = await oldest.ConfigureAwait(false);
                yield return last;
            }
        }
        finally
        {
            await Task.WhenAll(inFlight).ConfigureAwait(false);
        }
    }

    private async Task<BatchResult> SendAsync(KvEntry[] records)
    {
        var start = Stopwatch.GetTimestamp();
        var answer = await new BatchWrite(_kind, records, _timeout).SendAsync(_client).ConfigureAwait(false);
        var isDone = answer.Outcome == Outcome.Ok || (_kind, answer.Outcome) is (RequestKind.Delete, Outcome.NotFound);
        return new BatchResult(
            records.Length, Stopwatch.GetElapsedTime(start), isDone ? null : answer.Reason ?? "no response");
    }
}

/// <param name="Problem">The reason for a failed or unknown outcome, or null on success.</param>
internal sealed record BatchResult(int Records, TimeSpan Latency, string? Problem);
