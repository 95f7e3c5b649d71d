using System.Text;
using MongoDB.Bson;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Mongo;

/// <summary>Puts or deletes a batch of records.</summary>
internal static class MongoBatches
{
    /// <summary>Returns the error, or null on success.</summary>
    /// <param name="write">Sends a command with the client's write concern.</param>
    public static async Task<StoreFault?> WriteAsync(
        string collection, StoreCall call, Func<BsonDocument, Task<BsonDocument>> write)
    {
        var records = call.Batch!;
        if (call.Kind == RequestKind.Delete)
        {
            var keys = new BsonDocument("_id", new BsonDocument("$in", new BsonArray(records.Select(IdOf))));
            return FaultOf(await SendAsync("delete", "deletes", [new() { { "q", keys }, { "limit", 0 } }]));
        }

        // Inserts are much faster than upserts, and keys exist only where a load was interrupted.
        var response = await SendAsync("insert", "documents", records.Select(DocumentOf));
        if (response.TryGetValue("writeErrors", out var errors) && errors[0]["code"].ToInt32() == MongoFaults.DuplicateKey)
        {
            response = await SendAsync("update", "updates", records.Select(UpsertOf));
        }

        return FaultOf(response);

        Task<BsonDocument> SendAsync(string name, string list, IEnumerable<BsonDocument> statements) =>
            write(new BsonDocument { { name, collection }, { list, new BsonArray(statements) } });
    }

    private static StoreFault? FaultOf(BsonDocument response)
    {
        if (response.TryGetValue("writeConcernError", out var concern))
        {
            return MongoFaults.Unconfirmed(concern);
        }

        // The statements before the one that failed have taken effect.
        return response.TryGetValue("writeErrors", out var errors) ? MongoFaults.Of(errors[0]) with { NothingDone = false } : null;
    }

    private static string IdOf(KvEntry record) => Encoding.Latin1.GetString(record.Key.Span);

    private static BsonDocument DocumentOf(KvEntry record) =>
        new() { { "_id", IdOf(record) }, { "v", record.Value.ToArray() } };

    private static BsonDocument UpsertOf(KvEntry record) =>
        new() { { "q", new BsonDocument("_id", IdOf(record)) }, { "u", DocumentOf(record) }, { "upsert", true } };
}
