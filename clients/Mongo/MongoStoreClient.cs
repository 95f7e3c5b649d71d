using System.Text;
using MongoDB.Bson;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Mongo;

/// <summary>A MongoDB client that stores each key as a document. Only replica reads go to secondaries.</summary>
internal sealed class MongoStoreClient : RoutingClient, IBatchClient
{
    private const string Collection = "testbed_kv";

    private static readonly StoreFault Raced = new("the key was modified concurrently", NothingDone: true) { DoubtsNode = false };

    private readonly MongoNode[] _nodes;
    private readonly string _database;
    private readonly MongoConcerns _concerns;
    private string? _readConcern;

    public MongoStoreClient(ExternalClientOptions options)
        : base(options)
    {
        _database = options.Settings.GetValueOrDefault(DatabaseSetting, "test");
        if (_database.Length == 0 || _database.AsSpan().ContainsAny("/\\. \"$\0"))
        {
            throw new ExternalClientException($"'{_database}' is not a valid name for a MongoDB database; "
                + $"choose a client setting '{DatabaseSetting}' without spaces and without any of /\\.\"$");
        }

        _concerns = new MongoConcerns(options.Settings);
        _readConcern = _concerns.Read;
        _nodes = [.. options.Nodes.Select(node => new MongoNode(node, options))];
        Search();
    }

    public static IReadOnlyList<string> Settings { get; } =
    [
        DatabaseSetting, PoolSetting, .. MongoConcerns.Settings, .. MongoNode.Settings,
        ExternalClientOptions.ReplicaReadsSetting, .. ClientSecurity.Settings,
    ];

    protected override string NoServer => "no primary";

    protected override bool NodesForward => false;

    protected override StoreFault FaultOf(Exception exception) => MongoFaults.Of(exception);

    protected override async Task<bool> ServesAsync(int node, CancellationToken cancel)
    {
        var hello = await _nodes[node].HelloAsync(cancel).ConfigureAwait(false);
        if (!hello.IsPrimary)
        {
            // A single address may be a DNS name or a proxy that leads only new connections to the new primary.
            if (_nodes.Length == 1 && HasServed && hello.Primary is not null)
            {
                _nodes[node].Redial();
            }

            var words = hello.Primary is { } primary ? $"a secondary reports {primary} as the primary" : null;
            throw new StoreFaultException(MongoFaults.NotPrimary with { Words = words });
        }

        if (!HasServed)
        {
            // Find out now whether the user may use the database.
            var find = new BsonDocument { { "find", Collection }, { "filter", new BsonDocument("_id", "") } };
            await _nodes[node].RunAsync(_database, find, cancel).ConfigureAwait(false);
        }

        // A standalone server rejects linearizable reads.
        _readConcern ??= hello.IsStandalone ? "local" : "linearizable";
        return true;
    }

    protected override async Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
        int node, StoreCall call, CancellationToken cancel)
    {
        if (call.IsRead)
        {
            return (await ReadAsync(node, call, cancel).ConfigureAwait(false), null);
        }

        Task<BsonDocument> WriteAsync(BsonDocument command) =>
            RunAsync(node, command.Add("writeConcern", _concerns.Write(call.TimeoutMillis)), call, isWrite: true, cancel);
        if (call.Batch is not null)
        {
            var fault = await MongoBatches.WriteAsync(Collection, call, WriteAsync).ConfigureAwait(false);
            return fault is null ? (new ClientAnswer(Outcome.Ok) { Node = node }, null) : (null, fault);
        }

        var response = await WriteAsync(WriteOf(call)).ConfigureAwait(false);
        if (response.TryGetValue("writeConcernError", out var concern))
        {
            return (null, MongoFaults.Unconfirmed(concern));
        }

        if (response.TryGetValue("writeErrors", out var errors) && errors[0]["code"].ToInt32() != MongoFaults.DuplicateKey)
        {
            return (null, MongoFaults.Of(errors[0]));
        }

        if (response["n"].ToInt32() > 0)
        {
            return (new ClientAnswer(Outcome.Ok) { Node = node }, null);
        }

        // A write that changes nothing needs no majority, so a deposed primary could have answered it from old data.
        // Confirm the result with a read.
        call.IsWritten = false;
        var read = await ReadAsync(node, call, cancel).ConfigureAwait(false);
        var isAbsent = read.Outcome == Outcome.NotFound;
        var isExpected = call.Expected is null ? isAbsent : !isAbsent && read.Value.Span.SequenceEqual(call.Expected);
        return call.Kind switch
        {
            RequestKind.Delete when isAbsent => (new ClientAnswer(Outcome.Ok) { Node = node }, null),
            RequestKind.CompareAndSet when !isExpected =>
                (new ClientAnswer(Outcome.PreconditionFailed) { Node = node }, null),
            _ => (null, Raced),
        };
    }

    protected override ValueTask ReleaseAsync()
    {
        Array.ForEach(_nodes, node => node.Dispose());
        return base.ReleaseAsync();
    }

    private async Task<ClientAnswer> ReadAsync(int node, StoreCall call, CancellationToken cancel)
    {
        var isScan = call.Kind == RequestKind.Scan;
        var command = new BsonDocument
        {
            { "find", Collection },
            { "filter", new BsonDocument("_id", isScan ? new BsonDocument("$gte", IdOf(call)) : IdOf(call)) },
            { "readConcern", new BsonDocument("level", call.ReadsReplica ? "local" : _readConcern) },

            // On a direct connection the driver would let a secondary serve any read.
            { "$readPreference", new BsonDocument("mode", call.ReadsReplica ? "nearest" : "primary") },
        };
        if (isScan)
        {
            command.Add("sort", new BsonDocument("_id", 1)).Add("limit", call.ScanLimit).Add("batchSize", call.ScanLimit + 1L);
        }

        var response = await RunAsync(node, command, call, isWrite: false, cancel).ConfigureAwait(false);
        var found = response["cursor"]["firstBatch"].AsBsonArray;
        if (!isScan)
        {
            var value = found.FirstOrDefault()?["v"].AsByteArray;
            return new ClientAnswer(value is null ? Outcome.NotFound : Outcome.Ok) { Value = value, Node = node };
        }

        if (response["cursor"]["id"].ToInt64() != 0)
        {
            return new ClientAnswer(Outcome.Failed, "the scan exceeds one response of 16 MiB");
        }

        var entries = found.Select(each => new KvEntry(Encoding.Latin1.GetBytes(each["_id"].AsString), each["v"].AsByteArray));
        return new ClientAnswer(Outcome.Ok) { Entries = [.. entries], Node = node };
    }

    /// <summary>
    /// Runs a command, and leaves it to the server to end it after a timeout. Cancelling it would close its connection,
    /// and the reconnects would add to the load of a server that is already slow.
    /// </summary>
    private async Task<BsonDocument> RunAsync(
        int node, BsonDocument command, StoreCall call, bool isWrite, CancellationToken cancel)
    {
        var connections = isWrite ? _nodes[node].FreeForWrites : _nodes[node].FreeForReads;
        await connections.WaitAsync(cancel).ConfigureAwait(false);
        call.IsWritten = isWrite;
        command.Add("maxTimeMS", call.TimeoutMillis);
        return await RunToEndAsync().WaitAsync(cancel).ConfigureAwait(false);

        async Task<BsonDocument> RunToEndAsync()
        {
            Pooled.Enter();
            try
            {
                return await _nodes[node].RunAsync(_database, command, CancellationToken.None).ConfigureAwait(false);
            }
            finally
            {
                Pooled.Leave();
                connections.Release();
            }
        }
    }

    private static BsonDocument WriteOf(StoreCall call)
    {
        var key = new BsonDocument("_id", IdOf(call));
        var value = new BsonDocument("v", call.Value);
        return call switch
        {
            { Kind: RequestKind.Put } => Command("update", "updates", new() { { "q", key }, { "u", value }, { "upsert", true } }),
            { Kind: RequestKind.Delete } => Command("delete", "deletes", new() { { "q", key }, { "limit", 1 } }),
            { Expected: null } => Command("insert", "documents", key.Add("v", call.Value)),
            _ => Command("update", "updates", new() { { "q", key.Add("v", call.Expected) }, { "u", value } }),
        };

        static BsonDocument Command(string name, string list, BsonDocument statement) =>
            new() { { name, Collection }, { list, new BsonArray { statement } } };
    }

    /// <summary>Returns the key with one character per byte, because MongoDB sorts binary data by length.</summary>
    private static BsonValue IdOf(StoreCall call) => Encoding.Latin1.GetString(call.Key);
}
