using CsCheck;
using Testbed.Checker;
using Testbed.Operations;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

/// <summary>Outages in histories of 20 s. Times are in milliseconds, and a healthy request takes one.</summary>
public sealed class OutageTests
{
    private const long Ms = 1_000_000;
    private const int End = 20_000;

    private static readonly Reply Prompt = new(Outcome.Ok, 1);
    private static readonly Reply Refused = new(Outcome.Failed, 0);

    private readonly DowntimeMeter _meter = new();

    private IReadOnlyList<Outage> Outages => _meter.Outages(new Period(0, End * Ms));

    /// <summary>Three requests, which are 5 ms apart, wait 100 ms only in an outage of at least 115 ms.</summary>
    [Fact]
    public void The_length_depends_neither_on_the_timeout_nor_on_whether_requests_wait_fail_or_are_dropped() =>
        Gen.Select(Gen.Int[2000, 9000], Gen.Int[115, 6000], Gen.Int[200, 9000], Gen.Int[0, 2])
            .Sample((from, length, timeout, manner) =>
            {
                var run = new OutageTests();
                var failed = run.Send(at => manner switch
                {
                    _ when at < from || at >= from + length => Prompt,
                    0 => Refused,
                    1 when from + length - at < timeout => new Reply(Outcome.Ok, from + length - at),
                    _ => new Reply(Outcome.Unknown, timeout),
                });
                run.Send(_ => Prompt, OperationType.Read);

                var outage = Assert.Single(run.Outages);
                Assert.InRange(outage.StartNs / Ms, from, from + 5);
                Assert.InRange(outage.LengthNs / Ms, length - 5, length + 5);
                Assert.Equal(failed, outage.Failed);
                Assert.True(outage is { ReadNs: 0, IsPartial: false, HasEnded: true, UnobservedNs: <= 5 * Ms });
            });

    [Theory]
    [InlineData(1000, true)]
    [InlineData(1000, false)]
    [InlineData(5000, true)]
    [InlineData(5000, false)]
    public void A_dead_shard_is_a_partial_outage_whatever_the_timeout(int timeout, bool isRetried)
    {
        Send(at => at switch
        {
            _ when at is < 3000 or >= 6000 || at % 3 > 0 => Prompt,
            _ when isRetried && 6000 - at < timeout => new Reply(Outcome.Ok, 6000 - at),
            _ => new Reply(Outcome.Unknown, timeout),
        });

        Assert.True(Assert.Single(Outages).IsPartial);
        Assert.InRange(Outages[0].LengthNs / Ms, 2980, 3000);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void An_outage_that_lasts_to_the_end_has_not_ended(int shards)
    {
        Send(at => at >= 15_000 && at % shards == 0 ? Refused : Prompt);

        Assert.True(Assert.Single(Outages) is { HasEnded: false, LengthNs: 5000 * Ms });
    }

    [Fact]
    public void A_stray_success_does_not_split_an_outage_but_a_recovery_does()
    {
        Send(at => at is (>= 2000 and < 4000 and not 3000) or (>= 4300 and < 5000) ? Refused : Prompt);

        Assert.Equal([(2001, 399), (701, 140)], Outages.Select(each => (each.LengthNs / Ms, each.Failed)));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(130)]
    [InlineData(2000)]
    public void A_slow_store_and_stray_failures_are_no_outage_at_any_rate(int every)
    {
        Send(_ => new Reply(Outcome.Ok, 1200), OperationType.Read, every);
        Send(at => at / every % 50 == 3 ? Refused : Prompt, every: every);

        Assert.Empty(Outages);
    }

    [Fact]
    public void Short_gaps_in_reads_stay_short_during_an_outage_of_writes()
    {
        Send(at => at is >= 2000 and < 9000 ? Refused : Prompt);
        Send(at => at is (>= 3000 and < 3200) or (>= 7000 and < 7150) ? Refused : Prompt, OperationType.Read);

        Assert.Contains("writes were down for 7.00 s, and reads for 201 ms of that time",
            OutageText.Sentence(Assert.Single(Outages), 0, []), StringComparison.Ordinal);
    }

    [Fact]
    public void A_growing_queue_is_no_outage()
    {
        Send(at => new Reply(Outcome.Ok, 1 + (at / 4)));

        Assert.Empty(Outages);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_closed_loop_that_stands_still_has_an_outage_unless_the_harness_paused(bool hasPaused)
    {
        Send(at => at switch { 3000 => new Reply(Outcome.Unknown, 4000), > 3000 and < 7000 => null, _ => Prompt });
        if (hasPaused)
        {
            _meter.AddPause(new Period(2990 * Ms, 7000 * Ms));
        }

        Assert.Equal(hasPaused ? [] : [4000 * Ms], Outages.Select(outage => outage.UnobservedNs));
        Assert.Equal(hasPaused, _meter.Measure([new PhaseSpan("steady", 0, End * Ms)]).Downtime[0].EitherNs == 0);
    }

    [Fact]
    public void A_pause_of_the_link_proxy_is_no_outage_and_is_named()
    {
        Send(at => at is >= 3000 and < 6000 ? new Reply(Outcome.Ok, 6001 - at) : Prompt);
        _meter.AddProxyPause(new Period(2990 * Ms, 6000 * Ms));

        Assert.Empty(Outages);
        Assert.Single(_meter.ProxyPauses());
        _meter.AddPause(new Period(2980 * Ms, 5990 * Ms));
        Assert.Empty(_meter.ProxyPauses());
    }

    [Fact]
    public void An_outage_whose_start_or_end_a_pause_hides_is_a_lower_bound_that_covers_the_truth() =>
        Gen.Select(Gen.Int[1000, 4000], Gen.Int[1200, 6000], Gen.Bool).Sample((seen, hidden, isAtEnd) =>
        {
            var run = new OutageTests();
            var until = 3000 + seen + hidden;
            run.Send(at => at >= 3000 && at < until ? Refused : Prompt);
            var from = isAtEnd ? until - hidden : 2000;
            run._meter.AddProxyPause(new Period(from * Ms, (from + hidden) * Ms));

            var outage = Assert.Single(run.Outages);
            Assert.True(outage.IsLowerBound);

            // Each end is known only to the 5 ms between two requests.
            Assert.InRange((outage.LengthNs + outage.HiddenNs) / Ms, seen + hidden - 5, seen + hidden + 10);
        });

    [Fact]
    public void An_outage_may_have_begun_with_a_pause_in_which_the_harness_sent_nothing()
    {
        Send(at => at switch { >= 10_000 and < 14_000 => null, >= 14_000 and < 17_000 => Refused, _ => Prompt });
        _meter.AddPause(new Period(10_000 * Ms, 14_000 * Ms));

        var outage = Assert.Single(Outages);
        Assert.InRange((outage.LengthNs + outage.HiddenNs) / Ms, 7000, 7005);
    }

    [Fact]
    public void A_pause_at_the_end_of_the_run_does_not_end_an_outage()
    {
        Send(at => at >= 10_000 ? Refused : Prompt);
        _meter.AddProxyPause(new Period(18_000 * Ms, End * Ms));

        Assert.True(Assert.Single(Outages) is { HasEnded: false, LengthNs: 8000 * Ms });
    }

    [Fact]
    public void A_generator_that_stops_causes_no_outage()
    {
        for (var due = 0; due < End; due += 5)
        {
            var sent = due is > 3000 and < 7000 ? 7000 : due;
            _meter.Add(OperationType.Read, Outcome.Ok, sent * Ms, (due == 3000 ? 4000 : 1) * Ms, (sent - due) * Ms);
        }

        Assert.Empty(Outages);
    }

    [Fact]
    public void Neither_a_generator_that_is_behind_nor_a_pause_within_an_outage_hides_it()
    {
        Send(at => at is >= 3000 and < 9000 ? Refused : Prompt, lag: 800);
        _meter.AddPause(new Period(3010 * Ms, 3200 * Ms));
        _meter.AddPause(new Period(5000 * Ms, 6000 * Ms));

        Assert.Equal(6001 * Ms, Assert.Single(Outages).LengthNs);
    }

    [Fact]
    public void A_lost_write_belongs_to_the_outage_in_which_it_vanished_and_a_stale_read_to_the_one_before()
    {
        const long S = 1000 * Ms;
        Outage[] outages = [new(10 * S, 20 * S, 1, 1), new(50 * S, 60 * S, 1, 1), new(80 * S, 90 * S, 1, 1)];
        AnomalyRow[] stale = [new(70 * S, "", 4, 0, 0)];
        Dictionary<LossPeriod, long> lost = new()
        {
            [new(9 * S, 21 * S)] = 2, [new(79 * S, 90 * S)] = 3, [new(49 * S, 95 * S)] = 7,
        };

        var dated = OutageCauses.WithLosses(outages, stale, lost, 12);

        Assert.Equal([2, 0, 3], dated.Select(outage => outage.LostWrites));
        Assert.Equal([0, 7, 0], dated.Select(outage => outage.LostHereOrLater));
        Assert.Equal([0, 4, 0], dated.Select(outage => outage.StaleReads));
        Assert.All(OutageCauses.WithLosses(outages, [], lost, 13), outage => Assert.Null(outage.LostWrites));
    }

    /// <summary>Returns the number of failures. A null reply means that no request was sent.</summary>
    private int Send(Func<int, Reply?> store, OperationType type = OperationType.Update, int every = 5, int lag = 0)
    {
        var failed = 0;
        for (var at = 0; at < End; at += every)
        {
            if (store(at) is { } reply)
            {
                _meter.Add(type, reply.Outcome, at * Ms, reply.Millis * Ms, lag * Ms);
                failed += reply.Outcome == Outcome.Ok ? 0 : 1;
            }
        }

        return failed;
    }

    private sealed record Reply(Outcome Outcome, int Millis);
}
