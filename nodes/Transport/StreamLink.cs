using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Testbed.Wire;

namespace Testbed.Transport;

/// <summary>Receives the events of a <see cref="StreamLink"/>, in order and on one thread at a time.</summary>
internal interface ILinkOwner
{
    /// <summary>Called when the stream is open and the handshake has succeeded.</summary>
    void LinkUp(StreamLink link, Outbox outbox);

    /// <summary>
    /// Delivers a well-formed frame. After handling it, the owner must subtract its size from
    /// <see cref="StreamLink.Unhandled"/>.
    /// </summary>
    void Received(StreamLink link, ReadOnlyMemory<byte> frame);

    /// <summary>Called when the stream breaks or cannot be opened. The link reconnects automatically.</summary>
    void LinkDown(StreamLink link, string reason);
}

/// <summary>Settings shared by all links of one client or node.</summary>
internal sealed record LinkSettings
{
    public required FrameBuffers Pool { get; init; }
    public required ByteCounters Network { get; init; }
    public required ByteCounters Traffic { get; init; }

    /// <summary>The stream is aborted if more than this many bytes are queued for the node.</summary>
    public required long OutgoingLimitBytes { get; init; }

    /// <summary>The random seed for reconnect backoff jitter.</summary>
    public required ulong Seed { get; init; }

    /// <summary>The cluster name to send to the node, or null for none.</summary>
    public string? Cluster { get; init; }

    /// <summary>The cluster's certificate, or null to disable TLS.</summary>
    public SharedCertificate? Certificate { get; init; }

    /// <summary>True to always use gRPC. Otherwise gRPC is used only for nodes that accept nothing else.</summary>
    public bool UsesGrpc { get; init; }

    public NodeDistances Distances { get; init; } = NodeDistances.None;

    /// <summary>The clock of the reconnect backoff.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}

/// <summary>Maintains the stream to one node, reconnecting with exponential backoff whenever it breaks.</summary>
internal sealed class StreamLink
{
    private const string Closed = "stream closed by the node";
    private const int FirstPauseMillis = 20;
    private const int LongestPauseMillis = 500;

    // TCP, TLS and the preface together take up to this many round trips.
    private const int OpeningRoundTrips = 4;
    private const long UnhandledLimitBytes = 4 * 1024 * 1024;

    private readonly ILinkOwner _owner;
    private readonly LinkSettings _settings;
    private readonly FrameHello _hello;
    private readonly SplitMix64 _jitter;
    private readonly DnsEndPoint _address;
    private readonly object _sessionLock = new();
    private CancellationTokenSource? _session;
    private volatile TaskCompletionSource _redial = new();

    public StreamLink(ILinkOwner owner, LinkSettings settings, string address, FrameHello hello)
    {
        _owner = owner;
        _settings = settings;
        _hello = hello;
        _jitter = new SplitMix64(settings.Seed ^ hello.Target.Index);
        var url = new Uri(SharedCertificate.Url(settings.Certificate, address));
        _address = new DnsEndPoint(url.IdnHost, url.Port);
    }

    public NodeId Target => _hello.Target;

    /// <summary>
    /// The reason why the handshake was rejected, which retrying will not fix. Null if it succeeded or the node was not
    /// reached. Read it in the <c>LinkUp</c> and <c>LinkDown</c> callbacks.
    /// </summary>
    public string? Refusal { get; private set; }

    /// <summary>Counts the bytes received but not yet processed, to apply backpressure.</summary>
    public ByteGate Unhandled { get; } = new(UnhandledLimitBytes);

    private TimeSpan RoundTrip => TimeSpan.FromMicroseconds(_settings.Distances.MicrosTo(Target.Index));

    private TimeSpan HandshakeTimeout => TimeSpan.FromSeconds(1) + (OpeningRoundTrips * RoundTrip);

    /// <summary>Keeps the stream open until cancelled. Never throws.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var pauseMillis = FirstPauseMillis;
        while (!stop.IsCancellationRequested)
        {
            _redial = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var (reason, wasUp) = await RunSessionAsync(stop);
            _owner.LinkDown(this, reason);
            pauseMillis = wasUp ? FirstPauseMillis : Math.Min(pauseMillis * 2, LongestPauseMillis);

            // Wait a random 50 to 100 % of the backoff, so that nodes that lost the same peer do not all reconnect at
            // once. Always wait a little, or two nodes whose streams keep breaking would redial each other in a loop.
            var backoff = Pause(pauseMillis / 2 + (int)_jitter.Below(pauseMillis / 2 + 1));
            await Pause(FirstPauseMillis / 2).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAny(backoff, _redial.Task);
        }

        Task Pause(int millis) => Task.Delay(TimeSpan.FromMilliseconds(millis), _settings.Time, stop);
    }

    /// <summary>Ends the current or next backoff early, because the node is known to be running. Thread-safe.</summary>
    public void Redial() => _redial.TrySetResult();

    /// <summary>Aborts the current stream. The link then reconnects.</summary>
    public void Drop()
    {
        lock (_sessionLock)
        {
            // CancelAfter(0) cancels on the thread pool. The token's callbacks must not run on the event loop or under
            // this lock.
            _session?.CancelAfter(0);
        }
    }

    private async Task<(string Reason, bool WasUp)> RunSessionAsync(CancellationToken stop)
    {
        using var session = CancellationTokenSource.CreateLinkedTokenSource(stop);
        SetSession(session);
        Refusal = null;
        Outbox? outbox = null;
        try
        {
            session.CancelAfter(HandshakeTimeout);
            var stream = await OpenAsync(session.Token);

            // Restart the timeout for slow links: opening took two round trips, and the handshake needs a third.
            session.CancelAfter(HandshakeTimeout);
            await stream.WriteAsync(StreamFrame.Of(_hello.ToFrame()));
            var answer = await stream.ReadAsync(session.Token);
            if (answer.IsEmpty)
            {
                return (Closed, false);
            }

            if (Unwelcome(answer) is { } other)
            {
                Refusal = other;
                return (other, false);
            }

            session.CancelAfter(Timeout.InfiniteTimeSpan);
            outbox = new Outbox(
                _settings.Pool, new Sink(this, stream), _settings.OutgoingLimitBytes, _settings.Traffic);
            _owner.LinkUp(this, outbox);

            // The session's token already closes the connection. Passing it here would cost a registration per read.
            await stream.ReadWhileAsync(HandleAsync, CancellationToken.None);
            return (Closed, true);
        }
        catch (StreamEndedException ended)
        {
            Refusal = outbox is null && ended.End == StreamEnd.Refused ? ended.Message : null;
            return (ended.Message, outbox is not null);
        }
        catch (Exception broken) when (broken is OperationCanceledException or IOException or SocketException
                                           or HttpRequestException or InvalidOperationException
                                           or AuthenticationException)
        {
            return ("stream broken", outbox is not null);
        }
        finally
        {
            SetSession(null);
            await session.CancelAsync();
            if (outbox is not null)
            {
                await outbox.CloseAsync();
            }
        }
    }

    private async Task<IFrameStream> OpenAsync(CancellationToken end)
    {
        var (certificate, cluster) = (_settings.Certificate, _settings.Cluster ?? "");
        IFrameStream? raw = _settings.UsesGrpc ? null : await RawOpening
            .OpenAsync(_address, certificate, cluster, _settings.Network, end);
        return raw ?? GrpcStream.Open(_address, certificate, cluster, _settings.Network, RoundTrip, end);
    }

    private string? Unwelcome(ReadOnlyMemory<byte> frame) =>
        !FrameHello.TryReadFrame(frame, out var welcome)
            ? "invalid handshake response"
            : welcome.Version != _hello.Version
            ? FrameHello.VersionRefusal(_hello.Version, welcome.Version)
            : welcome.Target != Target ? $"{welcome.Target} responded instead of {Target}"
            : null;

    private async ValueTask<bool> HandleAsync(ReadOnlyMemory<byte> frame)
    {
        _settings.Traffic.AddReceived(frame.Length);
        Unhandled.Enter(frame.Length);
        _owner.Received(this, frame);
        await Unhandled.WaitAsync();
        return true;
    }

    private void SetSession(CancellationTokenSource? session)
    {
        lock (_sessionLock)
        {
            _session = session;
        }
    }

    private sealed class Sink(StreamLink link, IFrameStream stream) : IFrameSink
    {
        public Task WriteAsync(StreamFrame frame) => stream.WriteAsync(frame);

        public void Abort() => link.Drop();
    }
}
