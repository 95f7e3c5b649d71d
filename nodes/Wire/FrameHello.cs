using System.Text;

namespace Testbed.Wire;

/// <summary>
/// The handshake, which is the only message in a stream's first frame. The caller identifies itself and describes the
/// cluster that it expects. The node replies with its own handshake, or rejects the stream with a status that gives the
/// reason. Only the leading type and version bytes are the same in all wire versions. The cluster name, if configured,
/// is sent separately: gRPC carries it in <see cref="ClusterHeader"/>.
/// </summary>
/// <param name="Strategy"><c>raft</c> or <c>ecc</c>.</param>
/// <param name="DataElements">The number of data elements (k) in the erasure code, or 0 for Raft.</param>
/// <param name="Sender">Whether the sender is a peer or a client.</param>
/// <param name="SenderNode">The peer's id; 0 for clients.</param>
/// <param name="Target">The node that the caller wants to reach. In the reply, the node's own id.</param>
public readonly record struct FrameHello(
    byte Version, string Strategy, byte Nodes, byte DataElements, EndpointKind Sender, NodeId SenderNode,
    NodeId Target)
{
    /// <summary>The wire protocol version of this build, which covers messages and framing.</summary>
    public const byte CurrentVersion = 6;

    /// <summary>The request header that carries the caller's cluster name in UTF-8.</summary>
    public const string ClusterHeader = "testbed-cluster-bin";

    public const int MaxBytes = 16 + MaxStrategyBytes;

    /// <summary>
    /// The maximum size of the first frame in any wire version, including the protobuf tag and length.
    /// </summary>
    public const int MaxFrameBytes = 2 + FrameReader.PrefixBytes + MaxBytes;

    private const int MaxStrategyBytes = 16;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        Span<byte> strategy = stackalloc byte[MaxStrategyBytes];
        var strategyBytes = Encoding.ASCII.GetBytes(Strategy, strategy);
        var writer = new WireWriter(destination);
        writer.U8(MessageTypes.Hello);
        writer.U8(Version);
        writer.U8(Nodes);
        writer.U8(DataElements);
        writer.U8((byte)Sender);
        writer.U8(SenderNode.Index);
        writer.U8(Target.Index);
        writer.Short(strategy[..strategyBytes]);
        return writer.Position;
    }

    public byte[] ToFrame() => [.. FrameWriter.Of(MaxBytes, Write)];

    /// <summary>Parses a handshake frame. Returns false unless the frame contains exactly one handshake.</summary>
    public static bool TryReadFrame(ReadOnlyMemory<byte> frame, out FrameHello hello)
    {
        hello = default;
        var frames = new FrameReader(frame);
        return frames.TryNext(out var message) && message.Length + FrameReader.PrefixBytes == frame.Length
            && TryRead(message, out hello);
    }

    /// <summary>
    /// Parses the handshake. Returns false if it is malformed. For a different wire version, only <c>Version</c> may be
    /// set.
    /// </summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out FrameHello hello)
    {
        if (TryReadCurrent(message, out hello))
        {
            return true;
        }

        var start = message.Span;
        var isOther = start.Length > 1 && start[0] == MessageTypes.Hello && start[1] != CurrentVersion;
        hello = isOther ? new FrameHello(start[1], "", 0, 0, EndpointKind.Client, default, default) : default;
        return isOther;
    }

    private static bool TryReadCurrent(ReadOnlyMemory<byte> message, out FrameHello hello)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        hello = new FrameHello(
            reader.U8(), "", reader.U8(), reader.U8(), (EndpointKind)reader.U8(), new NodeId(reader.U8()),
            new NodeId(reader.U8()));
        var strategy = reader.Short(MaxStrategyBytes).Span;
        hello = hello with { Strategy = Encoding.ASCII.GetString(strategy) };
        return reader.Complete && type == MessageTypes.Hello && hello.Sender <= EndpointKind.Client
            && strategy.IndexOfAnyExceptInRange((byte)' ', (byte)'~') < 0;
    }

    /// <summary>
    /// Returns the reason to reject the incoming handshake <paramref name="other"/>, or null if it is compatible.
    /// </summary>
    public string? Refusal(in FrameHello other)
    {
        if (other.Version != Version)
        {
            return VersionRefusal(other.Version, Version);
        }

        if (other.Strategy != Strategy || other.Nodes != Nodes || other.DataElements != DataElements)
        {
            return $"this cluster is {Shape(this)}, the caller expects {Shape(other)}";
        }

        if (other.Target != Target)
        {
            return $"this is node {Target}, but the caller expected {other.Target}; "
                + "check the order of the addresses";
        }

        return other.Sender == EndpointKind.Peer
            && (other.SenderNode.Index >= (DataElements == 0 ? Limits.Nodes : Nodes)
                || other.SenderNode == Target)
            ? $"invalid peer id {other.SenderNode}"
            : null;
    }

    /// <summary>
    /// Formats the error for a wire version mismatch. All releases use this text, and <see cref="IsVersionRefusal"/>
    /// recognizes it.
    /// </summary>
    public static string VersionRefusal(byte spoken, byte understood) =>
        $"wire version {spoken} spoken to a node of version {understood}";

    public static bool IsVersionRefusal(string reason) =>
        reason.StartsWith("wire version ", StringComparison.Ordinal);

    private static string Shape(in FrameHello hello) => hello.DataElements == 0
        ? $"{hello.Strategy} with {hello.Nodes} nodes"
        : $"{hello.Strategy} ({hello.Nodes},{hello.DataElements})";
}
