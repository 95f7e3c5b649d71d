using System.Collections.Concurrent;
using Testbed.Node.Disk;
using Testbed.Node.Faults;
using Testbed.Node.Server;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Node;

/// <summary>
/// The state shared by the components of a node process. The gRPC services get the loop from here once it has started.
/// </summary>
internal sealed class NodeRuntime(NodeOptions options, TimeProvider time, CancellationToken stopping)
{
    private readonly ConcurrentDictionary<NodeId, ServerStream> _peerStreams = new();
    private readonly long _started = time.GetTimestamp();
    private int _lastClientId = OutstandingCalls.ClientId;
    private NodeLoop? _loop;
    private UnaryCalls? _unary;

    public NodeOptions Options { get; } = options;

    public TimeProvider Time { get; } = time;

    /// <summary>The fault injector, or null if fault injection is disabled.</summary>
    public NodeFaults? Faults { get; } = options.AllowsFaults
        ? new NodeFaults(options.IsSynced, options.Seed ^ options.Id.Index) : null;

    /// <summary>Cancelled when the node begins to stop.</summary>
    public CancellationToken Stopping { get; } = stopping;

    public FrameBuffers Pool { get; } = new();

    public SocketMemory Sockets { get; } = new();

    /// <summary>The memory budget for responses that clients have not read yet.</summary>
    public ResponseBudget Answers { get; } = new(time);

    /// <summary>The memory budget for partially received client frames and calls.</summary>
    public FrameMemoryBudget ClientFrames { get; } = new(time);

    /// <summary>A separate budget for partially received peer frames, so that clients cannot starve peers.</summary>
    public FrameMemoryBudget PeerFrames { get; } = new(time);

    public ByteCounters Network { get; } = new();

    public ByteCounters PeerTraffic { get; } = new();

    public ByteCounters ClientTraffic { get; } = new();

    public FrameHello Hello { get; } = new(FrameHello.CurrentVersion, options.Core.Name,
        (byte)options.Founders,
        (byte)options.DataElements, EndpointKind.Peer, options.Id, options.Id);

    /// <summary>The certificate that this node presents and requires, or null if TLS is disabled.</summary>
    public SharedCertificate? Certificate { get; } = CertificateOf(options.Certificates);

    /// <summary>The cluster name from the options or the data directory, or null if there is none.</summary>
    public string? Cluster { get; set; } = options.Cluster;

    /// <summary>The event loop, or null during log recovery.</summary>
    public NodeLoop? Loop => Volatile.Read(ref _loop);

    /// <summary>The handler for unary calls, or null during log recovery.</summary>
    public UnaryCalls? Unary => Volatile.Read(ref _unary);

    /// <summary>The log, or null during log recovery.</summary>
    public INodeLog? Log { get; private set; }

    public DiskWriteCounter DiskWrites { get; } = new();

    /// <summary>The time since the node started.</summary>
    public TimeSpan Uptime => Time.GetElapsedTime(_started);

    /// <summary>
    /// Returns the reason for rejecting a handshake, or null if it is acceptable. Cluster names are compared only if
    /// both this node and the caller have one.
    /// </summary>
    public string? Refusal(in FrameHello hello, string cluster) =>
        Hello.Refusal(hello) ?? (cluster.Length > 0 && Cluster is { } ours && cluster != ours
            ? $"this node belongs to cluster '{ours}', but the caller belongs to '{cluster}'"
            : null);

    /// <summary>
    /// Loads the certificate from a directory. Throws <see cref="NodeOptionsException"/> if it cannot be loaded.
    /// </summary>
    public static SharedCertificate? CertificateOf(string? directory)
    {
        try
        {
            return SharedCertificate.Load(directory);
        }
        catch (IOException wrong)
        {
            throw new NodeOptionsException($"{NodeOptions.CertificatesOption}: {wrong.Message}");
        }
    }

    /// <summary>Returns a unique ID for a client stream.</summary>
    public int NextClientId() => Interlocked.Increment(ref _lastClientId);

    public void Ready(NodeLoop loop, UnaryCalls unary, INodeLog log)
    {
        Log = log;
        Volatile.Write(ref _unary, unary);
        Volatile.Write(ref _loop, loop);
    }

    /// <summary>Registers a peer's stream and closes its previous one, which the peer must have abandoned.</summary>
    public void Replace(ServerStream stream)
    {
        if (stream.Endpoint.Kind != EndpointKind.Peer)
        {
            return;
        }

        ServerStream? older = null;
        _peerStreams.AddOrUpdate(stream.Endpoint.Node, stream, (_, present) =>
        {
            older = present;
            return stream;
        });
        older?.Fail("the peer has opened another stream");
    }

    public void Forget(ServerStream stream)
    {
        if (stream.Endpoint.Kind == EndpointKind.Peer)
        {
            _peerStreams.TryRemove(KeyValuePair.Create(stream.Endpoint.Node, stream));
        }
    }
}
