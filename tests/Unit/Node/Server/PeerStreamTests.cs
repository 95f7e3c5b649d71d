using System.Threading.Channels;
using Testbed.Node.Server;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Node;

/// <summary>Streams of peers: each process of a peer has one, and the last one counts.</summary>
public sealed class PeerStreamTests
{
    [Fact]
    public async Task A_peers_former_stream_has_ended_before_the_handshake_of_its_next_is_answered()
    {
        using var node = new LiveNode(3);
        var service = new KvStoreService(node.Runtime);
        using var first = new Peer(service);
        await first.Answered.Task.WaitAsync(WaitTimeout, Cancel);
        using var second = new Peer(service, beforeAnswer: first.Call);
        await second.Answered.Task.WaitAsync(WaitTimeout, Cancel);
        var ended = await Assert.ThrowsAsync<StreamEndedException>(() => first.Call);
        Wording.Hold(ended.Message);
        Assert.False(second.Call.IsCompleted);
    }

    [Fact]
    public async Task A_stream_that_its_peer_has_given_up_replaces_no_other()
    {
        using var node = new LiveNode(3);
        var service = new KvStoreService(node.Runtime);
        using var present = new Peer(service);
        await present.Answered.Task.WaitAsync(WaitTimeout, Cancel);
        using var late = new Peer(service, isGone: true);
        var refused = await Assert.ThrowsAsync<StreamEndedException>(() => late.Call);
        Assert.Equal(StreamEnd.Cancelled, refused.End);
        Assert.False(present.Call.IsCompleted);
    }

    private static TimeSpan WaitTimeout => TimeSpan.FromSeconds(20);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>A stream of n1 that says nothing but its handshake.</summary>
    private sealed class Peer : IFrameStream, IDisposable
    {
        private readonly Channel<byte[]> _frames = Channel.CreateUnbounded<byte[]>();
        private readonly CancellationTokenSource _gone = new();

        private readonly Task? _beforeAnswer;
        private readonly bool _isGone;

        public Peer(KvStoreService service, Task? beforeAnswer = null, bool isGone = false)
        {
            _beforeAnswer = beforeAnswer;
            _isGone = isGone;
            var hello = new FrameHello(
                FrameHello.CurrentVersion, "raft", 3, 0, EndpointKind.Peer, new NodeId(1), new NodeId(0));
            _frames.Writer.TryWrite(hello.ToFrame());
            var caller = new StreamCaller("", _gone.Token, new IncomingFrame(_gone.Cancel));
            Call = Task.Run(() => service.CarryAsync(this, caller));
        }

        public Task Call { get; }

        public TaskCompletionSource Answered { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task ReadWhileAsync(FrameHandler handle, CancellationToken cancel)
        {
            byte[] frame;
            do
            {
                frame = await _frames.Reader.ReadAsync(cancel);
                if (_isGone)
                {
                    await _gone.CancelAsync();
                }
            }
            while (await handle(frame));
        }

        public async Task WriteAsync(StreamFrame frame)
        {
            if (_beforeAnswer is not null)
            {
                await Task.WhenAny(_beforeAnswer);
            }

            Answered.TrySetResult();
        }

        public void Dispose()
        {
            _gone.Cancel();
            _gone.Dispose();
        }
    }
}
