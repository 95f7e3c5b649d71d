using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients;

/// <summary>A client that may accept a <see cref="BatchWrite"/> of more than one record.</summary>
internal interface IBatchClient
{
    bool AcceptsBatches => true;
}

/// <summary>
/// A put or a delete of many records in one request. It is routed like any other write. It need not be atomic, so it
/// may have taken effect in part unless it succeeds. The buffers may be reused only after a success.
/// </summary>
internal sealed class BatchWrite : KvOperation
{
    private readonly TaskCompletionSource<ClientAnswer> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public BatchWrite(RequestKind kind, IReadOnlyList<KvEntry> records, TimeSpan timeout)
    {
        Kind = kind;
        Records = records;
        Key = records[0].Key;
        Value = records[0].Value;
        TimeoutMicros = (long)timeout.TotalMicroseconds;
    }

    /// <summary>The records. A batch of one is also an ordinary operation, which every client accepts.</summary>
    public IReadOnlyList<KvEntry> Records { get; }

    public Task<ClientAnswer> SendAsync(IKvClient client)
    {
        client.Submit(this);
        return _end.Task;
    }

    protected override void OnCompleted() => _end.SetResult(new ClientAnswer(Outcome, Reason));
}
