using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

/// <summary>The stall at a fault that comes after one second. A write is due every 10 ms, for five seconds.</summary>
public sealed class StallTests
{
    private const long Milli = 1_000_000;

    [Fact]
    public void Slow_operations_away_from_the_fault_are_not_its_stall() =>
        Assert.Equal(7, StallMillis(due => due switch { 500 or 1500 => 300, 1020 => 7, _ => 1 }));

    [Fact]
    public void An_operation_that_was_in_flight_at_the_fault_counts() =>
        Assert.Equal(600, StallMillis(due => due == 990 ? 600 : 1));

    [Fact]
    public void Operations_that_fail_at_once_stall_until_one_succeeds() =>
        Assert.Equal(2001, StallMillis(_ => 1, fails: due => due is >= 1000 and < 3000));

    [Theory]
    [InlineData(1000)]
    [InlineData(5000)]
    public void A_dropped_request_stalls_until_another_succeeds_whatever_the_timeout(int timeout) =>
        Assert.Equal(11, StallMillis(due => due == 1010 ? timeout : 1, fails: due => due == 1010));

    [Fact]
    public void A_store_that_never_answers_again_stalls_to_the_end() =>
        Assert.Equal(4000, StallMillis(_ => 1, fails: due => due >= 1000));

    private static long? StallMillis(Func<int, int> took, Func<int, bool>? fails = null)
    {
        using var times = new OperationTimes();
        for (var due = 0; due < 5000; due += 10)
        {
            times.Add(OperationType.Update, due * Milli, took(due) * Milli, isAnswered: fails?.Invoke(due) != true);
        }

        Assert.Null(times.Stall(isRead: true, 1000 * Milli, 1050 * Milli, 5000 * Milli));
        return times.Stall(isRead: false, 1000 * Milli, 1050 * Milli, 5000 * Milli) / Milli;
    }
}
