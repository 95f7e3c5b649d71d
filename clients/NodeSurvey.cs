using Testbed.Operations;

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

/// <summary>The value that an application gets for a client setting, where our client would choose another.</summary>
/// <param name="Note">The line that names the value in the plan.</param>
/// <param name="Caveat">The anomaly that the value permits, or null.</param>
internal sealed record UsualSetting(string Name, string Value, string Note, Caveat? Caveat)
{
    public bool IsForTransactions { get; init; }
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

    /// <inheritdoc cref="ServerDescription.LacksStorage"/>
    public bool LacksStorage { get; init; }

    /// <summary>True if the node's cluster has a primary for each of its shards.</summary>
    public bool HasShards { get; init; }

    /// <summary>Where the node has stored a write when it acknowledges it. Null if unknown, or on a standby.</summary>
    public Durability? Level { get; init; }

    /// <summary>True if each request chooses its <see cref="Level"/>, so ours says nothing about other data.</summary>
    public bool HasLevelPerRequest { get; init; }

    /// <summary>True if the node may not save the writes in its memory even when it is asked to stop.</summary>
    public bool LosesAtShutdown { get; init; }

    /// <summary>The number of the store's members that the node knows of, including itself. Null if unknown.</summary>
    public int? Members { get; init; }

    /// <summary>The number of other members that receive this primary's writes right now. Null if unknown.</summary>
    public int? Following { get; init; }

    /// <summary>The number of members of which a majority keeps the store working. Null if it has no votes.</summary>
    public int? Voters { get; init; }

    /// <summary>True if this primary stops committing when it cannot reach its replicas.</summary>
    public bool NeedsReplicas { get; init; }

    /// <summary>True if, once this primary is down, each write must wait for a member that is delayed.</summary>
    public bool SuccessorNeedsDelayed { get; init; }

    /// <summary>True if the server offered TLS to a client that only prefers it.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>True if the address belongs to a connection pooler, whose own limits are unknown.</summary>
    public bool IsPooler { get; init; }

    /// <summary>A line that names the server's defaults which the client's requests get, or null.</summary>
    public string? Defaults { get; init; }

    /// <summary>A setting that the client must be given to behave as an application does, or null.</summary>
    public UsualSetting? Usual { get; init; }

    /// <summary>A note about a part of the configuration that the user may not read, or null.</summary>
    public string? Doubt { get; init; }
}
