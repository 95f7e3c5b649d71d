namespace Testbed.Results;

/// <summary>What a store took to start and to hold its data. Bytes are sums over all nodes; null is unknown.</summary>
/// <param name="StartNs">From the launch of the cluster until every node was ready.</param>
public sealed record Footprint(long StartNs)
{
    /// <summary>Resident memory once the records were loaded.</summary>
    public long? LoadedRssBytes { get; init; }

    /// <summary>The goodput of the operations of <c>--precondition</c>.</summary>
    public double? PreconditionPerSecond { get; init; }

    /// <summary>The size of the data directories: after the measured time; in a soak round also during it.</summary>
    public IReadOnlyList<DataSize> DataSizes { get => field ?? []; init; }
}

/// <param name="AtNs">Since the start of the run.</param>
public sealed record DataSize(long AtNs, long Bytes);
