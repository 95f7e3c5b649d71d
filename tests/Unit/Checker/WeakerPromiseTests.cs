using CsCheck;
using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Checker;

/// <summary>The checkers of the weaker promises against <see cref="OrderOracle"/>.</summary>
public sealed class WeakerPromiseTests(ITestOutputHelper output)
{
    private static readonly Promise[] Weaker =
        [Promise.ReadYourWrites, Promise.MonotonicReads, Promise.Staleness, Promise.NoLostWrites];

    private static readonly Gen<Step> Steps = Gen.Select(
        Gen.Int[0, 2], Gen.Int[0, 9], Gen.Int[1, 4], Gen.Int[0, 5], Gen.Int[0, 11], Gen.Int[0, 63],
        (session, kind, pause, length, outcome, choice) => new Step(session, kind, pause, length, outcome, choice));

    private sealed record Step(int Session, int Kind, int Pause, int Length, int Outcome, int Choice);

    [Fact, Slow]
    public void The_checkers_agree_with_an_exhaustive_search_on_many_histories() =>
        The_checkers_agree_with_an_exhaustive_search(9, 40_000);

    [Theory]
    [InlineData(7, 2_000)]
    public void The_checkers_agree_with_an_exhaustive_search(int maxOperations, int histories)
    {
        output.WriteLine($"TESTBED_CHECKER_SEED={CheckerFuzzTests.Seed}");
        var drawn = Gen.Select(Steps.Array[3, maxOperations], Gen.Int[0, 4]);
        var random = new PCG(1, CheckerFuzzTests.Seed);
        var broken = new int[Weaker.Length];
        for (var i = 0; i < histories; i++)
        {
            var (steps, start) = drawn.Generate(random, null, out _);
            var initial = start == 0 ? 100ul : 0;
            var breaches = Agreed(HistoryOf(steps, initial), initial);
            broken = [.. broken.Zip(Weaker, (count, promise) => count + (breaches.Count(promise) > 0 ? 1 : 0))];
        }

        output.WriteLine($"broken in {string.Join(", ", broken)} of {histories}");
        Assert.All(broken, count => Assert.InRange(count, histories / 50, histories * 3 / 4));
    }

    /// <summary>The checker skips linearizable keys; this is why it may.</summary>
    [Fact]
    public void What_a_register_really_did_keeps_every_weaker_promise()
    {
        output.WriteLine($"TESTBED_CHECKER_SEED={CheckerFuzzTests.Seed}");
        var checker = new WeakerChecker(new Explain(null));
        for (var i = 0; i < 1_000; i++)
        {
            var small = new SmallHistories(CheckerFuzzTests.Seed + ((ulong)i * 0x632BE59BD9B4E019ul));
            small.Mixed();

            // Each ends a little later, so that no two of a session touch: linearizability lets those swap.
            HistoryOperation[] history = [.. small.Executed(1 + small.Next(200)).Select(o => o with
            {
                Session = small.Next(3), InvokeNanos = o.InvokeNanos * 2, CompleteNanos = (o.CompleteNanos * 2) + 1,
            })];
            var counts = default(CheckCounts);
            checker.Check(history, 0, ref counts);
            Assert.All(Weaker, promise => Assert.Null(checker.Breaches.Example(promise)?.Explanation));
        }

        Assert.Equal((0, 0), (checker.Breaches.ImpossibleKeys, checker.Breaches.UntracedKeys));
    }

    [Fact]
    public void Writes_at_once_may_be_seen_in_either_order_but_not_back_and_forth()
    {
        HistoryOperation[] writes = [Op(1, HistoryKind.Write, 1, 0, 5), Op(2, HistoryKind.Write, 2, 0, 5)];
        Breaches Reading(params ulong[] values) => LinearizabilityChecker.Check(
            [.. writes, .. values.Select((value, i) => Op(3, HistoryKind.Read, value, 10 * (i + 1), (10 * i) + 11))])
            .Breaches;
        Assert.Equal(0, Reading(2, 1).Count(Promise.MonotonicReads));
        Assert.Equal(5, Reading(2, 1).MaxAgeNanos);
        Assert.Equal(5, Reading(1, 2, 1).Example(Promise.MonotonicReads)!.Operations.Count);
    }

    /// <summary>A step is its process, w or r, and its value; 0 is absent.</summary>
    [Theory]
    [InlineData("1w1 1w2 1r1 1r2", 1, 0)]
    [InlineData("1w1 1r0", 1, 0)]
    [InlineData("1w1 1w0 1r1", 1, 0)]
    [InlineData("1w0 1w1 1r0 1w0", 1, 0)]
    [InlineData("2w1 1r1 1w2 1r1", 1, 0)]
    [InlineData("1w1 1w2 1r2 1r1", 1, 1)]
    [InlineData("2w1 2w2 1r2 1r1", 0, 1)]
    [InlineData("2w1 1r1 1r0", 0, 1)]
    [InlineData("2w1 1w2 1r1", 0, 0)]
    [InlineData("2w0 1w1 1r0", 0, 0)]
    [InlineData("1w1 2r0", 0, 0)]
    public void Between_equal_times_the_order_of_a_session_decides(string steps, int missed, int wentBack)
    {
        foreach (var length in (int[])[0, 1])
        {
            var result = LinearizabilityChecker.Check([.. steps.Split(' ').Select((step, i) => Op(
                step[0] - '0', step[1] == 'w' ? HistoryKind.Write : HistoryKind.Read, (ulong)(step[2] - '0'),
                i * length, (i + 1) * length))]);
            Assert.Equal(missed, result.Breaches.Count(Promise.ReadYourWrites));
            Assert.Equal(wentBack, result.Breaches.Count(Promise.MonotonicReads));
            Assert.Equal(missed + wentBack == 0 ? Verdict.Valid : Verdict.Invalid, result.Verdict);
        }
    }

    [Fact]
    public void A_correct_register_is_never_accused_however_coarse_the_clock()
    {
        output.WriteLine($"TESTBED_CHECKER_SEED={CheckerFuzzTests.Seed}");
        for (var i = 0; i < 5_000; i++)
        {
            var small = new SmallHistories(CheckerFuzzTests.Seed + ((ulong)i * 0x632BE59BD9B4E019ul));
            small.Mixed();
            var tick = 1 + small.Next(30);
            HistoryOperation[] history = [.. small.Executed(1 + small.Next(40)).Select(o => o with
            {
                Session = small.Next(3), InvokeNanos = o.InvokeNanos / tick, CompleteNanos = o.CompleteNanos / tick,
            })];
            Assert.Empty(LinearizabilityChecker.Check(history).Violations.Select(wrong => wrong.Explanation));
        }
    }

    [Fact]
    public void A_session_outlives_its_process_and_others_may_miss_its_writes()
    {
        HistoryOperation[] history = [Op(1, HistoryKind.Write, 1, 0, 1), Op(2, HistoryKind.Read, 0, 2, 3)];
        Assert.Equal(0, LinearizabilityChecker.Check(history).Breaches.Count(Promise.ReadYourWrites));
        Assert.Equal(1, LinearizabilityChecker.Check([.. history.Select(o => o with { Session = 4 })]).Breaches
            .Count(Promise.ReadYourWrites));
    }

    [Theory]
    [InlineData(1, 20, 31)]
    [InlineData(0, 1, 21)]
    public void A_write_is_lost_between_its_last_sign_and_the_first_read_without_it(ulong seen, long from, long until)
    {
        HistoryOperation[] history =
        [
            Op(1, HistoryKind.Write, 1, 0, 1), Op(2, HistoryKind.Read, seen, 20, 21),
            Op(2, HistoryKind.Read, 0, 30, 31), Op(2, HistoryKind.Read, 0, 40, 41),
        ];

        Assert.Equal([new LossPeriod(from, until)], LinearizabilityChecker.Check(history).Breaches.LossPeriods);
    }

    private static HistoryOperation Op(int process, HistoryKind kind, ulong value, long from, long to) =>
        new(process, kind, 7, value, from, to, Outcome.Ok);

    private static Breaches Agreed(HistoryOperation[] history, ulong initial)
    {
        var breaches = LinearizabilityChecker.Check(history, new CheckOptions { InitialForAll = initial }).Breaches;
        var oracle = new OrderOracle(history, initial);
        var shown = $"initial {initial}\n" + string.Join('\n', history.Select(
            o => $"s{o.Session} {o.Kind} {o.Expected}>{o.Value} {o.InvokeNanos}-{o.CompleteNanos} {o.Outcome}"));
        Assert.True(oracle.IsPossible == (breaches.ImpossibleKeys == 0), shown);
        if (breaches.ImpossibleKeys == 0)
        {
            // Writes are of node 0. A lost initial value has no write, and is marked at its read.
            var found = (breaches.Count(Promise.ReadYourWrites) == 0, breaches.Count(Promise.MonotonicReads) == 0,
                breaches.MaxAgeNanos, breaches.LostWrites.Count(lost => lost.Node == 0));
            var expected = (oracle.ReadsOwnWrites, oracle.ReadsAreMonotonic, oracle.MaxAge, oracle.LostWrites);
            Assert.True(expected == found, $"search {expected}, checkers {found}, {shown}");
            Assert.True(breaches.Count(Promise.Staleness) >= oracle.SurelyStale, shown);
        }

        return breaches;
    }

    /// <summary>Sessions of one operation at a time. Answers are any that were written, mostly before.</summary>
    private static HistoryOperation[] HistoryOf(Step[] steps, ulong initial)
    {
        var free = new long[3];
        List<HistoryOperation> history = [];
        foreach (var (i, step) in steps.Index())
        {
            var kind = step.Kind switch
            {
                < 3 => HistoryKind.Write, 3 => HistoryKind.Cas, 4 => HistoryKind.Delete, _ => HistoryKind.Read,
            };
            var start = Math.Max(free[step.Session], free.Max() - 6) + step.Pause;
            free[step.Session] = start + step.Length;
            ulong[] known = [initial, 0, .. history.Where(o => o.Kind != HistoryKind.Read).Select(o => o.Value)];
            var seen = step.Choice == 63 ? (ulong)i + 2 : known[^((step.Choice % Math.Min(4, known.Length)) + 1)];
            history.Add(new HistoryOperation(
                i, kind, 7, kind == HistoryKind.Read ? seen : kind == HistoryKind.Delete ? 0 : (ulong)i + 1, start,
                free[step.Session],
                step.Outcome switch { 0 => Outcome.Failed, < 3 => Outcome.Unknown, _ => Outcome.Ok })
            {
                Expected = kind == HistoryKind.Cas ? seen : 0, Session = step.Session,
                Node = kind == HistoryKind.Read ? 1 : 0,
            });
        }

        return [.. history];
    }
}
