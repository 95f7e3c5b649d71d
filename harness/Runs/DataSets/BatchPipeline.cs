using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness.Planning.DataSets;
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

    /// <summary>The size of a batch if the requests in flight count against the limit of a server.</summary>
    private const int MaxGentleBatchBytes = 64 << 10;

    private const int ShrinkFactor = 4;

    private readonly DataSetStore _store;
    private readonly RequestKind _kind;
    private readonly int _maxRecords;
    private bool _hasSucceeded;

    /// <param name="recordBytes">The maximum size of a key together with its value.</param>
    /// <param name="maxInFlight">The most records in flight for which the server has space, or null for no limit.</param>
    public BatchPipeline(DataSetStore store, RequestKind kind, int recordBytes, int? maxInFlight = null)
    {
        _store = store;
        _kind = kind;
        _maxRecords = Math.Clamp(MaxBytesAtOnce / recordBytes, 1, maxInFlight ?? int.MaxValue);
        if (store.Client is IBatchClient { AcceptsBatches: true })
        {
            var batchBytes = maxInFlight is null ? MaxBatchBytes : MaxGentleBatchBytes;
            BatchRecords = Math.Clamp(batchBytes / recordBytes, 1, Math.Min(MaxBatchRecords, _maxRecords));
        }
    }

    /// <summary>
    /// The number of records in a batch. It shrinks after each failure until a request has succeeded, because servers
    /// limit the size of requests and a user may lack the right to send batches.
    /// </summary>
    public int BatchRecords { get; private set; } = 1;

    /// <summary>The size of the window. A batch is drawn only after the one this far before it has succeeded.</summary>
    public int RequestsAtOnce => Math.Clamp(
        _maxRecords / BatchRecords, 1,
        Math.Min(BatchRecords > 1 ? MaxBatchesAtOnce : MaxRecordsAtOnce, _store.MaxRequestsAtOnce));

    private TimeSpan Timeout => BatchRecords > 1 ? 6 * _store.Timeout : _store.Timeout;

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

                last = await oldest;
                _hasSucceeded |= last.Problem is null;
                if (!_hasSucceeded && BatchRecords > 1)
                {
                    BatchRecords = Math.Max(1, BatchRecords / ShrinkFactor);
                    last = last with { HasShrunk = true };
                }

                yield return last;
            }
        }
        finally
        {
            await Task.WhenAll(inFlight);
        }
    }

    private async Task<BatchResult> SendAsync(KvEntry[] records)
    {
        var start = _store.Time.GetTimestamp();
        var answer = await new BatchWrite(_kind, records, Timeout).SendAsync(_store.Client);
        var isDone = answer.Outcome == Outcome.Ok || (_kind, answer.Outcome) is (RequestKind.Delete, Outcome.NotFound);
        return new BatchResult(
            records.Length, _store.Time.GetElapsedTime(start), isDone ? null : answer.Reason ?? "no response");
    }
}

/// <param name="Problem">The reason for a failed or unknown outcome, or null on success.</param>
internal sealed record BatchResult(int Records, TimeSpan Latency, string? Problem)
{
    /// <summary>True if the failure made the batches smaller, so that a retry may succeed.</summary>
    public bool HasShrunk { get; init; }
}
