using System.Globalization;
using System.Runtime.InteropServices;
using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Checker;

/// <summary>
/// The search with its rules that spare orders, against one that tries every order and has none.
/// <c>TESTBED_CHECKER_SEED</c> repeats a failure.
/// </summary>
public sealed class OrderSearchTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_search_finds_an_order_exactly_where_there_is_one(bool appends)
    {
        const int Histories = 60_000;
        var seed = CheckerFuzzTests.Seed;
        output.WriteLine($"TESTBED_CHECKER_SEED={seed}");
        var invalid = 0;
        for (var i = 0; i < Histories; i++)
        {
            var random = new Random(unchecked((int)(seed + (ulong)i)));
            var texts = new HistoryTexts();
            var history = Draw(random, texts, appends);
            var expected = HasOrder(history, texts, 0, "");
            var found = WingGong.Check(
                CollectionsMarshal.AsSpan(history), 0, 1_000_000, 64 << 20, texts,
                TestContext.Current.CancellationToken).Verdict;
            if (found != (expected ? Verdict.Valid : Verdict.Invalid))
            {
                Assert.Fail(
                    $"seed {seed}, history {i}: {found}, but {(expected ? "an" : "no")} order exists\n"
                    + string.Join('\n', history.Select(o => $"{texts.TextOf(o.Value)} {o}")));
            }

            invalid += expected ? 0 : 1;
        }

        output.WriteLine($"{invalid} invalid");
        Assert.InRange(invalid, Histories / 10, Histories * 9 / 10);
    }

    /// <summary>Few values: many operations do the same, and texts are beginnings of others.</summary>
    private static List<HistoryOperation> Draw(Random random, HistoryTexts texts, bool appends)
    {
        var history = new List<HistoryOperation>();
        var count = 3 + random.Next(5);
        var state = "";
        for (var i = 0; i < count; i++)
        {
            var kind = random.Next(8) switch
            {
                < 3 => HistoryKind.Read,
                < 5 when appends => HistoryKind.Append,
                < 5 => HistoryKind.Cas,
                5 => HistoryKind.Delete,
                _ => HistoryKind.Write,
            };
            var text = random.Next(4) == 0 ? "aa" : random.Next(2) == 0 ? "a" : "b";
            var expected = random.Next(3) == 0 ? "a" : state;
            var outcome = random.Next(4) == 0 ? Outcome.Unknown : Outcome.Ok;
            if (kind == HistoryKind.Read)
            {
                text = random.Next(5) == 0 ? "ab" : state;
            }
            else if (outcome == Outcome.Ok || random.Next(2) == 0)
            {
                state = After(kind, state, text);
            }

            var start = (3 * i) - random.Next(12);
            history.Add(new HistoryOperation(
                i, kind, 7, kind == HistoryKind.Delete ? 0 : texts.Intern(text), start,
                start + random.Next(14), outcome)
            {
                Expected = kind == HistoryKind.Cas ? texts.Intern(expected) : 0,
            });
        }

        return history;
    }

    private static string After(HistoryKind kind, string state, string text) => kind switch
    {
        HistoryKind.Append => state + text,
        HistoryKind.Delete => "",
        _ => text,
    };

    /// <summary>Tries every operation next that no open one had to come before.</summary>
    private static bool HasOrder(List<HistoryOperation> history, HistoryTexts texts, int taken, string state)
    {
        var firstEnd = long.MaxValue;
        var isDone = true;
        for (var i = 0; i < history.Count; i++)
        {
            if ((taken & (1 << i)) == 0 && history[i].Outcome == Outcome.Ok)
            {
                isDone = false;
                firstEnd = Math.Min(firstEnd, history[i].CompleteNanos);
            }
        }

        for (var i = 0; i < history.Count && !isDone; i++)
        {
            var operation = history[i];
            var text = texts.TextOf(operation.Value) ?? "";
            var fits = operation.Kind switch
            {
                HistoryKind.Read => operation.Outcome == Outcome.Ok && text == state,
                HistoryKind.Cas => (texts.TextOf(operation.Expected) ?? "") == state,
                _ => true,
            };
            isDone = (taken & (1 << i)) == 0 && operation.InvokeNanos <= firstEnd && fits && HasOrder(
                history, texts, taken | (1 << i),
                operation.Kind == HistoryKind.Read ? state : After(operation.Kind, state, text));
        }

        return isDone;
    }

    [Fact]
    public void Appends_by_many_clients_at_once_are_decided()
    {
        foreach (var swapped in (bool[])[false, true])
        {
            var texts = new HistoryTexts();
            var history = new List<HistoryOperation>();
            var random = new Random(5);
            var state = "";
            for (var round = 0; round < 100; round++)
            {
                // Forty at once, in no order that the times would tell, and then one reads them all.
                var names = Enumerable.Range(0, 40).Select(
                    i => string.Create(CultureInfo.InvariantCulture, $"<{round}.{i}>")).ToArray();
                history.AddRange(names.Select((name, i) => new HistoryOperation(
                    i, HistoryKind.Append, 7, texts.Intern(name), (round * 100) + i, (round * 100) + 60 + i,
                    Outcome.Ok)));
                random.Shuffle(names);
                state += string.Concat(names);
                var read = swapped && round == 99
                    ? state.Replace(names[3] + names[4], names[4] + names[4], StringComparison.Ordinal)
                    : state;
                history.Add(new HistoryOperation(
                    50, HistoryKind.Read, 7, texts.Intern(read), (round * 100) + 99, (round * 100) + 99,
                    Outcome.Ok));
            }

            var result = LinearizabilityChecker.Check(history, new CheckOptions { Texts = texts });
            Assert.Equal(swapped ? Verdict.Invalid : Verdict.Valid, result.Verdict);
        }
    }

    [Fact]
    public void A_search_ends_when_it_is_cancelled()
    {
        using var cancel = new CancellationTokenSource();
        cancel.Cancel();
        var history = Enumerable.Range(0, 4).Select(i => new HistoryOperation(
            i, HistoryKind.Write, 7, 1, 0, 9, Outcome.Ok)).ToArray();
        Assert.Throws<OperationCanceledException>(
            () => WingGong.Check(history, 0, 1_000, 1_000, cancel: cancel.Token));
    }
}
