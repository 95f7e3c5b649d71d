using Google.Protobuf;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Etcd;

/// <summary>
/// Runs a list-append transaction with optimistic concurrency control. The first <c>Txn</c> reads all of its lists at
/// one revision. The second writes the changed lists if none of the lists has been modified since. Otherwise the
/// transaction aborts.
/// </summary>
internal sealed class EtcdTransaction(KvOperation operation, EtcdKeys keys)
{
    private readonly IReadOnlyList<ListStep> _steps = operation.Steps;
    private readonly string[] _names = [.. operation.Steps.Select(step => step.Name).Distinct()];
    private readonly TxnRequest _commit = new();

    /// <param name="send">Sends a request, and retries it while that is safe.</param>
    public async Task<ClientAnswer> RunAsync(Func<EtcdRequest, Task<ClientAnswer>> send)
    {
        var snapshot = new TxnRequest
        {
            Success =
            {
                _names.Select(name => new RequestOp
                {
                    RequestRange = new() { Key = keys.Of(name), Serializable = operation.ReadsReplica },
                }),
            },
        };
        var read = await send(EtcdRequest.Of(snapshot, isRead: true, Execute));
        return read.Outcome != Outcome.Ok || _commit.Success.Count == 0 ? read
            : await send(EtcdRequest.Of(_commit, isRead: false, commit => commit.Succeeded ? read
                : new ClientAnswer(Outcome.Aborted, "aborted: a list was modified")));
    }

    /// <summary>Executes the transaction's steps against the snapshot and builds the commit request.</summary>
    private ClientAnswer Execute(TxnResponse snapshot)
    {
        if (snapshot.Responses.Count != _names.Length)
        {
            return new ClientAnswer(Outcome.Failed, "the response is missing some of the lists");
        }

        // An absent key has an empty value and a mod revision of 0.
        var found = _names.Zip(snapshot.Responses).ToDictionary(
            each => each.First, each => each.Second.ResponseRange?.Kvs.FirstOrDefault() ?? new KeyValue());
        Dictionary<string, byte[]> grown = [];
        var steps = _steps.ToArray();
        foreach (ref var step in steps.AsSpan())
        {
            var list = grown.TryGetValue(step.Name, out var own) ? own : found[step.Name].Value.Span;
            if (step.Appended is { } value)
            {
                grown[step.Name] = [.. list, .. ListText.Element(value)];
            }
            else
            {
                step = step with { Found = ListText.Parse(list) };
            }
        }

        _commit.Compare.Add(found.Select(each => new Compare
        {
            Key = keys.Of(each.Key), Target = Compare.Types.CompareTarget.Mod,
            ModRevision = each.Value.ModRevision,
        }));
        _commit.Success.Add(grown.Select(each => new RequestOp
        {
            RequestPut = new() { Key = keys.Of(each.Key), Value = ByteString.CopyFrom(each.Value) },
        }));
        return new ClientAnswer(Outcome.Ok) { Steps = steps };
    }
}
