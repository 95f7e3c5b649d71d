using System.Text.Json;
using Testbed.Checker;
using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Parses and formats lists of guarantees, such as <c>read-your-writes, staleness &lt;= 500ms</c>.</summary>
public static class PromiseText
{
    private const string Nothing = "nothing";
    private const long ExampleNanos = 500_000_000;

    /// <summary>The names of all supported guarantees, for help text and error messages.</summary>
    public static IReadOnlyList<string> Words { get; } =
        [.. Enum.GetValues<Promise>().Select(promise => Of(promise, ExampleNanos)), Nothing];

    public static string Of(Promise promise, long? boundNanos = null) =>
        JsonNamingPolicy.KebabCaseLower.ConvertName(promise.ToString())
        + (promise == Promise.Staleness && boundNanos is { } bound ? " <= " + DurationText.Format(bound) : "");

    public static string Of(PromiseFinding finding) => Of(finding.Promise, finding.BoundNs);

    public static string Of(Promises promises) =>
        string.Join(", ", promises.All.Select(one => Of(one, promises.MaxStalenessNanos)).DefaultIfEmpty(Nothing));

    /// <summary>
    /// Returns an error message if a guarantee does not apply to this type of history, or null if all of them apply.
    /// </summary>
    /// <param name="remedy">The option that enables transactions, which the message suggests.</param>
    public static string? WhyUnfit(Promises promises, bool hasTransactions, string remedy)
    {
        foreach (Promise promise in promises.All)
        {
            bool isLevel = Promises.LevelOf(promise) is not null;
            if (isLevel && !hasTransactions)
            {
                return $"'{Of(promise)}' applies only to transactions; use {remedy}";
            }

            if (!isLevel && hasTransactions && promise != Promise.NoLostWrites)
            {
                return $"'{Of(promise)}' applies only to single-key operations; for transactions, use "
                    + "no-lost-writes or one of "
                    + string.Join(", ", Enum.GetValues<Isolation>().Select(IsolationText.Of));
            }
        }

        return null;
    }

    /// <summary>
    /// Parses guarantee names separated by commas or line breaks. Throws <see cref="FormatException"/> on invalid
    /// input.
    /// </summary>
    /// <param name="hint">Returns a "did you mean" suggestion for a misspelled name, or an empty string.</param>
    public static Promises Parse(string text, Func<string, IEnumerable<string>, string> hint)
    {
        string[] words = text.ToLowerInvariant().Replace("≤", "<=", StringComparison.Ordinal)
            .Split([',', '\n'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        Promises all = words switch
        {
            [] => throw new FormatException("no promise given; specify one or more of " + string.Join(", ", Words)),
            [Nothing] => Promises.Nothing,
            _ => words.Aggregate(Promises.Nothing, (promises, word) => Add(promises, word, hint)),
        };
        if (all.AllowsMisses && (all.Has(Promise.Linearizable) || all.Has(Promise.NoLostWrites)))
        {
            throw new FormatException(
                "'cache' cannot be combined with 'linearizable' or 'no-lost-writes', because it allows evictions");
        }

        if (all.AllowsMisses && all.Has(Promise.LinearizableScans))
        {
            throw new FormatException("'cache' cannot be combined with 'linearizable-scans', because it allows evictions");
        }

        return all;
    }

    private static Promises Add(Promises promises, string word, Func<string, IEnumerable<string>, string> hint)
    {
        string[] parts = word.Split('<', 2, StringSplitOptions.TrimEntries);
        Promise? promise = Enum.GetValues<Promise>().Cast<Promise?>().FirstOrDefault(
            known => Of(known!.Value).Where(char.IsLetter).SequenceEqual(parts[0].Where(char.IsLetter)));
        string shown = $"'{HistoryTexts.Printable(word)}'";
        return (promise, parts) switch
        {
            (Promise.Staleness, [_, var bound]) when DurationText.TryParse(bound.TrimStart('='), out long nanos) =>
                promises.With(Promise.Staleness, Math.Min(nanos, promises.MaxStalenessNanos ?? nanos)),
            _ when word.StartsWith(Of(Promise.Staleness), StringComparison.Ordinal) => throw new FormatException(
                $"{shown} needs a bound with a unit; write \"{Of(Promise.Staleness, ExampleNanos)}\", in quotes"),
            ({ } known, [_]) when known != Promise.Staleness => promises.With(known),
            _ when word == Nothing => throw new FormatException($"{shown} cannot be combined with other promises"),
            _ => throw new FormatException($"unknown promise {shown}"
                + (hint(word, Words) is { Length: > 0 } meant ? meant : "; choose from " + string.Join(", ", Words))),
        };
    }
}
