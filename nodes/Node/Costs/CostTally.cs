namespace Testbed.Node.Costs;

/// <summary>The total cost of a series of operations across a cluster and its client.</summary>
internal sealed class CostTally
{
    public long Operations { get; set; }

    /// <summary>The number of message round trips that the client waited for.</summary>
    public long Rounds { get; set; }

    /// <summary>The number of messages sent, both between the client and the nodes and between nodes.</summary>
    public long Messages { get; set; }

    public long MessageBytes { get; set; }
    public long LogRecords { get; set; }
    public long LogBytes { get; set; }

    /// <summary>The managed memory allocated by the client and node cores, excluding the host.</summary>
    public long AllocatedBytes { get; set; }
}
