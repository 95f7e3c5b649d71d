using Testbed.Checker;

namespace Testbed.Results;

/// <summary>A violation together with the surrounding operations on its key, as shown in a timeline.</summary>
/// <param name="Operations">The key's operations around the violation, ordered by invocation time.</param>
/// <param name="Omitted">The number of the key's operations that are not included.</param>
public sealed record Counterexample(
    Violation Violation, IReadOnlyList<HistoryOperation> Operations, int Omitted, HistoryTexts? Texts)
{
    public const int MaxOperations = 2_000;

    /// <summary>The maximum number of counterexamples per history. Each is for a different key.</summary>
    public const int MaxKeys = 4;

    /// <summary>
    /// Returns the smallest counterexample for each of the first few violating keys, with concurrent operations.
    /// </summary>
    internal static IReadOnlyList<Counterexample> From(
        Func<long, IEnumerable<HistoryOperation>> ofKey, IReadOnlyList<Violation> violations, HistoryTexts? texts) =>
        [.. violations.GroupBy(v => v.Key).Take(MaxKeys)
            .Select(key => Around(key.MinBy(v => v.Operations.Count)!, ofKey, texts))];

    internal static Counterexample Around(
        Violation violation, Func<long, IEnumerable<HistoryOperation>> ofKey, HistoryTexts? texts)
    {
        var from = violation.Operations.Min(o => o.InvokeNanos);
        var to = violation.Operations.Max(o => o.CompleteNanos);
        var margin = Math.Max(1_000_000, (to - from) / 10);
        long[] starts = [.. violation.Operations.Select(o => o.InvokeNanos)];
        var near = new List<(long Distance, HistoryOperation Operation)>();
        var centre = violation.Offending ?? violation.Operations[^1];
        var count = 0;
        foreach (var operation in ofKey(violation.Key))
        {
            count++;
            if (operation.InvokeNanos <= to + margin && operation.CompleteNanos >= from - margin)
            {
                var isWitness = starts.Contains(operation.InvokeNanos) && violation.Operations.Contains(operation);
                near.Add((isWitness ? -1 : Distance(operation, centre), operation));
            }
        }

        near.Sort((a, b) => a.Distance.CompareTo(b.Distance));
        var shown = near.Take(MaxOperations).Select(n => n.Operation).OrderBy(o => o.InvokeNanos);
        return new Counterexample(violation, [.. shown], count - Math.Min(near.Count, MaxOperations), texts);
    }

    private static long Distance(in HistoryOperation a, in HistoryOperation b) =>
        Math.Max(0, Math.Max(a.InvokeNanos - b.CompleteNanos, b.InvokeNanos - a.CompleteNanos));
}
