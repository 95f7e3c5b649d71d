using System.Collections.Concurrent;
using Testbed.Transport;

namespace Testbed.Tests.Unit.Transport;

public sealed class OwnerLoopTests
{
    private const int Inputs = 20_000;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Whatever_comes_while_the_pool_is_busy_is_handled_once_and_none_is_left()
    {
        var loop = new SummingLoop();
        await Task.WhenAll(
            Enumerable.Range(1, Inputs).Select(number => Task.Run(() => loop.Bring(number), Cancel)));
        await loop.HasAll.Task.WaitAsync(WaitTimeout, Cancel);
        loop.Stop();
        Assert.Equal((Inputs, Inputs * (Inputs + 1L) / 2), (loop.Handled, loop.Sum));
    }

    /// <summary>Its own thread does nothing unless it is woken.</summary>
    private sealed class SummingLoop : OwnerLoop
    {
        private readonly ConcurrentQueue<int> _inbox = new();

        public SummingLoop()
            : base("summing", TimeProvider.System)
        {
            TickAt(long.MaxValue);
            StartThread();
        }

        public TaskCompletionSource HasAll { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Handled { get; private set; }

        public long Sum { get; private set; }

        protected override bool HasInput => !_inbox.IsEmpty;

        public void Bring(int number)
        {
            _inbox.Enqueue(number);
            RunAfterOthers();
        }

        public void Stop() => StopThread();

        protected override void RunBatch()
        {
            if (_inbox.TryDequeue(out var number))
            {
                Sum += number;
                if (++Handled == Inputs)
                {
                    HasAll.SetResult();
                }
            }
        }

        protected override bool Survives(Exception fault)
        {
            HasAll.TrySetException(fault);
            return false;
        }
    }
}
