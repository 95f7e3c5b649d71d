using System.Numerics;

namespace Testbed.Clients.Resp;

/// <summary>Reads the memory of a server that speaks Redis's protocol from its reply to <c>INFO</c>.</summary>
internal static class RespSpace
{
    /// <summary>The memory that Redis needs for a key's entry and object.</summary>
    private const int RedisBytesPerKey = 72;

    private const int RedisStringHeaderBytes = 6;
    private const int RedisConnectionsBytes = 256 << 10;
    private const int GarnetBytesPerRecord = 32;

    /// <summary>A write may take only 0.1 ms, and a reading on a busy machine 10 ms.</summary>
    private const int UnreportedWrites = 100;

    public static StoreSpace Denied { get; } =
        new(RedisCostOf) { Doubt = "it does not answer INFO (in Redis, ACL SETUSER NAME +info allows that)" };

    /// <param name="database">The number of the client's database. In Garnet, each has its own memory.</param>
    public static StoreSpace Of(string reply, string database)
    {
        var start = reply.IndexOf($"# Store_DB_{database}\r", StringComparison.Ordinal);
        var info = new RespInfo(reply);
        var space = start < 0 ? OfRedis(info) : OfGarnet(new RespInfo(reply[start..]));
        return space with { Process = info.Text("run_id") ?? "" };
    }

    private static StoreSpace OfRedis(RespInfo info)
    {
        var space = new StoreSpace(RedisCostOf)
        {
            UsedBytes = info.Number("used_memory"), Evicted = info.Number("evicted_keys") ?? 0,
        };
        if (space.UsedBytes is null || info.Number("maxmemory") is not { } max)
        {
            return space with { Doubt = "it reports no memory limit" };
        }

        if (max == 0)
        {
            // A container or other processes may leave the server far less than the machine has.
            var machine = info.Number("total_system_memory");
            return space with
            {
                Limit = machine > 0 ? new SpaceLimit("the machine's memory", machine.Value, WhenFull.Crashes) : null,
                Doubt = "it has no maxmemory",
            };
        }

        var policy = info.Text("maxmemory_policy") ?? "an unknown policy";
        var whenFull = policy == "noeviction" ? WhenFull.RefusesWrites : WhenFull.Evicts;
        return space with { Limit = new SpaceLimit($"maxmemory, with {policy}", max, whenFull) };
    }

    /// <summary>Garnet keeps its records in a log, and drops the oldest page unless it can move it to a disk.</summary>
    private static StoreSpace OfGarnet(RespInfo info)
    {
        var pageBytes = info.Number("Log.PageSizeBytes");
        var space = new StoreSpace(record => GarnetCostOf(record, pageBytes));
        if (info.Text("LogDir") is [_, ..])
        {
            return space with { Doubt = "it moves records to a disk whose size it does not report" };
        }

        var limit = info.Number("Log.MaxMemorySizeBytes") - pageBytes;
        var used = info.Number("Log.TailAddress") - info.Number("Log.HeadAddress") + info.Number("Log.CurrentHeapSizeBytes");
        if (limit is null || used is null)
        {
            return space with { Doubt = "it reports no memory limit" };
        }

        return space with
        {
            Limit = new SpaceLimit("Garnet's --memory", limit.Value, WhenFull.Evicts), UsedBytes = used,
            Evicted = info.Number("Log.HeadAddress") ?? 0, EvictionUnit = "byte",
        };
    }

    // The buffers of requests and replies count against maxmemory, and may be twice as large as their contents.
    private static SpaceCost RedisCostOf(MeanRecord record)
    {
        var stored = Allocated(record.KeyBytes) + Allocated(record.ValueBytes) + RedisBytesPerKey;
        return new SpaceCost(stored)
        {
            InFlight = 2 * stored, Fixed = RedisConnectionsBytes, UnreportedWrites = UnreportedWrites,
        };
    }

    private static SpaceCost GarnetCostOf(MeanRecord record, long? pageBytes)
    {
        var stored = record.Bytes + GarnetBytesPerRecord;
        if (pageBytes is { } page && page >= stored)
        {
            // A record does not span pages, so the rest of a page stays empty.
            stored = page / (page / stored);
        }

        return new SpaceCost(stored, record.IsStable ? 0 : stored)
        {
            Delete = record.KeyBytes + GarnetBytesPerRecord, UnreportedWrites = UnreportedWrites,
        };
    }

    /// <summary>Returns the size of a string in Redis, whose allocator has four sizes for each doubling.</summary>
    private static long Allocated(long bytes)
    {
        bytes += RedisStringHeaderBytes;
        var step = Math.Max(16, (long)BitOperations.RoundUpToPowerOf2((ulong)bytes) / 8);
        return (bytes + step - 1) / step * step;
    }
}
