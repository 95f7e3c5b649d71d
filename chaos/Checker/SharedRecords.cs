using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Describes a history on a data set, whose keys are also written by loads and runs that the history does not contain.
/// </summary>
/// <remarks>
/// The check adds a write for each value of another writer that was read. It is acknowledged before the history begins
/// if the value is settled. Otherwise its outcome is unknown, so it may take effect at any time, but only once. The
/// result is the true history of all writers, with some intervals widened, and without the others' reads and unobserved
/// writes. None of these changes can turn a correct history into an incorrect one, provided that nobody deletes.
/// </remarks>
/// <param name="Records">The keys below this number were loaded before the history began.</param>
/// <param name="Writer">The writer ID of the history's own values.</param>
/// <param name="Settled">For other writers, the sequence number up to which every write had a definite outcome before
/// the history began.</param>
/// <param name="SettledFrom">For runs that ended with unknown writes, the sequence number after the last one.</param>
public sealed record SharedRecords(
    long Records, uint Writer, IReadOnlyDictionary<uint, long> Settled,
    IReadOnlyDictionary<uint, long>? SettledFrom = null)
{
    /// <summary>The process of the inferred writes. No history file can contain it.</summary>
    public const int OtherProcess = -1;

    /// <summary>Stands for the value of a loaded record that was found missing. No writer has the ID 0.</summary>
    public const ulong LoadedValue = 1;

    public bool IsForeign(ulong value) => value != 0 && ValueIdentity.Writer(value) != Writer;

    public bool IsSettled(ulong value) => value == LoadedValue
        || (Settled.TryGetValue(ValueIdentity.Writer(value), out var last)
            && (long)ValueIdentity.Sequence(value) <= last)
        || (SettledFrom is not null && SettledFrom.TryGetValue(ValueIdentity.Writer(value), out var first)
            && (long)ValueIdentity.Sequence(value) >= first);

    /// <summary>
    /// Counts the keys in which an unsettled foreign value was read after a write of the history. The write may have
    /// been overwritten or lost. The operations on each key must be in order of completion.
    /// </summary>
    public int CountContestedKeys(IEnumerable<HistoryOperation> operations)
    {
        var written = new HashSet<long>();
        var contested = new HashSet<long>();
        foreach (var operation in operations)
        {
            if (operation.Kind != HistoryKind.Read)
            {
                written.Add(operation.Key);
            }
            else if (IsForeign(operation.Value) && !IsSettled(operation.Value) && written.Contains(operation.Key))
            {
                contested.Add(operation.Key);
            }
        }

        return contested.Count;
    }

    /// <summary>Returns the writes of others that the operations imply. They must cover whole keys.</summary>
    public IEnumerable<HistoryOperation> InferWrites(IEnumerable<HistoryOperation> operations)
    {
        var seen = new HashSet<(long Key, ulong Value)>();
        foreach (var operation in operations)
        {
            // Inserted keys have names that only this history uses, so nobody else can have written them.
            if (operation is not { Kind: HistoryKind.Read, Outcome: Outcome.Ok } || operation.Key >= Records)
            {
                continue;
            }

            var value = operation.Value == 0 ? LoadedValue : operation.Value;
            if (IsForeign(value) && seen.Add((operation.Key, value)))
            {
                // All inferred writes overlap, because their order is unknown.
                yield return new HistoryOperation(
                    OtherProcess, HistoryKind.Write, operation.Key, value, InvokeNanos: -2, CompleteNanos: -1,
                    IsSettled(value) ? Outcome.Ok : Outcome.Unknown);
            }
        }
    }
}
