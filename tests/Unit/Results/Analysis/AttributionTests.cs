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
    [InlineData(8_000, 11_000, 8_900, "2")]
    [InlineData(8_000, 11_000, 6_500, "1 2")] // Fault 2 came during the outage.
    [InlineData(8_000, 20_000, 10_000, "1 2")] // Either fault may have had a delayed effect.
    [InlineData(8_000, 11_000, 12_000, "1 2")] // The node of fault 2 has just returned.
    [InlineData(8_000, 11_000, 20_000, "1")] // Fault 2 is long over.
    [InlineData(8_000, 28_000, 31_000, "1")] // The node of fault 1 returned last.
    [InlineData(3_150, 11_000, 3_200, "1 2")] // The faults came together.
    [InlineData(29_990, 40_000, 30_000, "2")] // A new fault is a likelier cause than a return.
    [InlineData(8_000, 11_000, 40_000, "")]
    public void A_fresh_fault_explains_an_outage_alone_and_otherwise_all_active_faults_are_named(
        long secondMs, long healedMs, long fromMs, string expected)
    {
        AppliedFault[] faults = [Fault(1, 3_000, 30_000), Fault(2, secondMs, healedMs)];

        Assert.Equal(expected, string.Join(' ', CausesAt(fromMs, faults)));
    }

    [Theory]
    [InlineData(6_500L, "2")]
    [InlineData(7_500L, "1 2")]
    [InlineData(null, "2")]
    public void A_fault_of_the_primary_stays_fresh_until_a_second_after_the_takeover(long? takeoverMs, string expected)
    {
        FaultRow[] rows = [Row(1, 3_000, 30_000), Row(2, 8_000, 20_000)];
        var failover = new Failover(1, "n1", 3 * Second, FailoverOutcome.TookOver) { TakeoverNs = takeoverMs * Ms };

        Assert.Equal(expected, string.Join(' ', CausesAt(8_000, AppliedFault.AllOf(rows, [failover]))));
    }

    /// <summary>Fault 1 lasts from 3 to 30 s and fault 2 from 9 to 13 s. The first outage is from 3 to 4 s.</summary>
    [Theory]
    [InlineData(9_000, "1: 1; 2: 1")]
    [InlineData(11_000, "1 2: 2")]
    [InlineData(30_500, "1: 2; 2: 0")]
    public void The_applications_outages_are_added_up_only_for_faults_that_share_one(long secondMs, string expected)
    {
        var calls = Enumerable.Range(0, 900).Select(i => i * 50L).Select(ms => new AppCall(
            ms * Ms, 5 * Ms, Fails(ms, 3_000) || Fails(ms, secondMs) ? AppReply.Failed : AppReply.Ok));
        AppliedFault[] faults = [Fault(1, 3_000, 30_000), Fault(2, 9_000, 13_000)];

        var app = AppJudge.Of("GET /", [.. calls], 20, 45 * Second, faults, [], plansFaults: true);

        var seconds = app.Recoveries.Select(each => $"{string.Join(' ', each.FaultIds)}: {each.DownNs / 1e9:F0}");
        Assert.Equal(expected, string.Join("; ", seconds));

        static bool Fails(long ms, long fromMs) => ms >= fromMs && ms < fromMs + 1_000;
    }

    /// <summary>The primary is killed at 10 s and replaced at 10.4 s. Later, writes stall for 300 ms each.</summary>
    [Theory]
    [InlineData(null, new long[] { 100_000, 220_000, 340_000, 460_000 }, 400)]
    [InlineData(500_000L, new long[] { 100_000, 220_000, 340_000, 460_000 }, 400)]
    [InlineData(null, new long[] { 16_000, 18_000 }, 400)]
    [InlineData(null, new long[] { 13_000, 100_000 }, 700)] // The new primary was still settling.
    [InlineData(500_000L, new long[] { 100_000, 500_100, 503_000 }, 1_000)] // The old primary returned.
    public void A_failover_does_not_collect_the_stalls_between_its_end_and_the_return_of_its_node(
        long? healedMs, long[] stallsMs, long downMs)
    {
        var failover = new Failover(1, "n1", 10 * Second, FailoverOutcome.TookOver) { TakeoverNs = 10_400 * Ms };
        var faults = AppliedFault.AllOf([Row(1, 10_000, healedMs)], [failover]);
        var stalls = stallsMs.Select(ms => new Outage(ms * Ms, (ms + 300) * Ms, 0, 300 * Ms));
        var outages = Incidents.Attribute([new Outage(10 * Second, 10_400 * Ms, 0, 400 * Ms), .. stalls], faults);
        var run = Sample.Summary("r", complete: true) with { Outages = outages };

        var found = FailoverAnalysis.WithOutages(failover, run);

        Assert.Equal(downMs * Ms, found.WritesDownNs);
        Assert.Equal(downMs * Ms, outages.Where(each => each.FaultIds.Contains(1)).Sum(each => each.WriteNs));
    }

    /// <summary>A node is killed at 3 s. The application fails for a second then, at 20 s and at 35 s.</summary>
    [Theory]
    [InlineData(null, null)]
    [InlineData(3_500L, null)]
    [InlineData(null, 44_000L)]
    [InlineData(3_500L, 44_000L)]
    public void The_applications_outages_are_not_added_up_over_a_long_fault(long? takeoverMs, long? healedMs)
    {
        var calls = Enumerable.Range(0, 900).Select(i => i * 50L).Select(ms => new AppCall(
            ms * Ms, 5 * Ms, ms / 1_000 is 3 or 20 or 35 ? AppReply.Failed : AppReply.Ok));
        var fault = AppliedFault.AllOf([Row(1, 3_000, healedMs)], [])[0] with { TakeoverNs = takeoverMs * Ms };

        var app = AppJudge.Of("GET /", [.. calls], 20, 45 * Second, [fault], [], plansFaults: true);

        var seconds = app.Recoveries.Select(each => $"{string.Join(' ', each.FaultIds)}: {each.DownNs / 1e9:F0}");
        Assert.Equal("1: 1; : 1; : 1", string.Join("; ", seconds));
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
    private static FaultRow Row(int id, long fromMs, long? untilMs) =>
        new(id, "kill", $"n{id}", fromMs * Ms, fromMs * Ms, fromMs * Ms, untilMs * Ms, (untilMs + 300) * Ms, "", "");
}
