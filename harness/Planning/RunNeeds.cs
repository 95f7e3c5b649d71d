using System.Numerics;
using Testbed.Client;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options.Parts;
using Testbed.Operations;
using Testbed.Workloads;
using static System.FormattableString;

namespace Testbed.Harness.Planning;

/// <summary>Checks that there is enough memory and disk space for a run, and that it may open enough files.</summary>
internal static class RunNeeds
{
    /// <summary>Disk space that a run leaves free for its summary and report.</summary>
    public const long ReserveBytes = 8 << 20;

    /// <summary>The maximum number of bytes that a built-in node can store.</summary>
    private const double MaxOfNode = 32.0 * (1L << 30);

    /// <summary>The files that the harness has open without a cluster, most of them its own assemblies.</summary>
    private const int OwnFiles = 216;

    /// <summary>The descriptors for a node's output, log and probes.</summary>
    private const int FilesPerNode = 6;

    private const string Shorten = "use a lower --rate or a shorter --duration";

    /// <summary>
    /// Throws <see cref="ClusterStartException"/> if there is not enough memory or disk space for the run.
    /// </summary>
    public static void Require(
        RunSize size, StoreSetup store, ClusterKind kind, string resultsRoot, MachineCapacity room)
    {
        if (WhyNot(size, store, kind, resultsRoot, room) is { } why)
        {
            throw new ClusterStartException(why);
        }
    }

    /// <summary>
    /// Throws <see cref="ClusterStartException"/> if the limit on open files is too low. Running out would make the
    /// runtime fail at arbitrary points, and could abort the process.
    /// </summary>
    /// <param name="connections">The connections of the load, to all nodes together.</param>
    /// <param name="runs">The number of such runs in this process at once.</param>
    public static void RequireFiles(int nodes, long connections, int runs, MachineCapacity room)
    {
        var needed = OwnFiles + (runs * ((FilesPerNode * nodes) + connections));
        if (needed > room.OpenFiles)
        {
            var advised = BitOperations.RoundUpToPowerOf2((ulong)needed);
            throw new ClusterStartException(
                Invariant($"these nodes and connections need about {needed} open files, but the limit is {room.OpenFiles}; ")
                + Invariant($"raise it: ulimit -n {advised}"));
        }
    }

    private static string? WhyNot(
        RunSize size, StoreSetup store, ClusterKind kind, string resultsRoot, MachineCapacity room)
    {
        var stored = StoredBytes(size, store, kind);
        var storedOnDisk = store.Level == Durability.Memory ? 0 : stored;
        var memory = $"this machine has {Units.Bytes(room.MemoryBytes)}";
        var disk = $"of disk space in {resultsRoot}, but only {Units.Bytes(room.FreeDiskBytes ?? 0)} are free; "
            + "choose another disk with --results, or";
        var records = Invariant($"{size.Records:N0} records take at least");
        var shrink = size.Records > 2 * size.Workload.InsertCount
            ? Shorten + ", since the workload inserts them" : "use fewer --records or a smaller --value-size";
        if (stored > MaxOfNode * store.Nodes)
        {
            var each = Units.Bytes(stored / store.Nodes);
            return $"{records} {each} per node, but a node holds at most 32 GiB; {shrink}";
        }

        if (stored > room.MemoryBytes)
        {
            return $"{records} {Units.Bytes(stored)} of memory across all nodes, but {memory}; {shrink}";
        }

        if (storedOnDisk > room.FreeDiskBytes)
        {
            return $"{records} {Units.Bytes(stored)} {disk} {shrink}";
        }

        if (size.MemoryBytes > room.MemoryBytes)
        {
            var needed = $"{Units.Bytes(size.MemoryBytes)} of memory, but {memory}";
            return size.Workload.HasTransactions
                ? Invariant($"checking {size.Operations:N0} transactions takes about {needed}; {Shorten}")
                : $"with --fail-fast, {records} {needed}; omit --fail-fast";
        }

        var onDisk = storedOnDisk + size.DiskBytes + ReserveBytes;
        if (onDisk > room.FreeDiskBytes)
        {
            var advice = size.Operations > 4 * size.Workload.InsertCount ? Shorten : "free some space";
            return Invariant($"a run of {size.Operations:N0} operations takes at least {Units.Bytes(onDisk)} ")
                + $"{disk} {advice}";
        }

        return null;
    }

    /// <summary>
    /// Estimates the bytes stored across all built-in nodes that run as local processes. Returns 0 for other clusters:
    /// the container host is unknown here, an attached cluster is already provisioned, and the needs of external stores
    /// are unknown.
    /// </summary>
    private static double StoredBytes(RunSize size, StoreSetup store, ClusterKind kind)
    {
        var workload = size.Workload;
        if (kind != ClusterKind.Process || store.System.BuiltIn is null)
        {
            return 0;
        }

        var fields = workload.LengthIsOfRecord ? 1 : workload.FieldCount;
        var value = Math.Max(RecordValue.HeaderBytes, workload.Length.Min * fields);
        var tinyShare = value <= KvClientOptions.WholeValueBytes ? 1 : 0;
        return size.Records * value * store.System.StoredPerByte(store.Layout, tinyShare);
    }
}
