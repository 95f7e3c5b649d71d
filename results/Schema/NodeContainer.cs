using System.Text.Json;
using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>The user's container that ran a node.</summary>
/// <param name="Node">The node's name in the run's files, such as n0.</param>
/// <param name="Service">The container's service, or its own name if that would be ambiguous.</param>
/// <param name="Role">"primary" or "replica" before the run, or null if the store has no such roles.</param>
/// <param name="IsOnlyAddress">True if the load had no other address than this node's, despite further nodes.</param>
public sealed record NodeContainer(string Node, string Container, string Service, string? Role, bool IsOnlyAddress);

[JsonConverter(typeof(NeighbourChangeConverter))]
public enum NeighbourChange
{
    Exited,
    Started,
    Unhealthy,
    Healthy,
}

/// <summary>A change in one of the user's containers that is no node, and that the harness did not touch.</summary>
/// <param name="Service">The container's service, or its own name if that would be ambiguous.</param>
/// <param name="AtNs">The time since the start of the run.</param>
public sealed record NeighbourEvent(string Container, string Service, NeighbourChange Change, long AtNs, int? ExitCode);

internal sealed class NeighbourChangeConverter()
    : JsonStringEnumConverter<NeighbourChange>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
