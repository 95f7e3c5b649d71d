using System.Buffers;
using Testbed.Clients.Connections;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Testbed.Clients.Etcd;

/// <summary>
/// Implements the subset of HTTP/2 (RFC 9113) needed for unary gRPC calls. HttpClient is not used because it passes
/// each call between threads, which takes longer than etcd needs to serve a read.
/// </summary>
internal sealed class GrpcConnection : PipelinedConnection, IConnection
{
    private const int HeadBytes = 9, MaxFrameBytes = 16_384, DefaultWindow = 65_535, MaxHeaderBytes = 1 << 20;
    private const int EndStream = 1, Ack = 1, EndHeaders = 4, Padded = 8, Priority = 32;
    private const int EnablePush = 2, MaxConcurrentStreams = 3, InitialWindowSize = 4;
    private const int RefusedStream = 7, Cancel = 8;

    /// <summary>
    /// The flow-control window. The connection's window is replenished, but a stream's is not, so this also limits the
    /// size of a response.
    /// </summary>
    private const int ReceiveWindow = 1 << 30, RenewedBytes = 1 << 20;

    /// <summary>The grpc-timeout header allows at most eight digits.</summary>
    private const long MaxTimeoutMillis = 99_999_999;

    private readonly Dictionary<int, GrpcCall> _streams = [];

    // Calls that are waiting for a free stream or for flow-control credit.
    private readonly List<GrpcCall> _blocked = [];
    private readonly ArrayBufferWriter<byte> _common = new(), _headersOut = new(), _headersIn = new();
    private readonly HeaderBlocks _decoder = new();

    // One signal for each of our SETTINGS frames that the server has yet to acknowledge.
    private readonly Queue<TaskCompletionSource> _acknowledgements = new();
    private long _window = DefaultWindow, _streamWindow = DefaultWindow;

    // The concurrent stream limit. Until the server's SETTINGS frame arrives, use the minimum that RFC 9113 recommends.
    private long _maxStreams = 100;
    private int _nextStream = 1, _unrenewed;
    private bool _hasSettings, _headersEndStream;
    private volatile bool _isDraining;

    public GrpcConnection(string authority, bool usesTls, TimeProvider time)
        : base(time)
    {
        HeaderBlocks.Write(_common, ":method", "POST");
        HeaderBlocks.Write(_common, ":scheme", usesTls ? "https" : "http");
        HeaderBlocks.Write(_common, ":authority", authority);
        HeaderBlocks.Write(_common, "content-type", "application/grpc");
        HeaderBlocks.Write(_common, "te", "trailers");
        Output.Write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        Write(Frame.Settings, 0, 0, [0, EnablePush, 0, 0, 0, 0, 0, InitialWindowSize, ReceiveWindow >> 24, 0, 0, 0]);
        Write(Frame.WindowUpdate, 0, ReceiveWindow);
        Greeted = ExpectAcknowledgementAsync();
    }

    private enum Frame : byte
    {
        Data = 0, Headers = 1, Reset = 3, Settings = 4, Ping = 6, GoAway = 7, WindowUpdate = 8, Continuation = 9,
    }

    public bool TakesCalls => !IsClosed && !_isDraining;

    /// <summary>Completes when the server has responded for the first time, and fails if it never will.</summary>
    public Task Greeted { get; }

    protected override IEnumerable<PendingCall> Calls => _streams.Values.Union(_blocked);

    public void Send(GrpcCall call)
    {
        lock (Gate)
        {
            if (_isDraining)
            {
                call.SetResult(Delivery.Refused);
            }
            else if (Admit(call) && !TryWrite(call))
            {
                _blocked.Add(call);
            }
        }

        Flush();
    }

    /// <summary>Sends empty SETTINGS, because a gRPC server disconnects a client that sends PING too often.</summary>
    public Task PingAsync()
    {
        Task acknowledged;
        lock (Gate)
        {
            Write(Frame.Settings, 0, 0, []);
            acknowledged = ExpectAcknowledgementAsync();
        }

        Flush();
        return acknowledged;
    }

    /// <summary>A connection that the server is draining closes itself after its last response.</summary>
    public void Close()
    {
        if (!_isDraining)
        {
            Dispose();
        }
    }

    protected override void Abandon(PendingCall[] late)
    {
        foreach (var call in late.Cast<GrpcCall>().Where(call => _streams.Remove(call.Stream)))
        {
            Write(Frame.Reset, call.Stream, Cancel);
        }

        _blocked.RemoveAll(late.ToHashSet().Contains);
        _blocked.RemoveAll(TryWrite);
    }

    protected override int Take(ReadOnlySpan<byte> received)
    {
        var length = received.Length < HeadBytes ? 0 : (int)(ReadUInt32BigEndian(received) >> 8);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, MaxFrameBytes);
        if (received.Length < HeadBytes + length)
        {
            return 0;
        }

        var (type, flags, stream) = ((Frame)received[3], received[4], Int31(received[5..]));
        var payload = received.Slice(HeadBytes, length);
        (GrpcCall? Call, Delivery How) ended;
        GrpcCall[] refused = [];
        bool isDrained;
        lock (Gate)
        {
            var call = _streams.GetValueOrDefault(stream);
            ended = (call, Handle(type, flags, stream, call, payload)) is (not null, { } how) ? (call, how) : default;
            if (ended.Call is not null && _streams.Remove(stream) && _blocked.Remove(ended.Call) && type != Frame.Reset)
            {
                Write(Frame.Reset, stream, Cancel);
            }

            if (type == Frame.GoAway || (_isDraining && _blocked.Count > 0))
            {
                refused = Drain(type == Frame.GoAway ? Int31(payload) : int.MaxValue);
            }

            if (_blocked.Count > 0 && (ended.Call is not null || type is Frame.Settings or Frame.WindowUpdate))
            {
                _blocked.RemoveAll(TryWrite);
            }

            isDrained = _isDraining && _streams.Count == 0;
        }

        ended.Call?.TrySetResult(ended.How);
        Array.ForEach(refused, call => call.TrySetResult(Delivery.Refused));
        if (isDrained)
        {
            Dispose();
        }

        return HeadBytes + length;
    }

    private static int Int31(ReadOnlySpan<byte> bytes) => ReadInt32BigEndian(bytes) & int.MaxValue;

    /// <summary>Handles a frame. Returns the call's result if the frame ends its stream, and null otherwise.</summary>
    /// <param name="call">The stream's call. Null for a connection-level frame or an abandoned call.</param>
    private Delivery? Handle(Frame type, int flags, int stream, GrpcCall? call, ReadOnlySpan<byte> payload)
    {
        var content = type is Frame.Data or Frame.Headers && (flags & Padded) != 0 ? payload[1..^payload[0]] : payload;
        switch (type)
        {
            case Frame.Data:
                call?.Receive(content);
                if ((_unrenewed += payload.Length) >= RenewedBytes)
                {
                    Write(Frame.WindowUpdate, 0, _unrenewed);
                    _unrenewed = 0;
                }

                return (flags & EndStream) != 0 ? Delivery.Answered : null;
            case Frame.Headers or Frame.Continuation:
                _headersEndStream = type == Frame.Headers ? (flags & EndStream) != 0 : _headersEndStream;
                _headersIn.Write(type == Frame.Headers && (flags & Priority) != 0 ? content[5..] : content);
                ArgumentOutOfRangeException.ThrowIfGreaterThan(_headersIn.WrittenCount, MaxHeaderBytes);
                if ((flags & EndHeaders) == 0)
                {
                    return null;
                }

                // Decode the block even if there is no call, because it updates the HPACK table for later blocks.
                for (var block = _headersIn.WrittenSpan; !block.IsEmpty;)
                {
                    var header = _decoder.Read(ref block);
                    call?.Receive(header);
                }

                _headersIn.ResetWrittenCount();
                return _headersEndStream ? Delivery.Answered : null;
            case Frame.Reset:
                return ReadInt32BigEndian(payload) == RefusedStream ? Delivery.Refused : Delivery.Broken;
            case Frame.Settings when (flags & Ack) == 0:
                (_maxStreams, _hasSettings) = (_hasSettings ? _maxStreams : long.MaxValue, true);
                for (; !payload.IsEmpty; payload = payload[6..])
                {
                    var (name, value) = (ReadUInt16BigEndian(payload), ReadUInt32BigEndian(payload[2..]));
                    _maxStreams = name == MaxConcurrentStreams ? value : _maxStreams;
                    _streamWindow = name == InitialWindowSize ? value : _streamWindow;
                }

                Write(Frame.Settings, Ack, 0, []);
                break;
            case Frame.Settings when _acknowledgements.TryDequeue(out var signal):
                signal.SetResult();
                break;
            case Frame.Ping when (flags & Ack) == 0:
                Write(Frame.Ping, Ack, 0, payload);
                break;
            case Frame.WindowUpdate:
                _window += stream == 0 ? Int31(payload) : 0;
                call?.Credit += Int31(payload);
                break;
        }

        return null;
    }

    /// <summary>Stops opening streams. Returns the calls that the server has not accepted and never will.</summary>
    private GrpcCall[] Drain(int lastStream)
    {
        _isDraining = true;
        GrpcCall[] refused = [.. _streams.Values.Union(_blocked).Where(it => it.Stream == 0 || it.Stream > lastStream)];
        _blocked.RemoveAll(refused.ToHashSet().Contains);
        Array.ForEach(refused, call => _streams.Remove(call.Stream));
        return refused;
    }

    /// <summary>
    /// Writes as much of a request as flow control allows. Returns true if all of it has been written.
    /// </summary>
    private bool TryWrite(GrpcCall call)
    {
        if (call.Stream == 0)
        {
            if (_isDraining || _streams.Count >= _maxStreams)
            {
                return false;
            }

            Open(call);
        }

        while (Math.Min(Math.Min(_window, _streamWindow + call.Credit), Math.Min(call.Unsent.Length, MaxFrameBytes))
            is > 0 and var count)
        {
            Write(Frame.Data, count == call.Unsent.Length ? EndStream : 0, call.Stream, call.Unsent.Span[..(int)count]);
            (call.Unsent, call.Credit, _window) = (call.Unsent[(int)count..], call.Credit - count, _window - count);
        }

        return call.Unsent.IsEmpty;
    }

    private void Open(GrpcCall call)
    {
        _streams[call.Stream = _nextStream] = call;
        _isDraining = (_nextStream += 2) == int.MaxValue;

        // The first block sets the dynamic table's size to 0, so the server's table size setting can be ignored.
        _headersOut.ResetWrittenCount();
        _headersOut.Write<byte>(call.Stream == 1 ? [32] : []);
        HeaderBlocks.Write(_headersOut, ":path", call.Method);
        _headersOut.Write(_common.WrittenSpan);
        var millis = Math.Clamp(call.Deadline - Time.NowMillis(), 1, MaxTimeoutMillis);
        HeaderBlocks.Write(_headersOut, "grpc-timeout", $"{millis}m");
        if (call.Token is { } token)
        {
            HeaderBlocks.Write(_headersOut, "token", token);
        }

        Write(Frame.Headers, EndHeaders, call.Stream, _headersOut.WrittenSpan);
    }

    private void Write(Frame type, int stream, int number) =>
        Write(type, 0, stream, [(byte)(number >> 24), (byte)(number >> 16), (byte)(number >> 8), (byte)number]);

    private void Write(Frame type, int flags, int stream, ReadOnlySpan<byte> payload)
    {
        var head = Output.GetSpan(HeadBytes);
        WriteInt32BigEndian(head, (payload.Length << 8) | (int)type);
        head[4] = (byte)flags;
        WriteInt32BigEndian(head[5..], stream);
        Output.Advance(HeadBytes);
        Output.Write(payload);
    }

    private async Task ExpectAcknowledgementAsync()
    {
        var signal = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _acknowledgements.Enqueue(signal);
        if (await Task.WhenAny(signal.Task, Ended) != signal.Task)
        {
            throw new IOException("the connection is closed");
        }
    }
}
