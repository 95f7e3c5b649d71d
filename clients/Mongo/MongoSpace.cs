using MongoDB.Bson;

namespace Testbed.Clients.Mongo;

/// <summary>The space on the file system that holds a MongoDB server's data.</summary>
internal static class MongoSpace
{
    /// <summary>WiredTiger allocates journal files of 100 MiB ahead of their use, and aborts if it cannot.</summary>
    private const long JournalBytes = 200 << 20;

    private const int DocumentOverheadBytes = 128;

    public static StoreSpace Unknown { get; } =
        new(CostOf) { Doubt = "it reports its disk only through dbStats, for a database that exists and that the user may read" };

    /// <summary>Returns null if a response to <c>dbStats</c> lacks the sizes, as for an absent database.</summary>
    public static StoreSpace? Of(BsonDocument statistics)
    {
        var total = statistics.GetValue("fsTotalSize", 0).ToInt64();
        var used = statistics.GetValue("fsUsedSize", -1).ToInt64();
        if (total <= 0 || used < 0)
        {
            return null;
        }

        // A router adds up the disks of all shards.
        return new StoreSpace(CostOf)
        {
            Limit = new SpaceLimit("disk", total, WhenFull.Crashes), UsedBytes = used,
            Doubt = statistics.Contains("raw") ? "one of its shards may be full before the others" : null,
        };
    }

    // A write goes to the journal and the oplog, and a new record to the collection too.
    private static SpaceCost CostOf(MeanRecord record)
    {
        var document = record.Bytes + DocumentOverheadBytes;
        return new SpaceCost(3 * document, 2 * document) { Fixed = JournalBytes };
    }
}
