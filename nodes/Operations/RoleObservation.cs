namespace Testbed.Operations;

/// <summary>A node's role, or the reason why it gave none. The names are stored, so never rename one.</summary>
public enum NodeRole
{
    /// <summary>The node did not answer, or its answer had no role. It may well be the primary.</summary>
    Unknown,

    /// <summary>The node claims to accept writes, or to lead. It may have been deposed without knowing it.</summary>
    Primary,

    Replica,

    /// <summary>The node is loading or copying its data, or has yet to join its cluster.</summary>
    Starting,

    /// <summary>The node only votes, and holds no data.</summary>
    Arbiter,

    /// <summary>The node holds no data, and passes requests on to its members.</summary>
    Router,

    Paused,
    Down,
}

/// <summary>The result of asking one node for its role, in discovery as well as during a run.</summary>
public sealed record RoleObservation(NodeRole Role)
{
    /// <summary>The term, timeline or epoch. Of two nodes that claim one role, the higher one is newer.</summary>
    public long? Term { get; init; }

    /// <summary>Differs between any two running servers. Empty if it is unknown.</summary>
    public string Identity { get; init; } = "";

    /// <summary>A clause that says why the node's answer had no role, or null. It is not redacted.</summary>
    public string? Why { get; init; }
}
