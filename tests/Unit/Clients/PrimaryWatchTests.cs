using Microsoft.Extensions.Time.Testing;
using Testbed.Clients.Sql;

namespace Testbed.Tests.Unit.Clients;

public sealed class PrimaryWatchTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly PrimaryWatch _watch;

    public PrimaryWatchTests() => _watch = new PrimaryWatch(TimeSpan.Zero, _time);

    [Fact]
    public void A_session_reads_only_if_it_has_reached_a_primary_since_any_session_met_a_standby()
    {
        var before = Confirm();
        Assert.True(_watch.Trusts(before));
        Assert.False(_watch.Trusts(null));

        _watch.Doubt();
        Pass(1);
        var after = Confirm();

        Assert.False(_watch.Trusts(before));
        Assert.True(_watch.Trusts(after));
    }

    [Fact]
    public void A_read_after_an_idle_second_asks_first()
    {
        var confirmedAt = Confirm();

        Pass(1000);

        Assert.False(_watch.Trusts(confirmedAt));
    }

    [Theory]
    [InlineData(false, 10)]
    [InlineData(true, 0)]
    public void The_role_is_asked_ten_times_a_second_unless_writes_confirm_it(bool writes, int expected)
    {
        Confirm();
        var questions = 0;
        for (var read = 0; read < 1000; read++)
        {
            Pass(1);
            questions += _watch.TakeTurnToAsk() ? 1 : 0;
            if (writes && read % 20 == 0)
            {
                Confirm();
            }
        }

        Assert.Equal(expected, questions);
    }

    private long Confirm()
    {
        _watch.Confirm(_watch.Now);
        return _watch.Now;
    }

    private void Pass(int millis) => _time.Advance(TimeSpan.FromMilliseconds(millis));
}
