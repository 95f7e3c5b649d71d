using CsCheck;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

/// <summary>Checks which faults an outage is attributed to.</summary>
public sealed class AttributionTests
{
    private const long Ms = 1_000_000;
    private const long Second = 1000 * Ms;

    private static readonly Gen<(long FromMs, long ForMs)> Times = Gen.Select(Gen.Long[0, 20_000], Gen.Long[0, 20_000]);

    [Theory]
    [InlineData(5_000, 9_900, 10_000, false)]
    [InlineData(5_000, 10_020, 10_000, false)]
    [InlineData(5_000, 10_200, 10_000, true)]
    [InlineData(9_500, 10_020, 10_000, true)]
    [InlineData(5_000, 10_020, 5_000, true)]
    public void A_fault_is_blamed_for_an_earlier_outage_only_if_it_may_have_prolonged_it(
        long fromMs, long untilMs, long requestedMs, bool isBlamed)
    {
        var fault = new AppliedFault(1, 10 * Second, null, null) { RequestedNs = requestedMs * Ms };
        var outage = new Outage(fromMs * Ms, untilMs * Ms, 0, (untilMs - fromMs) * Ms);

        Assert.Equal(isBlamed, Incidents.Attribute([outage], [fault])[0].FaultIds.Contains(1));
    }

    /// <summary>Fault 1 lasts from 3 to 30 s, and the outage for two seconds.</summary>
    [Theory]
    [InlineData(8_000, 11_000, 3_000, "1")]
    [InlineData(8_000, 11_000, 7_950, "2")] // A request was in flight.
    [InlineData(8_000, 11_000, 6_500, "1 2")] // Fault 2 came during the outage.
    [InlineData(8_000, 11_000, 11_200, "2")] // The node of fault 2 returns.
    [InlineData(8_000, 11_000, 20_000, "1")] // Fault 2 is long over.
    [InlineData(8_000, 28_000, 30_200, "1")] // The node of fault 1 returns last.
    [InlineData(8_000, 40_000, 30_200, "1")]
    [InlineData(3_150, 11_000, 3_200, "1 2")] // The faults came together.
    [InlineData(3_150, 11_000, 11_200, "2")]
    [InlineData(3_150, 30_100, 30_200, "1 2")]
    [InlineData(29_990, 40_000, 30_000, "2")] // A new fault is a likelier cause than a return.
    [InlineData(30_010, 40_000, 30_020, "2")]
    [InlineData(32_000, 40_000, 30_500, "1 2")]
    public void An_outage_belongs_to_the_last_fault_or_healing_before_it(
        long secondMs, long healedMs, long fromMs, string expected)
    {
        AppliedFault[] faults = [Fault(1, 3_000, 30_000), Fault(2, secondMs, healedMs)];

        Assert.Equal(expected, string.Join(' ', CausesAt(fromMs, faults)));
    }

    [Theory]
    [InlineData(7_000L, "2")]
    [InlineData(9_000L, "1 2")]
    [InlineData(null, "1 2")]
    public void A_fault_of_the_primary_shares_the_outage_of_a_fault_that_came_before_the_takeover(
        long? takeoverMs, string expected)
    {
        FaultRow[] rows = [Row(1, 3_000, 30_000), Row(2, 8_000, 20_000)];
        var failover = new Failover(1, "n1", 3 * Second, FailoverOutcome.TookOver) { TakeoverNs = takeoverMs * Ms };

        Assert.Equal(expected, string.Join(' ', CausesAt(10_000, AppliedFault.AllOf(rows, [failover]))));
    }

    [Fact]
    public void An_outage_that_begins_during_a_fault_always_has_a_cause_that_had_begun_by_its_end() =>
        Gen.Select(Times.List[1, 5], Gen.Double[0, 1]).Sample((times, share) =>
        {
            var faults = times.Select((time, i) => Fault(i, time.FromMs, time.FromMs + time.ForMs)).ToList();
            var fromMs = times[0].FromMs + (long)(share * times[0].ForMs);

            var causes = CausesAt(fromMs, faults);

            Assert.NotEmpty(causes);
            Assert.Distinct(causes);
            Assert.All(causes, id => Assert.True(times[id].FromMs < fromMs + 2_000));
        }, iter: 5_000);

    private static IReadOnlyList<int> CausesAt(long fromMs, IReadOnlyList<AppliedFault> faults)
    {
        var outage = new Outage(fromMs * Ms, (fromMs + 2_000) * Ms, 0, 2 * Second);
        return Incidents.Attribute([outage], faults)[0].FaultIds;
    }

    private static AppliedFault Fault(int id, long fromMs, long untilMs) =>
        AppliedFault.AllOf([Row(id, fromMs, untilMs)], [])[0];

    /// <summary>The node needs 300 ms to return.</summary>
    private static FaultRow Row(int id, long fromMs, long untilMs) =>
        new(id, "kill", $"n{id}", fromMs * Ms, fromMs * Ms, fromMs * Ms, untilMs * Ms, (untilMs + 300) * Ms, "", "");
}
