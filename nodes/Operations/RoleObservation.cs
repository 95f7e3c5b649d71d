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

    /// <summary>The node is read-only, and follows no primary.</summary>
    Fenced,
}

/// <summary>The place of a replica in a store whose replicas may accept writes, and may have replicas too.</summary>
/// <param name="Id">The id by which other replicas name this server.</param>
/// <param name="SourceId">The id of the server that it replicates, or null if it does not say.</param>
public sealed record SourceLink(string Id, string? SourceId, bool IsWritable);

/// <summary>The result of asking one node for its role, in discovery as well as during a run.</summary>
public sealed record RoleObservation(NodeRole Role)
{
    /// <summary>The term, timeline or epoch. Of two nodes that claim one role, the higher one is newer.</summary>
    public long? Term { get; init; }

    /// <summary>Differs between any two running servers. Empty if it is unknown.</summary>
    public string Identity { get; init; } = "";

    /// <summary>A clause that says why the node's answer had no role, or null. It is not redacted.</summary>
    public string? Why { get; init; }

    public SourceLink? Link { get; init; }

    /// <summary>
    /// Returns the role that the node has in its group. Servers that replicate each other in a circle all say that they
    /// are replicas, so the writable one is their primary. Any other writable replica is only a replica.
    /// </summary>
    /// <param name="group">The last answer of each node, including this one. Null if a node has given none.</param>
    public RoleObservation Among(IReadOnlyList<RoleObservation?> group)
    {
        if (Link is not { IsWritable: true })
        {
            return this;
        }

        var link = Link;
        var head = Link;
        for (var step = 0; step < group.Count && link is not null; step++)
        {
            if (link.SourceId == Link.Id)
            {
                return this with { Role = NodeRole.Primary };
            }

            var sourceId = link.SourceId;
            link = group.FirstOrDefault(each => sourceId is not null && each?.Link?.Id == sourceId)?.Link;
            head = link ?? head;
        }

        // The sources lead into the circle of other servers, or a server without a source heads the group.
        if (link is not null || group.Any(each => each is { Link: null }))
        {
            return this;
        }

        // The primary itself may replicate a server outside the group, as it does during a migration.
        if (head != Link && head is { IsWritable: true, SourceId: not null })
        {
            return this;
        }

        return group.Contains(null) ? this with { Role = NodeRole.Unknown, Why = "its source has not answered" }
            : this with { Role = NodeRole.Primary };
    }
}
