using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Node.Server;

/// <summary>One incoming stream, of a client or of a peer that sends to this node.</summary>
internal sealed class ServerStream : IFrameSink, IAnswerReader, IDisposable
{
    private const long UnhandledLimitBytes = 4 * 1024 * 1024;

    private readonly IFrameStream _frames;
    private readonly NodeRuntime _node;
    private readonly CancellationTokenSource _ended;
    private string? _failure;
    private long _lastWrite;

    public ServerStream(Endpoint endpoint, IFrameStream frames, NodeRuntime node, CancellationToken cancel)
    {
        Endpoint = endpoint;
        _frames = frames;
        _node = node;
        _ended = CancellationTokenSource.CreateLinkedTokenSource(cancel, node.Stopping);
        Ended = _ended.Token;
        if (endpoint.Kind == EndpointKind.Client)
        {
            Outbox = new Outbox(
                node.Pool, this, AnswerRoom.LimitBytes, node.ClientTraffic, node.Answers);
            node.Answers.Enter(this);
        }
    }

    /// <summary>Who is at the other end.</summary>
    public Endpoint Endpoint { get; }

    /// <summary>
    /// Answers to a client; null for a peer, which gets its messages over this node's own link to it.
    /// </summary>
    public Outbox? Outbox { get; }

    /// <summary>Bytes received that the loop has not handled.</summary>
    public ByteGate Unhandled { get; } = new(UnhandledLimitBytes);

    /// <summary>Cancelled when the stream shall end from this side or has ended.</summary>
    public CancellationToken Ended { get; }

    /// <summary>Why this side ends the stream; null while it does not.</summary>
    public string? Failure => Volatile.Read(ref _failure);

    long IAnswerReader.WaitingBytes => Outbox!.Waiting.Bytes;

    long? IAnswerReader.WaitsSince => Outbox!.IsWriting ? Volatile.Read(ref _lastWrite) : null;

    bool IAnswerReader.IsCutOff => Outbox!.IsClosed;

    /// <summary>Ends the stream with a status that says why. Any thread; the first reason counts.</summary>
    public void Fail(string reason)
    {
        if (Interlocked.CompareExchange(ref _failure, reason, null) is null)
        {
            lock (_ended)
            {
                // From the pool: what the token wakes must not run on the loop's owner.
                if (!Ended.IsCancellationRequested)
                {
                    _ended.CancelAfter(0);
                }
            }
        }
    }

    public Task WriteAsync(StreamFrame frame)
    {
        Volatile.Write(ref _lastWrite, _node.Time.GetTimestamp());
        return _frames.WriteAsync(frame);
    }

    public void Abort() =>
        Fail($"too many answers wait to be read (limit of the node: {AnswerRoom.LimitBytes >> 20} MiB)");

    void IAnswerReader.CutOff()
    {
        // What waits is free at once; the frame on its way when the stream has ended.
        _ = Outbox!.CloseAsync();
        Abort();
    }

    public void Dispose()
    {
        _node.Answers.Leave(this);
        lock (_ended)
        {
            _ended.Cancel();
            _ended.Dispose();
        }
    }
}
