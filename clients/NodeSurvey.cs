namespace Testbed.Clients;

/// <summary>The anomalies that a configuration can permit.</summary>
internal enum Weakness
{
    /// <summary>A read may return a value that is stale or later undone, but acknowledged writes survive.</summary>
    UnsafeReads,

    /// <summary>A crash or a failover may lose acknowledged writes.</summary>
    LosesWrites,

    /// <summary>Transactions are only read committed, whichever level they request.</summary>
    WeakIsolation,
}

/// <param name="Why">A clause that names the setting and its effect.</param>
internal sealed record Caveat(Weakness Weakness, string Why)
{
    /// <summary>True if nodes acknowledge writes from memory, whatever their durability level.</summary>
    public bool SkipsDisk { get; init; }
}

/// <summary>The role and configuration of an attached node, as seen with the client's settings.</summary>
/// <param name="WriteGroup">Identifies the data that a write at this node changes. Nodes with different groups are
/// separate primaries. Null if the node accepts no writes.</param>
internal sealed record NodeSurvey(string? WriteGroup, IReadOnlyList<Caveat> Caveats)
{
    /// <summary>The address of the primary, if the node is a standby that knows it. Otherwise null.</summary>
    public string? Primary { get; init; }

    /// <summary>True if the node only votes, and holds no data.</summary>
    public bool IsArbiter { get; init; }
}
