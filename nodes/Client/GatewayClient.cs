using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Testbed.Operations;
using Testbed.Protos.V1;
using Testbed.Wire;

namespace Testbed.Client;

/// <summary>
/// A thin client that sends each operation as a unary call to one node, which executes it. Any ECC node can do so. In a
/// Raft cluster only the leader can, and followers respond with the leader's name.
/// </summary>
internal sealed class GatewayClient : IKvClient
{
    private readonly string _address;
    private readonly string? _certificates;
    private readonly GrpcChannel _channel;
    private readonly KvStore.KvStoreClient _store;

    public GatewayClient(string address, string? certificates)
    {
        _address = address;
        _certificates = certificates;
        _channel = NodeProbe.Open(address, certificates);
        _store = new KvStore.KvStoreClient(_channel);
    }

    public void Submit(KvOperation operation)
    {
        ArgumentNullException.ThrowIfNull(operation);
        _ = CarryOutAsync(operation);
    }

    public IReadOnlyDictionary<string, long> Counters() => new Dictionary<string, long>();

    public ValueTask DisposeAsync()
    {
        _channel.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task CarryOutAsync(KvOperation operation)
    {
        operation.Result = default;
        operation.Entries = null;
        operation.Reason = null;
        operation.Rounds = 1;
        operation.Degraded = false;
        try
        {
            operation.Outcome = await CallAsync(operation);
        }
        catch (RpcException refused)
        {
            var isConnected = refused.Status.DebugException is not HttpRequestException
            {
                HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError,
            };
            operation.Outcome = operation.IsRead || !isConnected || IsRefusal(refused.StatusCode)
                ? Outcome.Failed
                : Outcome.Unknown;
            operation.Reason = isConnected ? refused.Status.Detail : $"no connection to {_address}";
            if (isConnected && refused.Status.DebugException is HttpRequestException
                && await ClusterCertificate.RefusalAsync(_address, _certificates, CancellationToken.None)
                    is { } refusal)
            {
                // The TLS mismatch means that the node never received the request.
                operation.Outcome = Outcome.Failed;
                operation.Reason = refusal;
            }
        }

        operation.OnCompleted();
    }

    // These status codes guarantee that the request had no effect. See testbed.proto.
    private static bool IsRefusal(StatusCode code) => code
        is StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.ResourceExhausted
        or StatusCode.Unimplemented;

    private async Task<Outcome> CallAsync(KvOperation operation)
    {
        var options = new CallOptions(deadline: TimeProvider.System.GetUtcNow().UtcDateTime
            + TimeSpan.FromMicroseconds(operation.TimeoutMicros));
        var key = UnsafeByteOperations.UnsafeWrap(operation.Key);
        var value = UnsafeByteOperations.UnsafeWrap(operation.Value);
        switch (operation.Kind)
        {
            case RequestKind.Get:
                var got = await _store.GetAsync(new GetRequest { Key = key }, options);
                operation.Result = got.Value.Memory;
                return got.Found ? Outcome.Ok : Outcome.NotFound;
            case RequestKind.Put:
                await _store.PutAsync(new PutRequest { Key = key, Value = value }, options);
                return Outcome.Ok;
            case RequestKind.Delete:
                await _store.DeleteAsync(new DeleteRequest { Key = key }, options);
                return Outcome.Ok;
            case RequestKind.CompareAndSet:
                var swap = new CompareAndSetRequest { Key = key, Value = value };
                if (operation.ExpectsValue)
                {
                    swap.Expected = UnsafeByteOperations.UnsafeWrap(operation.Expected);
                }

                var swapped = await _store.CompareAndSetAsync(swap, options);
                return swapped.Applied ? Outcome.Ok : Outcome.PreconditionFailed;
            default:
                operation.Entries = await ScanAsync(key, Math.Max(1, operation.ScanLimit), options);
                return Outcome.Ok;
        }
    }

    /// <summary>Scans page by page, continuing after the last key while the node reports more results.</summary>
    private async Task<List<KvEntry>> ScanAsync(ByteString start, int limit, CallOptions options)
    {
        var entries = new List<KvEntry>();
        while (true)
        {
            var scan = new ScanRequest { Start = start, Limit = (uint)(limit - entries.Count) };
            var seen = await _store.ScanAsync(scan, options);
            entries.AddRange(seen.Entries.Select(e => new KvEntry(e.Key.Memory, e.Value.Memory)));
            if (!seen.More || seen.Entries.Count == 0 || entries.Count >= limit
                || !KeyOrder.TryGetNext(entries[^1].Key.Span, out var next))
            {
                return entries;
            }

            start = UnsafeByteOperations.UnsafeWrap(next);
        }
    }
}
