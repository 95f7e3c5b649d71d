using System.Net;
using System.Net.Sockets;
using Testbed.Transport;

namespace Testbed.Tests.Unit.Transport;

/// <summary>A link to a port that refuses every connection.</summary>
public sealed class StreamLinkTests
{
    [Fact]
    public async Task A_redial_ends_the_backoff()
    {
        using var refusing = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        refusing.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        using var owner = new Owner();
        var settings = new LinkSettings
        {
            Pool = new FrameBuffers(), Network = new ByteCounters(), Traffic = new ByteCounters(),
            OutgoingLimitBytes = 1024, Seed = 1, Time = new EndlessBackoff(),
        };
        var link = new StreamLink(owner, settings, refusing.LocalEndPoint!.ToString()!, default);
        var running = link.RunAsync(stop.Token);
        for (var attempt = 0; attempt < 3; attempt++)
        {
            Assert.True(await owner.Failures.WaitAsync(TimeSpan.FromMinutes(1), stop.Token));
            link.Redial();
        }

        await stop.CancelAsync();
        await running;
    }

    /// <summary>Lets only the shortest pause pass.</summary>
    private sealed class EndlessBackoff : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(
                callback, state, dueTime.TotalMilliseconds <= 10 ? TimeSpan.Zero : Timeout.InfiniteTimeSpan, period);
    }

    private sealed class Owner : ILinkOwner, IDisposable
    {
        public SemaphoreSlim Failures { get; } = new(0);

        public void LinkUp(StreamLink link, Outbox outbox) => Assert.Fail("Nothing listens.");

        public void Received(StreamLink link, ReadOnlyMemory<byte> frame) => Assert.Fail("Nothing listens.");

        public void LinkDown(StreamLink link, string reason) => Failures.Release();

        public void Dispose() => Failures.Dispose();
    }
}
