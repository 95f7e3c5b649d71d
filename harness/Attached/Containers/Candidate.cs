using Testbed.Clients;
using Testbed.Operations;

namespace Testbed.Harness.Attached.Containers;

/// <summary>A container that may be a node, with the description of its server.</summary>
/// <param name="Failure">The reason why the server is not ready for the client, or null if it is.</param>
internal sealed record Candidate(FoundNode Node, ServerDescription Server, bool Leads, Unknown? Failure = null)
{
    /// <summary>Is equal for the nodes of one store. Null if neither the server nor its replicas show that.</summary>
    public string? Group { get => field ?? Server.Cluster.Value; init; }

    /// <summary>The id of the container that the server replicates, if its cluster is unknown.</summary>
    public string? SourceId { get; init; }

    /// <summary>The group that the server assists without holding data, as a witness does. Otherwise null.</summary>
    public string? AssistedGroup { get; init; }

    /// <summary>True for a replica that was not made read-only.</summary>
    public bool IsWritableReplica { get; init; }

    /// <summary>True if the <see cref="Failure"/> is that the client's TLS settings do not suit the server.</summary>
    public bool HasTlsMismatch { get; init; }

    /// <summary>The <see cref="Failure"/> as a clause that follows the container's name, or null.</summary>
    public string? Trouble => Failure switch
    {
        null => null,
        { Gap: Gap.Starting } => Failure.Words,
        _ when HasTlsMismatch => $"cannot be reached ({Failure.Words})",
        { Gap: Gap.LoginRefused } => $"refuses the login ({Failure.Words})",
        _ => FormattableString.Invariant($"does not respond at port {Node.Port} ({Failure.Words})"),
    };

    /// <summary>Returns why the server may belong to another one's store, or null if its place is known.</summary>
    public Unknown? WhyUnplaced()
    {
        if (Group is not null)
        {
            return null;
        }

        if (Failure is not null)
        {
            return Failure;
        }

        if (Server.Refusal is not null)
        {
            return Server.Refusal;
        }

        // A MySQL replica need not be read-only, so only its source shows what it is.
        if (Server.Source.Why is { Gap: Gap.Denied } denied)
        {
            return denied;
        }

        var saysNothing = !Server.Role.IsKnown && !Server.Process.IsKnown;
        return saysNothing || Server.Role.Is(NodeRole.Replica) ? Server.Cluster.Why : null;
    }
}
