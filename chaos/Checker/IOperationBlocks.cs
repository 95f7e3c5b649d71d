namespace Testbed.Checker;

/// <summary>
/// A long history that can copy many operations in one call. A key's operations are scattered in memory. A tight copy
/// loop lets the CPU overlap the cache misses, whereas indexer calls incur them one at a time.
/// </summary>
public interface IOperationBlocks : IReadOnlyList<HistoryOperation>
{
    void CopyTo(Span<HistoryOperation> destination, ReadOnlySpan<int> places);
}
