using System.Collections;
using System.Globalization;
using System.Runtime.InteropServices;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>
/// A list that grows in fixed-size blocks. Doubling an array would temporarily need almost three times the memory of a
/// long history.
/// </summary>
internal sealed class OperationList : IOperationBlocks
{
    /// <summary>
    /// The approximate memory per operation during a check. It is higher if one key has most of the operations.
    /// </summary>
    private const int BytesEach = 68;

    private const int BytesPerTransaction = 400;
    private const int BlockLength = 1 << 12;
    private readonly List<HistoryOperation[]> _blocks = [];

    private static long AvailableBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public int Count { get; private set; }

    public HistoryOperation this[int index] => index < Count
        ? _blocks[index / BlockLength][index % BlockLength]
        : throw new ArgumentOutOfRangeException(nameof(index));

    /// <summary>
    /// Returns the error message for a history that does not fit in memory. <paramref name="share"/> is the fraction
    /// that was read, or 0 if unknown.
    /// </summary>
    public static string DoesNotFit(string name, long count, double share, TransactionHistory? transactions = null)
    {
        (count, var each, var things) = transactions is null
            ? (count, BytesEach, "operations") : (transactions.Count, BytesPerTransaction, "transactions");
        var millions = count / 1e6 / (share > 0 ? share : 1);
        var here = AvailableBytes / 1e9;
        var needed = Math.Max(here, millions * each / 1e3);
        return string.Create(CultureInfo.InvariantCulture,
            $"{name} does not fit into the {here:F1} GB of memory available: "
            + $"{(share > 0 ? "about" : "more than")} {millions:F1} million {things} need "
            + $"{needed:F1} GB or more.");
    }

    public void Add(in HistoryOperation operation)
    {
        if (Count % BlockLength == 0)
        {
            _blocks.Add(GC.AllocateUninitializedArray<HistoryOperation>(BlockLength));
        }

        _blocks[^1][Count++ % BlockLength] = operation;
    }

    public void CopyTo(Span<HistoryOperation> destination, ReadOnlySpan<int> places)
    {
        var blocks = CollectionsMarshal.AsSpan(_blocks);
        for (var i = 0; i < places.Length; i++)
        {
            destination[i] = blocks[places[i] / BlockLength][places[i] % BlockLength];
        }
    }

    public IEnumerator<HistoryOperation> GetEnumerator()
    {
        for (var i = 0; i < Count; i++)
        {
            yield return this[i];
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
