using CsCheck;
using Testbed.Checker;
using Testbed.Harness.Load.Generators;
using Testbed.Harness.Load.Workloads;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Generators;

/// <summary>Clocks of other machines: what is known of them, and what may hang on it.</summary>
public sealed class ClockTests
{
    private const int Generators = 3;
    private const long Micro = 1_000;
    private const long Milli = 1_000 * Micro;
    private const long Second = 1_000 * Milli;

    [Fact]
    public void A_clock_is_never_further_off_than_is_said_however_fast_it_runs_and_however_long_answers_take() =>
        Gen.Select(
            Gen.Long[-1L << 50, 1L << 50], Gen.Long[-900, 900],
            Gen.Select(Gen.Long[0, 90 * Milli], Gen.Long[0, 90 * Milli]).Array[2, 16])
            .Sample((ahead, ppm, ways) =>
            {
                var clock = new ClockOffsetEstimator();
                for (var i = 0; i < ways.Length; i++)
                {
                    var (there, back) = ways[i];
                    var asked = i * 500 * Milli;
                    var now = asked + there;
                    var really = ahead + (now * ppm / 1_000_000);
                    clock.Learn([new ClockAnswer(asked, now + back, now + really)]);
                    if (i == 0)
                    {
                        clock.Agree();
                    }

                    Assert.InRange(really - clock.AheadNanos, -clock.ErrorNanos - 1, clock.ErrorNanos + 1);
                }
            });

    [Fact]
    public void A_slow_answer_takes_nothing_from_what_was_known_and_a_clock_that_was_set_is_found()
    {
        var clock = new ClockOffsetEstimator();
        clock.Learn([new ClockAnswer(0, 100 * Micro, 50 * Micro)]);
        clock.Agree();
        Assert.Equal(50 * Micro, clock.ErrorNanos);

        clock.Learn([new ClockAnswer(Second, Second + (300 * Milli), Second + (150 * Milli))]);
        Assert.InRange(clock.ErrorNanos, 50 * Micro, 2 * Milli);

        clock.Learn([new ClockAnswer(2 * Second, (2 * Second) + (100 * Micro), 3 * Second)]);
        Assert.InRange(clock.ErrorNanos, Second - Milli, Second + Milli);
    }

    [Fact]
    public void Widening_keeps_every_valid_history_valid_and_touches_only_the_harness() =>
        Gen.Select(Gen.Int[0, 40], Gen.Bool, Gen.Long[0, 9], Gen.Long[1, 9]).Array[0, 40].Sample(drawn =>
        {
            // One operation after the other, and each read returns what was written last: valid.
            var (now, last) = (0L, new ulong[3]);
            List<HistoryOperation> history = [];
            foreach (var (process, isRead, gap, length) in drawn)
            {
                ref var value = ref last[process % 3];
                value = isRead ? value : (ulong)history.Count + 1;
                now += gap + 1;
                history.Add(new HistoryOperation(
                    process, isRead ? HistoryKind.Read : HistoryKind.Write, process % 3, value, now,
                    now + length, Outcome.Ok));
                now += length;
            }

            var widened = ClockUncertainty.Widen(history, errorNanos: 5, Generators);

            Assert.Equal(VerdictKind.Valid, HistoryCheck.Run(widened).Verdict);
            Assert.All(history.Zip(widened), pair => Assert.Equal(
                GeneratorTrail.IsOfHarness(pair.First.Process, Generators) ? 5 : 0,
                pair.First.InvokeNanos - pair.Second.InvokeNanos));
        });

    [Theory]
    [InlineData(48, VerdictKind.Invalid)]
    [InlineData(50, VerdictKind.Unknown)]
    public void A_verdict_that_hangs_on_clocks_is_undecided(long errorMillis, VerdictKind verdict)
    {
        // A generator's clock is 50 ms behind: what it wrote seems to come before the record was loaded.
        HistoryOperation[] history =
        [
            new(0, HistoryKind.Write, 7, 1, 100 * Milli, 101 * Milli, Outcome.Ok),
            new(1, HistoryKind.Write, 7, 2, 49 * Milli, 51 * Milli, Outcome.Ok),
            new(4, HistoryKind.Read, 7, 2, 900 * Milli, 901 * Milli, Outcome.Ok),
        ];

        var check = ClockUncertainty.Settle(
            HistoryCheck.Run(history), errorMillis * Milli, Generators, new History(history, false, 0),
            KnownWorkloads.Of(WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, []).Spec!));

        Assert.Equal(verdict, check.Verdict);
        Assert.Equal(verdict == VerdictKind.Unknown, check.Missing is not null);
    }
}
