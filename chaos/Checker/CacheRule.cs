using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Reduces a cache history to a register history. A cache may evict any key at any time, so observations that a key was
/// absent are ignored. Deletes are kept, because a deleted value must not reappear.
/// </summary>
internal static class CacheRule
{
    public static bool IsHit(in HistoryOperation operation) =>
        operation is { Kind: HistoryKind.Read, Outcome: Outcome.Ok, Value: not 0 };

    public static HistoryOperation WithoutAbsence(in HistoryOperation operation) => operation switch
    {
        { Kind: HistoryKind.Read, Value: 0 } => operation with { Outcome = Outcome.Failed },

        // After an eviction, "set if absent" legitimately succeeds regardless of earlier writes.
        { Kind: HistoryKind.Cas, Expected: 0 } => operation with { Kind = HistoryKind.Write },
        _ => operation,
    };
}
