namespace Testbed.Wire;

/// <summary>Position of a node in the cluster's node list, from 0; printed as <c>n0</c>.</summary>
public readonly record struct NodeId(byte Index) : IComparable<NodeId>
{
    public int CompareTo(NodeId other) => Index.CompareTo(other.Index);

    public override string ToString() => $"n{Index}";
}

/// <summary>Specifies whether the remote end of a stream is a peer or a client.</summary>
public enum EndpointKind : byte
{
    /// <summary>Another node of the cluster; the id is its <see cref="NodeId"/>.</summary>
    Peer = 0,

    /// <summary>
    /// A client stream, or the host itself acting for unary calls; the id is the host's connection number.
    /// </summary>
    Client = 1,
}

/// <summary>The source or destination of a message. A process never reuses a client id.</summary>
public readonly record struct Endpoint(EndpointKind Kind, int Id)
{
    public static Endpoint Peer(NodeId node) => new(EndpointKind.Peer, node.Index);

    public static Endpoint Client(int connection) => new(EndpointKind.Client, connection);

    /// <summary>The peer's id; meaningful for peers only.</summary>
    public NodeId Node => new((byte)Id);
}

/// <summary>
/// The time that the host passes to a core. Monotonic time drives every timeout. Wall time only feeds hybrid logical
/// clocks; it may jump, and safety never depends on it.
/// </summary>
/// <param name="MonotonicMicros">Microseconds since an arbitrary start; never decreases.</param>
/// <param name="WallMicros">Microseconds since 1970-01-01 UTC by the machine's clock.</param>
public readonly record struct CoreTime(long MonotonicMicros, long WallMicros);

/// <summary>The sequence number of a log record, starting at 1. 0 means that nothing has been appended.</summary>
public readonly record struct LogSequence(long Value) : IComparable<LogSequence>
{
    public int CompareTo(LogSequence other) => Value.CompareTo(other.Value);
}
