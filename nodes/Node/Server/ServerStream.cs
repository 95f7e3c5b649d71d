using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Node.Server;

/// <summary>An incoming stream from a client or a peer.</summary>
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
                node.Pool, this, ResponseBudget.LimitBytes, node.ClientTraffic, node.Answers);
            node.Answers.Enter(this);
        }
    }

    /// <summary>The remote client or peer.</summary>
    public Endpoint Endpoint { get; }

    /// <summary>
    /// The outbox for responses to a client. Null for a peer, which receives messages over this node's outgoing link.
    /// </summary>
    public Outbox? Outbox { get; }

    /// <summary>Counts the received bytes that the event loop has not processed yet.</summary>
    public ByteGate Unhandled { get; } = new(UnhandledLimitBytes);

    /// <summary>Cancelled when the stream has closed or this node wants to close it.</summary>
    public CancellationToken Ended { get; }

    /// <summary>The reason why this node is closing the stream, or null if it has not failed.</summary>
    public string? Failure => Volatile.Read(ref _failure);

    long IAnswerReader.WaitingBytes => Outbox!.Waiting.Bytes;

    long? IAnswerReader.WaitsSince => Outbox!.IsWriting ? Volatile.Read(ref _lastWrite) : null;

    bool IAnswerReader.IsCutOff => Outbox!.IsClosed;

    /// <summary>Closes the stream with an error. Thread-safe. Only the first reason is kept.</summary>
    public void Fail(string reason)
    {
        if (Interlocked.CompareExchange(ref _failure, reason, null) is null)
        {
            lock (_ended)
            {
                // Cancel on the thread pool, so that the token's callbacks do not run on the loop.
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
        Fail($"too many unread responses (node limit: {ResponseBudget.LimitBytes >> 20} MiB)");

    void IAnswerReader.CutOff()
    {
        // Queued responses are freed immediately. The frame being written is freed when the stream closes.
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
