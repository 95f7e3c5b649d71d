using Microsoft.Extensions.Time.Testing;
using Testbed.Clients.Connections;

namespace Testbed.Tests.Unit.Clients;

public sealed class SilenceWatchTests
{
    [Theory]
    [InlineData(0, false, false)]
    [InlineData(0, true, true)]
    [InlineData(1, false, true)]
    public void Only_a_write_that_ends_at_the_same_node_breaks_the_silence_of_writes(int node, bool isRead, bool stays)
    {
        var time = new FakeTimeProvider();
        var watch = new SilenceWatch(time);
        Assert.False(watch.IsSilent(0, isRead: false));
        time.Advance(SilenceWatch.Limit / 2);
        Assert.False(watch.IsSilent(0, isRead: false));

        watch.Ended(node, isRead);
        time.Advance(SilenceWatch.Limit / 2);

        Assert.Equal(stays, watch.IsSilent(0, isRead: false));
        Assert.False(watch.IsSilent(0, isRead: false));
    }
}
