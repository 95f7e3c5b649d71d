using Testbed.Node.Sockets;

namespace Testbed.Tests.Unit.Node;

/// <summary>When a read or a write of a socket is attempted.</summary>
public sealed class AttemptsTests
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_the_first_attempt_is_made_without_news()
    {
        var made = 0;
        var attempts = new Attempts(() => ++made);
        Assert.Equal(1, await attempts.RunAsync(Cancel));
        var second = attempts.RunAsync(Cancel);
        Assert.Equal((1, false), (made, second.IsCompleted));
        attempts.Tell();
        Assert.Equal((2, true), (made, second.IsCompleted));
        Assert.Equal(2, await second);
    }

    [Fact]
    public async Task News_that_come_during_an_attempt_that_finds_nothing_lead_to_another()
    {
        var made = 0;
        Attempts? attempts = null;
        attempts = new Attempts(() =>
        {
            if (++made > 1)
            {
                return made;
            }

            attempts!.Tell();
            return Attempts.NotReady;
        });
        var running = attempts.RunAsync(Cancel);
        Assert.True(running.IsCompleted);
        Assert.Equal(2, await running);
    }

    [Fact]
    public async Task Who_gives_up_leaves_the_news_to_the_next_one()
    {
        var attempts = new Attempts(() => 7);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => attempts.RunAsync(new CancellationToken(canceled: true)).AsTask());
        var next = attempts.RunAsync(Cancel);
        Assert.True(next.IsCompleted);
        Assert.Equal(7, await next);
    }

    [Fact]
    public async Task No_news_are_lost_while_two_threads_bring_them()
    {
        const int each = 200_000;
        var (there, taken) = (0, 0);
        var attempts = new Attempts(
            () => Interlocked.Exchange(ref there, 0) is > 0 and var some ? some : Attempts.NotReady);
        var bringing = Task.WhenAll(Task.Run(Bring, Cancel), Task.Run(Bring, Cancel));
        await Task.WhenAll(bringing, TakeAsync()).WaitAsync(MaxWait, Cancel);
        Assert.Equal(2 * each, taken);

        void Bring()
        {
            for (var i = 0; i < each; i++)
            {
                Interlocked.Increment(ref there);
                attempts.Tell();
            }
        }

        async Task TakeAsync()
        {
            while (taken < 2 * each)
            {
                taken += await attempts.RunAsync(Cancel);
            }
        }
    }
}
