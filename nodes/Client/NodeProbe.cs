using Google.Protobuf;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Testbed.Protos.V1;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Client;

/// <summary>Asks one node how it is, over one connection that is kept. Thread-safe.</summary>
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
    /// A probe of the node at <paramref name="address"/> (host:port); connects when first asked.
    /// </summary>
    /// <param name="certificates">As <see cref="KvClientOptions.Certificates"/>.</param>
    /// <param name="time">The clock from which deadlines are counted; null: the system's.</param>
    public NodeProbe(string address, string? certificates = null, TimeProvider? time = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(address);
        _time = time ?? TimeProvider.System;
        _channel = Open(address, certificates, pings: true);
        _health = new Health.HealthClient(_channel);
        _admin = new NodeAdmin.NodeAdminClient(_channel);
    }

    /// <summary>True when the node answers gRPC health with SERVING.</summary>
    public async Task<bool> IsServingAsync(CancellationToken cancel)
    {
        try
        {
            var call = _health.CheckAsync(new HealthCheckRequest(), Options(cancel));
            var answer = await call.ConfigureAwait(false);
            return answer.Status == HealthCheckResponse.Types.ServingStatus.Serving;
        }
        catch (RpcException) when (!cancel.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>
    /// Role, positions, counters and byte accounting by name; null when the node does not answer within a
    /// second.
    /// </summary>
    public async Task<IReadOnlyDictionary<string, string>?> StatusAsync(CancellationToken cancel)
    {
        try
        {
            var answer = await _admin.StatusAsync(new StatusRequest(), Options(cancel)).ConfigureAwait(false);
            return new Dictionary<string, string>(answer.Values, StringComparer.Ordinal);
        }
        catch (RpcException) when (!cancel.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>
    /// One line with both versions when the node speaks another wire version than this program; null when it
    /// speaks the same or does not answer. Asked of a node that serves: a busy one gets ten seconds. Unary
    /// calls work in either case.
    /// </summary>
    public async Task<string?> WireRefusalAsync(CancellationToken cancel)
    {
        // Versions are compared first: who opens for no cluster at all learns that they agree.
        var hello = new FrameHello(
            FrameHello.CurrentVersion, "", 0, 0, EndpointKind.Client, default, default);
        try
        {
            using var call = new KvStore.KvStoreClient(_channel).Stream(Options(CommandTimeout, cancel));
            var stream = new GrpcStream(call.ResponseStream, call.RequestStream);

            // A node may refuse before it has taken all bytes: its reason comes with the read.
            await stream.WriteAsync(StreamFrame.Of(hello.ToFrame()))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var first = await stream.ReadAsync(cancel).ConfigureAwait(false);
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
    /// Has the node collect its garbage, so that its metrics of memory say what it holds. False when it does
    /// not answer within half a minute.
    /// </summary>
    public async Task<bool> CollectGarbageAsync(CancellationToken cancel)
    {
        try
        {
            var request = new StatusRequest { CollectGarbage = true };
            _ = await _admin.StatusAsync(request, Options(CollectionTimeout, cancel)).ConfigureAwait(false);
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
    /// Asks the node to change the members or hand over the leadership; it must lead. Never throws for what
    /// the node or the network can cause.
    /// </summary>
    /// <param name="address">host:port of a node to be added; empty otherwise.</param>
    public async Task<MembersAnswer> ChangeMembersAsync(
        MembersChange change, int node, string address, CancellationToken cancel)
    {
        try
        {
            var request = new ChangeMembersRequest
            {
                Change = (ChangeMembersRequest.Types.Change)change, Node = (uint)node, Address = address,
            };
            var answer = await _admin.ChangeMembersAsync(request, Options(cancel)).ConfigureAwait(false);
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
    /// Has the node of an ECC cluster give up all that it holds; null when it did, else one line that says
    /// why not or that it is not known. Never throws for what the node or the network can cause.
    /// </summary>
    /// <param name="incarnation">
    /// The node's, as its status shows it: another process keeps what it has.
    /// </param>
    public async Task<string?> ResetAsync(uint incarnation, CancellationToken cancel)
    {
        try
        {
            var request = new ResetRequest { Incarnation = incarnation };
            _ = await _admin.ResetAsync(request, Options(CommandTimeout, cancel)).ConfigureAwait(false);
            return null;
        }
        catch (RpcException refused) when (!cancel.IsCancellationRequested)
        {
            return Why(refused);
        }
    }

    /// <summary>
    /// Injects a fault into the node and says how it is then; it must have been started with
    /// <c>--allow-faults</c>. Throws <see cref="FaultRefusedException"/> where it refuses or does not answer.
    /// </summary>
    public async Task<NodeFaultState> InjectAsync(FaultCommand fault, CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(fault);
        try
        {
            var options = Options(CommandTimeout + (fault.PowerOff ?? TimeSpan.Zero), cancel);
            var reply = await _admin.HarmAsync(Request(fault), options).ConfigureAwait(false);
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
    /// What the node itself holds of these keys, see <c>Peek</c> in testbed.proto. Null when it does not answer, as
    /// those of 0.1.0 do not.
    /// </summary>
    public async Task<(ulong Mark, ReadOnlyMemory<byte> Head)[]?> PeekAsync(
        IReadOnlyList<byte[]> keys, bool repair, CancellationToken cancel)
    {
        try
        {
            var request = new PeekRequest { Keys = { keys.Select(key => ByteString.CopyFrom(key)) }, Repair = repair };
            var reply = await _admin.PeekAsync(request, Options(CommandTimeout, cancel)).ConfigureAwait(false);
            return reply.States.Count == keys.Count ? [.. reply.States.Select(it => (it.Mark, it.Head.Memory))] : null;
        }
        catch (RpcException)
        {
            cancel.ThrowIfCancellationRequested();
            return null;
        }
    }

    public void Dispose() => _channel.Dispose();

    /// <summary>A connection for unary calls, made when first used.</summary>
    /// <param name="address">host:port of the node.</param>
    /// <param name="certificates">As <see cref="KvClientOptions.Certificates"/>.</param>
    /// <param name="pings">
    /// Finds out when a machine is gone, which closes no connection, and makes another one then. Not for
    /// calls that carry much: their bytes would hold up the pings.
    /// </param>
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
                // A node that is killed and comes back must be seen as soon as it listens: no connection
                // back-off.
                ConnectCallback = CountingStream.ConnectAsync,
            },
        });
    }

    // gRPC has no words of its own for a deadline that has passed.
    private static string Why(RpcException refused) =>
        refused.Status.Detail is { Length: > 0 } detail ? detail
        : refused.StatusCode == StatusCode.DeadlineExceeded ? "no answer in time"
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
