namespace Testbed.Checker;

/// <summary>
/// Decides whether a history of reads, writes and deletes is linearizable, checking each key separately.
/// </summary>
/// <remarks>
/// <para>If the values written to a key are unique, every read identifies its write. A write and its reads form a
/// cluster, which must be contiguous in any linearization. One cluster must precede another if any of its operations
/// ends before one of the other's begins. The key is linearizable if no read ends before its write begins and no two
/// clusters must each precede the other. A sort and a sweep decide this exactly in O(n log n) time (Gibbons and Korach
/// 1997; the zones of Golab, Li and Shah 2011). <see cref="AbsencePlacement"/> extends the method to deletes, and
/// <see cref="CasChains"/> to compare-and-sets. All other keys get a bounded exhaustive search.</para>
/// <para>This class is single-threaded. To use more cores, group the history with <see cref="HistoryByKey"/>, give each
/// thread its own <see cref="KeyChecker"/>, and merge the results with <see cref="Combine"/>.</para>
/// </remarks>
public static class LinearizabilityChecker
{
    /// <summary>
    /// Checks a whole history. Throws <see cref="ArgumentException"/> when an operation ends before it
    /// begins.
    /// </summary>
    public static CheckResult Check(IReadOnlyList<HistoryOperation> history, CheckOptions? options = null)
    {
        options ??= CheckOptions.Default;
        var byKey = HistoryByKey.Group(history);
        var checker = new KeyChecker(options);
        var tally = new KeyTally();
        for (var i = 0; i < byKey.Count; i++)
        {
            tally.Add(checker.Check(byKey, i));
        }

        return Combine(history, [tally], options) with { Breaches = checker.Breaches };
    }

    /// <summary>
    /// Merges the results of all keys, given in any order, and reclassifies phantom reads whose value was written to
    /// another key.
    /// </summary>
    public static CheckResult Combine(
        IEnumerable<HistoryOperation> history, IEnumerable<KeyTally> parts, CheckOptions? options = null)
    {
        var counts = default(CheckCounts);
        var violations = new List<Violation>();
        foreach (var part in parts)
        {
            counts.Add(part.Counts);
            violations.AddRange(part.Violations);
        }

        RelabelWrongKeys(history, violations, new Explain(options?.Texts));
        var verdict = counts.InvalidKeys > 0 ? Verdict.Invalid
            : counts.UnknownKeys > 0 ? Verdict.Unknown
            : Verdict.Valid;
        return new CheckResult(verdict, counts, [.. violations.OrderBy(violation => violation.Key)]);
    }

    private static void RelabelWrongKeys(
        IEnumerable<HistoryOperation> history, List<Violation> violations, Explain explain)
    {
        var wanted = new Dictionary<ulong, HistoryOperation?>();
        foreach (var violation in violations)
        {
            if (IsPhantomRead(violation))
            {
                wanted[violation.Operations[0].Value] = null;
            }
        }

        if (wanted.Count == 0)
        {
            return;
        }

        foreach (var operation in history)
        {
            // If several writes match, report the one with the lowest key, so the result is independent of key order.
            if (operation.Kind is HistoryKind.Write or HistoryKind.Cas
                && wanted.TryGetValue(operation.Value, out var other)
                && (other is null || operation.Key < other.Value.Key))
            {
                wanted[operation.Value] = operation;
            }
        }

        for (var i = 0; i < violations.Count; i++)
        {
            var violation = violations[i];
            if (IsPhantomRead(violation) && wanted[violation.Operations[0].Value] is { } write)
            {
                violations[i] = explain.WrongKey(violation.Operations[0], write);
            }
        }
    }

    private static bool IsPhantomRead(Violation violation) =>
        violation.Kind == ViolationKind.Phantom && violation.Operations is [{ Kind: HistoryKind.Read }];
}
