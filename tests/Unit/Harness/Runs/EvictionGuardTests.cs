using Testbed.Harness.Runs;

namespace Testbed.Tests.Unit.Runs;

public sealed class EvictionGuardTests
{
    [Theory]
    [InlineData(1, 24)]
    [InlineData(10, 20)]
    [InlineData(25, 25)]
    [InlineData(35, 65)]
    [InlineData(50, 50)]
    public void Inserts_stop_while_there_is_room_for_one_more_interval(long growth, long left)
    {
        var free = 100 - growth;
        while (!EvictionGuard.IsNearlyFull(100, free, growth))
        {
            free -= growth;
        }

        Assert.Equal(left, free);
    }

    [Theory]
    [InlineData(-1, 1)]
    [InlineData(1, 1)]
    [InlineData(10, 5)]
    [InlineData(200, 100)]
    [InlineData(100_000, 100)]
    public void A_server_with_little_free_memory_is_read_more_often(long mebibytes, long millis) =>
        Assert.Equal(TimeSpan.FromMilliseconds(millis), EvictionGuard.IntervalFor(mebibytes << 20));
}
