using Microsoft.Extensions.Time.Testing;
using Testbed.Harness.Clusters.Disks;

namespace Testbed.Tests.Unit.Clusters;

public sealed class FilterErrorsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly FilterErrors _errors;
    private bool _serves;

    public FilterErrorsTests() => _errors = new FilterErrors(() => _serves, _time);

    [Fact]
    public void A_refused_ring_explains_a_failed_start_until_the_node_has_served_without_one()
    {
        _errors.NoteRefusedRing();
        _time.Advance(FilterErrors.Aftermath);
        Assert.Equal(FilterErrors.RefusedRing, _errors.ExplainExit());

        _serves = true;
        _ = _errors.Observe(new WaitingCall(default), withdrawn: 0);
        Assert.Null(_errors.ExplainExit());

        _serves = false;
        _errors.BeginLife();
        _errors.NoteRefusedRing();
        Assert.Null(_errors.ExplainExit());
    }

    [Fact]
    public void A_ring_that_a_serving_node_is_refused_explains_only_an_exit_soon_after()
    {
        _serves = true;
        _errors.NoteRefusedRing();
        _ = _errors.Observe(new WaitingCall(default), withdrawn: 0);
        Assert.Equal(FilterErrors.RefusedRing, _errors.ExplainExit());

        _time.Advance(FilterErrors.Aftermath);
        Assert.Null(_errors.ExplainExit());
    }
}
