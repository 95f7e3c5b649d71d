using CsCheck;
using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Tests.Unit.Checker;

/// <summary>The promise of a cache against a search that shares no code with the checker.</summary>
public sealed class CachePromiseTests
{
    private static readonly Promises Cache = Promises.Nothing.With(Promise.Cache);

    [Fact]
    public void The_promise_is_broken_exactly_where_no_order_of_the_operations_explains_the_hits()
    {
        var verdicts = new List<bool?>();
        Gen.ULong.Sample(seed =>
        {
            var drawn = new SmallHistories(seed);
            var history = WithMisses(drawn.Draw(9), drawn);
            var held = Held(history, drawn.Initial, Cache);
            Assert.Equal(Expected(history, HasOrder(history, drawn.Initial)), held);
            verdicts.Add(held);
        }, iter: 10_000, threads: 1);
        Assert.All<bool?>([true, false, null], verdict => Assert.True(verdicts.Count(held => held == verdict) > 300));
    }

    /// <summary>A hit is within a bound if it would be current, had its read begun so much earlier.</summary>
    [Fact]
    public void A_bound_on_staleness_allows_exactly_the_hits_that_were_current_that_long_ago() =>
        Gen.Select(Gen.ULong, Gen.Int[0, 4]).Sample((seed, bound) =>
        {
            var drawn = new SmallHistories(seed);
            var history = WithMisses(drawn.Draw(9), drawn)
                .ConvertAll(o => o.Kind == HistoryKind.Cas ? o with { Kind = HistoryKind.Write, Expected = 0 } : o);
            var earlier = history.ConvertAll(
                o => o.Kind == HistoryKind.Read ? o with { InvokeNanos = o.InvokeNanos - bound } : o);
            Assert.Equal(
                Expected(history, HasOrder(earlier, drawn.Initial)),
                Held(history, drawn.Initial, Cache.With(Promise.Staleness, bound)));
        }, iter: 10_000, threads: 1);

    [Fact]
    public void A_check_in_segments_finds_what_a_check_at_once_finds() => Gen.ULong.Sample(seed =>
    {
        var drawn = new SmallHistories(seed);
        var history = WithMisses(drawn.Draw(90), drawn).OrderBy(operation => operation.CompleteNanos);
        var options = new CheckOptions { AllowsMisses = true, InitialForAll = drawn.Initial };
        var tiny = new HistoryLimits { OperationsInMemory = 3, Parts = 2, SegmentLength = 8 };
        Assert.Equal(
            HistoryCheck.Run(history.ToList(), 0, options).ToMetrics() with { CheckSeconds = 0 },
            HistoryCheck.Run(history, 0, options, limits: tiny).ToMetrics() with { CheckSeconds = 0 });
    }, iter: 300, threads: 1);

    [Fact]
    public void The_check_during_a_run_passes_a_miss_and_stops_at_a_deleted_value()
    {
        var checker = new StreamingChecker { AllowsMisses = true };
        var now = 0;
        Assert.True(Passes(HistoryKind.Write, 1) && Passes(HistoryKind.Read, 0) && Passes(HistoryKind.Delete, 0));
        Assert.False(Passes(HistoryKind.Read, 1));

        bool Passes(HistoryKind kind, ulong value)
        {
            checker.Invoke(0, kind, 7, value, 0, ++now);
            return checker.Complete(0, value, Outcome.Ok, ++now);
        }
    }

    private static List<HistoryOperation> WithMisses(List<HistoryOperation> history, SmallHistories drawn) =>
        history.ConvertAll(operation => (operation.Kind, drawn.Next(5)) switch
        {
            (HistoryKind.Read, 0) => operation with { Value = 0 },
            (HistoryKind.Cas, 0) => operation with { Expected = 0 },
            _ => operation,
        });

    private static bool? Held(List<HistoryOperation> history, ulong initial, Promises promises)
    {
        var check = HistoryCheck.Run(history, 0, new CheckOptions { AllowsMisses = true, InitialForAll = initial });
        return new PromiseCheck(check, promises, null, null).Findings.Single(one => one.Promise == Promise.Cache).Held;
    }

    private static bool? Expected(List<HistoryOperation> history, bool hasOrder)
    {
        var hasHit = history.Exists(o => o is { Kind: HistoryKind.Read, Outcome: Outcome.Ok, Value: not 0 });
        return hasOrder && !hasHit ? null : hasOrder;
    }

    /// <summary>Tries every order that the times allow. An operation of unknown outcome may also be left out.</summary>
    private static bool HasOrder(List<HistoryOperation> left, ulong current)
    {
        var required = left.FindAll(operation => operation.Outcome == Outcome.Ok);
        return required.Count == 0 || left.Exists(next =>
        {
            var isRead = next.Kind == HistoryKind.Read;
            var seen = isRead ? next.Value : next.Expected;
            return next.Outcome != Outcome.Failed
                && required.TrueForAll(other => other.CompleteNanos >= next.InvokeNanos)
                && (seen == 0 || seen == current)
                && HasOrder(left.FindAll(other => other != next), isRead ? current : next.Value);
        });
    }
}
