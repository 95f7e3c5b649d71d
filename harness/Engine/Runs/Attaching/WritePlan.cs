using System.Numerics;
using Testbed.Reports;
using Testbed.Workloads;

namespace Testbed.Harness.Runs;

/// <summary>The records that a run or a load adds to a store that may hold the user's own data.</summary>
/// <param name="Records">The number of new records, without the inserts of a closed loop.</param>
/// <param name="IsOpenEnded">True if a closed loop inserts further records, as many as the store accepts.</param>
internal sealed record WritePlan(WorkloadSpec Workload, long Records, bool IsOpenEnded = false)
{
    /// <summary>The memory that Redis needs for a key's entry and object, and for the headers of its strings.</summary>
    private const int RedisBytesPerKey = 72;

    private const int RedisStringHeaderBytes = 6;
    private const int PrefixBytes = 11;

    public bool AddsRecords => Records > 0 || IsOpenEnded;

    /// <summary>Estimates the memory that the records take in Redis.</summary>
    public double RedisBytes => (double)Records * (Allocated(KeyBytes) + Allocated(ValueBytes) + RedisBytesPerKey);

    private long ValueBytes =>
        ((Workload.Length.Min * (Workload.LengthIsOfRecord ? 1 : Workload.FieldCount)) + Workload.MaxValueBytes) / 2;

    private long KeyBytes => PrefixBytes + (Workload with { KeyPrefix = "" }).CreateKeyFormat().MaxKeyBytes;

    /// <summary>Says how much will be written, and where.</summary>
    public string Describe(RunOptions options)
    {
        if (Workload.HasTransactions)
        {
            return $"will write short lists, more the longer it runs, to {PlaceOf(options)}";
        }

        if (!AddsRecords)
        {
            return $"will add no records to {PlaceOf(options)}";
        }

        var amount = $"{Units.Count(Records, "record")} (about {Units.Bytes((double)Records * (KeyBytes + ValueBytes))})";
        return $"will write {amount}{(IsOpenEnded ? ", and as many inserts as the store accepts," : "")} to {PlaceOf(options)}";
    }

    private static string PlaceOf(RunOptions options)
    {
        var servers = string.Join(", ", options.AttachTo);
        if (options.System.File is not { } file)
        {
            return servers;
        }

        var client = file.Client;
        var values = file.Values(Systems.NodePlace.Of(options.AttachTo));
        string? Setting(string name) =>
            client.Expand(values, name).GetValueOrDefault(name) is [_, ..] text ? text : null;
        var place = client.Kind.Name switch
        {
            "postgres" => $"the table testbed_kv of database '{Setting("database") ?? Setting("user") ?? "postgres"}' at ",
            "mysql" => $"the table testbed_kv of database '{Setting("database") ?? "test"}' at ",
            "mongodb" => $"the collection testbed_kv of database '{Setting("database") ?? "test"}' at ",
            "resp" => $"database {Setting("database") ?? "0"} at ",
            "nats" => "the bucket 'testbed' at ",
            _ => "",
        };
        return TableLayout.Printable(place + servers);
    }

    /// <summary>Returns the size of a string in Redis, whose allocator has four sizes for each doubling.</summary>
    private static long Allocated(long bytes)
    {
        bytes += RedisStringHeaderBytes;
        var step = Math.Max(16, (long)BitOperations.RoundUpToPowerOf2((ulong)bytes) / 8);
        return (bytes + step - 1) / step * step;
    }
}
