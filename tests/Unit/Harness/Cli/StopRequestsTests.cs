using Microsoft.Extensions.Time.Testing;
using Testbed.Harness.Cli;

namespace Testbed.Tests.Unit.Cli;

public sealed class StopRequestsTests
{
    [Fact]
    public void Signals_within_half_a_second_of_the_first_are_one_request()
    {
        var time = new FakeTimeProvider();
        var requests = new StopRequests(time);
        time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(StopRequest.Orderly, requests.OnSignal());
        time.Advance(TimeSpan.FromMilliseconds(300));
        Assert.Equal(StopRequest.Duplicate, requests.OnSignal());
        time.Advance(TimeSpan.FromMilliseconds(300));
        Assert.Equal(StopRequest.AtOnce, requests.OnSignal());
    }
}
