using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

public sealed class DoubleBufferTests
{
    [Fact]
    public async Task Nothing_is_lost_or_reordered_while_two_producers_keep_it_full()
    {
        const int each = 100_000;
        var buffer = new DoubleBuffer<int>(capacity: 1000);
        var producers = Task.WhenAll(Produce(sign: 1), Produce(sign: -1));
        List<int> taken = [];
        while (!producers.IsCompleted || buffer.Count > 0)
        {
            var batch = buffer.Take();
            Assert.InRange(batch.Length, 0, 1000);
            taken.AddRange(batch);
            Thread.Yield();
        }

        await producers;
        Assert.Equal(Enumerable.Range(1, each), taken.Where(item => item > 0));
        Assert.Equal(Enumerable.Range(1, each), taken.Where(item => item < 0).Select(Math.Abs));

        Task Produce(int sign) => Task.Run(() =>
        {
            for (var item = 1; item <= each; item++)
            {
                while (!buffer.TryAdd([sign * item]))
                {
                    Thread.Yield();
                }
            }
        });
    }
}
