using Google.Protobuf;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Testbed.Protos.V1;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Client;

/// <summary>Sends health, status and admin requests to one node over a persistent connection. Thread-safe.</summary>
public sealed class NodeProbe : IDisposable
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CollectionTimeout = TimeSpan.FromSeconds(30);

    private readonly TimeProvider _time;
    private readonly GrpcChannel _channel;
    private readonly Health.HealthClient _health;
    private readonly NodeAdmin.NodeAdminClient _admin;

    /// <summary>
    /// Creates a probe for the node at <paramref name="address"/> (host:port). Connects on first use.
    /// </summary>
    /// <param name="certificates">See <see cref="KvClientOptions.Certificates"/>.</param>
    /// <param name="time">The clock for deadlines, or null for the system clock.</param>
    public NodeProbe(string address, string? certificates = null, TimeProvider? time = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(address);
        _time = time ?? TimeProvider.System;
        _channel = Open(address, certificates, pings: true);
        _health = new Health.HealthClient(_channel);
        _admin = new NodeAdmin.NodeAdminClient(_channel);
    }

    /// <summary>Returns true if the node's gRPC health check reports SERVING.</summary>
    public async Task<bool> IsServingAsync(CancellationToken cancel)
    {
        try
        {
            var call = _health.CheckAsync(new HealthCheckRequest(), Options(cancel));
            var answer = await call;
            return answer.Status == HealthCheckResponse.Types.ServingStatus.Serving;
        }
        catch (RpcException) when (!cancel.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>
    /// Returns the node's role, log positions, counters and byte counts by name. Returns null if it does not respond
    /// within one second.
    /// </summary>
    public async Task<IReadOnlyDictionary<string, string>?> StatusAsync(CancellationToken cancel)
    {
        try
        {
            var answer = await _admin.StatusAsync(new StatusRequest(), Options(cancel));
            return new Dictionary<string, string>(answer.Values, StringComparer.Ordinal);
        }
        catch (RpcException) when (!cancel.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>
    /// Checks that the node uses the same wire protocol version. Returns a one-line error on a mismatch, or null if the
    /// versions match or the node does not respond. The node should already be serving; the ten-second timeout allows
    /// for a busy node. Unary calls work regardless of the wire version.
    /// </summary>
    public async Task<string?> WireRefusalAsync(CancellationToken cancel)
    {
        // The node checks the version first, so a handshake without cluster parameters is enough.
        var hello = new FrameHello(
            FrameHello.CurrentVersion, "", 0, 0, EndpointKind.Client, default, default);
        try
        {
            using var call = new KvStore.KvStoreClient(_channel).Stream(Options(CommandTimeout, cancel));
            var stream = new GrpcStream(call.ResponseStream, call.RequestStream);

            // The node may reject the stream before the write completes. The read then reports the reason.
            await stream.WriteAsync(StreamFrame.Of(hello.ToFrame()))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var first = await stream.ReadAsync(cancel);
            return FrameHello.TryReadFrame(first, out var answer) && answer.Version != hello.Version
                ? FrameHello.VersionRefusal(hello.Version, answer.Version) : null;
        }
        catch (StreamEndedException refused)
        {
            cancel.ThrowIfCancellationRequested();
            return FrameHello.IsVersionRefusal(refused.Message) ? refused.Message : null;
        }
    }

    /// <summary>
    /// Forces a garbage collection on the node, so that its memory metrics reflect live data. Returns false if it does
    /// not respond within 30 seconds.
    /// </summary>
    public async Task<bool> CollectGarbageAsync(CancellationToken cancel)
    {
        try
        {
            var request = new StatusRequest { CollectGarbage = true };
            _ = await _admin.StatusAsync(request, Options(CollectionTimeout, cancel));
            return true;
        }
        catch (RpcException) when (!cancel.IsCancellationRequested)
        {
            return false;
        }
        catch (RpcException)
        {
            throw new OperationCanceledException(cancel);
        }
    }

    /// <summary>
    /// Asks the leader to change the membership or transfer leadership. Node and network errors are returned, not
    /// thrown.
    /// </summary>
    /// <param name="address">The host:port address of the node to add. Empty for other changes.</param>
    public async Task<MembersAnswer> ChangeMembersAsync(
        MembersChange change, int node, string address, CancellationToken cancel)
    {
        try
        {
            var request = new ChangeMembersRequest
            {
                Change = (ChangeMembersRequest.Types.Change)change, Node = (uint)node, Address = address,
            };
            var answer = await _admin.ChangeMembersAsync(request, Options(cancel));
            return new MembersAnswer(MembersOutcome.Agreed, answer.Text);
        }
        catch (RpcException refused) when (!cancel.IsCancellationRequested)
        {
            return new MembersAnswer(
                refused.StatusCode switch
                {
                    StatusCode.FailedPrecondition or StatusCode.Unavailable => MembersOutcome.AskAnother,
                    StatusCode.ResourceExhausted => MembersOutcome.AskLater,
                    StatusCode.DeadlineExceeded or StatusCode.Cancelled => MembersOutcome.AskLater,
                    _ => MembersOutcome.Refused,
                },
                Why(refused));
        }
    }

    /// <summary>
    /// Tells an ECC node to discard all its data. Returns null on success, or a one-line message if the reset failed or
    /// its outcome is unknown. Node and network errors are not thrown.
    /// </summary>
    /// <param name="incarnation">The incarnation reported in the node's status. The node rejects the reset if it does
    /// not match.</param>
    public async Task<string?> ResetAsync(uint incarnation, CancellationToken cancel)
    {
        try
        {
            var request = new ResetRequest { Incarnation = incarnation };
            _ = await _admin.ResetAsync(request, Options(CommandTimeout, cancel));
            return null;
        }
        catch (RpcException refused) when (!cancel.IsCancellationRequested)
        {
            return Why(refused);
        }
    }

    /// <summary>
    /// Injects a fault and returns the node's resulting state. The node must have been started with
    /// <c>--allow-faults</c>. Throws <see cref="FaultRefusedException"/> if it refuses or does not respond.
    /// </summary>
    public async Task<NodeFaultState> InjectAsync(FaultCommand fault, CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(fault);
        try
        {
            var options = Options(CommandTimeout + (fault.PowerOff ?? TimeSpan.Zero), cancel);
            var reply = await _admin.HarmAsync(Request(fault), options);
            return new NodeFaultState(
                DateTimeOffset.UnixEpoch + TimeSpan.FromMicroseconds(reply.WallMicros),
                TimeSpan.FromMicroseconds(reply.MonotonicMicros), reply.HeldSyncs, reply.LostBytes,
                reply.TornBytes);
        }
        catch (RpcException refused) when (!cancel.IsCancellationRequested)
        {
            throw new FaultRefusedException(Why(refused));
        }
        catch (RpcException)
        {
            throw new OperationCanceledException(cancel);
        }
    }

    /// <summary>
    /// Returns the node's local state for these keys; see <c>Peek</c> in testbed.proto. Returns null if the call fails.
    /// </summary>
    public async Task<(ulong Mark, ReadOnlyMemory<byte> Head)[]?> PeekAsync(
        IReadOnlyList<byte[]> keys, bool repair, CancellationToken cancel)
    {
        try
        {
            var request = new PeekRequest { Keys = { keys.Select(key => ByteString.CopyFrom(key)) }, Repair = repair };
            var reply = await _admin.PeekAsync(request, Options(CommandTimeout, cancel));
            return reply.States.Count == keys.Count ? [.. reply.States.Select(it => (it.Mark, it.Head.Memory))] : null;
        }
        catch (RpcException)
        {
            cancel.ThrowIfCancellationRequested();
            return null;
        }
    }

    public void Dispose() => _channel.Dispose();

    /// <summary>Creates a channel for unary calls, which connects on first use.</summary>
    /// <param name="address">The node's address, as host:port.</param>
    /// <param name="certificates">See <see cref="KvClientOptions.Certificates"/>.</param>
    /// <param name="pings">Enables keepalive pings, to reconnect if a machine disappears without closing the
    /// connection. Unsuitable for large calls, whose data would delay the pings.</param>
    internal static GrpcChannel Open(string address, string? certificates, bool pings = false)
    {
        var certificate = SharedCertificate.Load(certificates);
        return GrpcChannel.ForAddress(SharedCertificate.Url(certificate, address), new GrpcChannelOptions
        {
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
            HttpHandler = new SocketsHttpHandler
            {
                ConnectTimeout = QueryTimeout,
                UseProxy = false,
                SslOptions = certificate?.ToClient(),
                KeepAlivePingDelay = pings ? QueryTimeout : Timeout.InfiniteTimeSpan,
                KeepAlivePingTimeout = CommandTimeout,
                KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
                // Bypass gRPC's reconnect backoff, so that a restarted node is detected as soon as it listens.
                ConnectCallback = CountingStream.ConnectAsync,
            },
        });
    }

    // gRPC provides no detail message for an exceeded deadline.
    private static string Why(RpcException refused) =>
        refused.Status.Detail is { Length: > 0 } detail ? detail
        : refused.StatusCode == StatusCode.DeadlineExceeded ? "the request timed out"
        : $"the call failed with status {refused.StatusCode}";

    private static HarmRequest Request(FaultCommand fault)
    {
        var request = new HarmRequest();
        if (fault.SyncTime is { } syncTime)
        {
            request.SyncMicros = (uint)syncTime.TotalMicroseconds;
        }

        if (fault.SyncsPerSecond is { } syncs)
        {
            request.SyncsPerSecond = (uint)syncs;
        }

        if (fault.FailingWrites is { } failingWrites)
        {
            request.FailingWrites = (uint)failingWrites;
        }

        if (fault.FailingSyncs is { } failingSyncs)
        {
            request.FailingSyncs = (uint)failingSyncs;
        }

        if (fault.Ahead is { } ahead)
        {
            request.WallAheadMicros = (long)ahead.TotalMicroseconds;
        }

        if (fault.FasterPpm is { } faster)
        {
            request.ClockFasterPpm = faster;
        }

        if (fault.PowerOff is { } powerOff)
        {
            request.PowerOffMillis = (uint)powerOff.TotalMilliseconds;
        }

        return request;
    }

    private CallOptions Options(CancellationToken cancel) => Options(QueryTimeout, cancel);

    private CallOptions Options(TimeSpan timeout, CancellationToken cancel) =>
        new(deadline: _time.GetUtcNow().UtcDateTime + timeout, cancellationToken: cancel);
}
