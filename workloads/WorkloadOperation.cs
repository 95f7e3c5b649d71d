using Testbed.Operations;

namespace Testbed.Workloads;

/// <summary>One operation of a workload.</summary>
/// <param name="Sequence">Position in the stream, from 0.</param>
/// <param name="Key">The record number, which <see cref="KeyFormat"/> converts to a key name.</param>
/// <param name="ScanLength">The number of keys to scan, or 0 for other operations.</param>
/// <param name="ValueBytes">The size of the record to write, including after a read miss. Zero if nothing is
/// written.</param>
/// <param name="Field">The one field an update replaces; -1 when it replaces all.</param>
public readonly record struct WorkloadOperation(
    long Sequence, OperationType Type, long Key, int ScanLength, int ValueBytes, int Field)
{
    /// <summary>
    /// True for an update or read-modify-write that keeps the other fields of the record it read.
    /// </summary>
    public bool IsPartial => Field >= 0;

    /// <summary>True for a read that writes its key if it finds nothing.</summary>
    public bool FillsMiss => Type == OperationType.Read && ValueBytes > 0;

    /// <summary>The steps of the transaction, or null if the operation is not a transaction.</summary>
    public IReadOnlyList<ListStep>? Steps { get; init; }
}
