using Google.Protobuf;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Etcd;

/// <summary>An operation translated into an etcd request.</summary>
internal sealed class EtcdRequest
{
    private readonly RequestKind _kind;
    private readonly IMessage _message;
    private Func<TxnResponse, ClientAnswer>? _readTxn;

    private EtcdRequest(RequestKind kind, IMessage message)
    {
        _kind = kind;
        _message = message;
    }

    /// <summary>True if the request changes nothing, so it is always safe to resend.</summary>
    public bool IsRead => _kind is RequestKind.Get or RequestKind.Scan;

    public static EtcdRequest Of(KvOperation operation, EtcdKeys keys)
    {
        var key = keys.Of(operation.Key.Span);
        return new EtcdRequest(operation.Kind, operation.Kind switch
        {
            RequestKind.Get => new RangeRequest { Key = key, Serializable = operation.ReadsReplica },
            RequestKind.Put => new PutRequest { Key = key, Value = Copy(operation.Value) },
            RequestKind.Delete => new DeleteRangeRequest { Key = key },
            RequestKind.CompareAndSet => Swap(operation, key),
            _ => keys.From(key, Math.Max(1, operation.ScanLimit)),
        });
    }

    /// <summary>Creates one of the requests of an <see cref="EtcdTransaction"/>.</summary>
    public static EtcdRequest Of(TxnRequest txn, bool isRead, Func<TxnResponse, ClientAnswer> read) =>
        new(isRead ? RequestKind.Get : RequestKind.Transaction, txn) { _readTxn = read };

    public IMessage Message => _message;

    public ClientAnswer Read(IMessage answer, EtcdKeys keys) => answer switch
    {
        RangeResponse range => Found(range, keys),
        TxnResponse txn when _readTxn is not null => _readTxn(txn),
        TxnResponse { Succeeded: false } => new ClientAnswer(Outcome.PreconditionFailed),
        _ => new ClientAnswer(Outcome.Ok),
    };

    private static ByteString Copy(ReadOnlyMemory<byte> bytes) => ByteString.CopyFrom(bytes.Span);

    // A value comparison always fails for an absent key, so test for absence with a create revision of 0.
    private static TxnRequest Swap(KvOperation operation, ByteString key) => new()
    {
        Compare =
        {
            operation.ExpectsValue
                ? new Compare
                {
                    Key = key, Target = Compare.Types.CompareTarget.Value, Value = Copy(operation.Expected),
                }
                : new Compare { Key = key, Target = Compare.Types.CompareTarget.Create, CreateRevision = 0 },
        },
        Success =
        {
            new RequestOp { RequestPut = new PutRequest { Key = key, Value = Copy(operation.Value) } },
        },
    };

    private ClientAnswer Found(RangeResponse found, EtcdKeys keys) => _kind == RequestKind.Scan
        ? new ClientAnswer(Outcome.Ok)
        {
            Entries = [.. found.Kvs.Select(entry => new KvEntry(keys.WithoutPrefix(entry.Key), entry.Value.Memory))],
        }
        : found.Kvs.Count == 0 ? new ClientAnswer(Outcome.NotFound)
        : new ClientAnswer(Outcome.Ok) { Value = found.Kvs[0].Value.Memory };
}
