using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// An exhaustive search for a linearization (Wing and Gong 1993) with memoization (Lowe 2017). It handles any register
/// history with deletes, compare-and-sets and appends. The worst case is exponential, so steps and memory are limited.
/// It is independent of the fast check, and serves as its reference in tests.
/// </summary>
/// <remarks>
/// Five rules prune most orders without changing the verdict:
/// (1) A read that matches the current state is linearized immediately, because it changes nothing and no remaining
/// operation must precede it.
/// (2) An operation with an unknown outcome is skipped if its effect is never observed.
/// (3) All unobserved values are treated as one value.
/// (4) Among operations with the same effect, the one with the earliest deadline goes first.
/// (5) A branch is abandoned if neither the current value nor any write that may still precede the earliest-ending
/// observation can explain it.
/// </remarks>
internal static class WingGong
{
    /// <summary>
    /// The verdict and, if it is invalid, the operations that follow the longest linearizable prefix.
    /// </summary>
    public readonly record struct Finding(Verdict Verdict, IReadOnlyList<HistoryOperation> Stuck);

    public static Finding Check(
        ReadOnlySpan<HistoryOperation> operations, ulong initial, long maxSteps, long maxBytes,
        HistoryTexts? texts = null, CancellationToken cancel = default)
    {
        var relevant = new List<HistoryOperation>();
        foreach (ref readonly var operation in operations)
        {
            if (operation.Outcome == Outcome.Ok
                || (operation.Outcome == Outcome.Unknown && operation.Kind != HistoryKind.Read))
            {
                relevant.Add(operation);
            }
        }

        // Sort by start time, so that few remaining operations have a lower index than the latest linearized one.
        relevant.Sort((a, b) => a.InvokeNanos.CompareTo(b.InvokeNanos));
        return new OrderSearch(relevant, initial, texts, cancel).Run(maxSteps, maxBytes);
    }
}
