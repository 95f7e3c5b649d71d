using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// A cache is a register that may find any key absent at any time. So its history is checked as that of a register,
/// without the claims that a key was absent. Deletes stay, since the value before one must not return.
/// </summary>
internal static class CacheRule
{
    public static bool IsHit(in HistoryOperation operation) =>
        operation is { Kind: HistoryKind.Read, Outcome: Outcome.Ok, Value: not 0 };

    public static HistoryOperation WithoutAbsence(in HistoryOperation operation) => operation switch
    {
        { Kind: HistoryKind.Read, Value: 0 } => operation with { Outcome = Outcome.Failed },

        // After an eviction, "set if absent" rightly succeeds, whatever was written before.
        { Kind: HistoryKind.Cas, Expected: 0 } => operation with { Kind = HistoryKind.Write },
        _ => operation,
    };
}
