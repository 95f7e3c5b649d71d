using System.Text;
using MongoDB.Bson;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Mongo;

/// <summary>A MongoDB client that stores each key as a document. Only replica reads go to secondaries.</summary>
internal sealed class MongoStoreClient : PooledClient<MongoConnection>, IBatchClient
{
    public const string DefaultDatabase = "test";

    private const string Collection = "testbed_kv";

    private static readonly StoreFault Raced = new("the key was modified concurrently", NothingDone: true) { DoubtsNode = false };

    private readonly string _database;
    private readonly MongoConcerns _concerns;
    private readonly bool _isAttached;
    private string? _readConcern;

    public MongoStoreClient(ExternalClientOptions options)
        : base(options)
    {
        _database = options.Settings.GetValueOrDefault(DatabaseSetting, DefaultDatabase);
        if (_database.Length == 0 || _database.AsSpan().ContainsAny("/\\. \"$\0"))
        {
            throw new ExternalClientException($"'{_database}' is not a valid name for a MongoDB database; "
                + $"choose a client setting '{DatabaseSetting}' without spaces and without any of /\\.\"$");
        }

        _isAttached = options.IsAttached;
        _concerns = new MongoConcerns(options.Settings, _isAttached);
        _readConcern = _concerns.Read;
        MongoLogin[] logins = [.. options.Nodes.Select(node => new MongoLogin(node, options))];
        Start((node, cancel) => logins[node].OpenAsync(cancel));
    }

    public static IReadOnlyList<string> Settings { get; } =
    [
        DatabaseSetting, PoolSetting, .. MongoConcerns.Settings, .. MongoLogin.Settings, MongoNode.DirectSetting,
        ExternalClientOptions.ReplicaReadsSetting, .. ClientSecurity.Settings,
    ];

    protected override bool NodesForward => false;

    // The driver opens another connection for its monitor.
    protected override int ConnectionsPerLogin => 2;

    protected override bool PrefersStandbys => _concerns.Preference is not null;

    protected override StoreFault FaultOf(Exception exception) => MongoFaults.Of(exception);

    protected override async Task<StoreFault?> CheckAsync(MongoConnection connection, CancellationToken cancel)
    {
        var hello = await connection.HelloAsync().WaitAsync(cancel);
        if (hello.Refusal is { } refusal)
        {
            return refusal;
        }

        if (!HasServed)
        {
            // Find out now whether the user may use the database.
            var find = new BsonDocument { { "find", Collection }, { "filter", new BsonDocument("_id", "") } };
            await connection.RunAsync(_database, find).WaitAsync(cancel);
        }

        if (!_isAttached)
        {
            // A standalone server rejects linearizable reads.
            _readConcern ??= hello.IsStandalone ? "local" : "linearizable";
        }

        return null;
    }

    protected override async Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
        MongoConnection connection, int node, StoreCall call, CancellationToken cancel)
    {
        call.CountSend();
        if (call.IsRead)
        {
            return (await ReadAsync(connection, node, call, cancel), null);
        }

        var wanted = _concerns.Write(call.TimeoutMillis);
        Task<BsonDocument> WriteAsync(BsonDocument command) =>
            RunAsync(connection, command.Add("writeConcern", wanted, wanted is not null), call, isWrite: true, cancel);
        if (call.Batch is not null)
        {
            var fault = await MongoBatches.WriteAsync(Collection, call, WriteAsync);
            return fault is null ? (new ClientAnswer(Outcome.Ok) { Node = node }, null) : (null, fault);
        }

        var response = await WriteAsync(WriteOf(call));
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
        var read = await ReadAsync(connection, node, call, cancel);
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

    private async Task<ClientAnswer> ReadAsync(
        MongoConnection connection, int node, StoreCall call, CancellationToken cancel)
    {
        var isScan = call.Kind == RequestKind.Scan;
        var command = new BsonDocument
        {
            { "find", Collection },
            { "filter", new BsonDocument("_id", isScan ? new BsonDocument("$gte", IdOf(call)) : IdOf(call)) },

            // On a direct connection the driver would let a secondary serve any read.
            { "$readPreference", new BsonDocument("mode", call.ReadsReplica ? _concerns.Preference ?? "nearest" : "primary") },
        };
        if ((call.ReadsReplica ? "local" : _readConcern) is { } level)
        {
            command.Add("readConcern", new BsonDocument("level", level));
        }

        if (isScan)
        {
            command.Add("sort", new BsonDocument("_id", 1)).Add("limit", call.ScanLimit).Add("batchSize", call.ScanLimit + 1L);
        }

        var response = await RunAsync(connection, command, call, isWrite: false, cancel);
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

    private Task<BsonDocument> RunAsync(
        MongoConnection connection, BsonDocument command, StoreCall call, bool isWrite, CancellationToken cancel)
    {
        call.IsWritten = isWrite;
        return connection.RunAsync(_database, command.Add("maxTimeMS", call.TimeoutMillis)).WaitAsync(cancel);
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
