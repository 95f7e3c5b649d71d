namespace Testbed.Checker;

/// <summary>
/// A long history that copies many operations in one call. The operations of a key lie far apart: in a tight loop
/// their cache misses overlap, through an indexer they come one after the other.
/// </summary>
public interface IOperationBlocks : IReadOnlyList<HistoryOperation>
{
    void CopyTo(Span<HistoryOperation> destination, ReadOnlySpan<int> places);
}
