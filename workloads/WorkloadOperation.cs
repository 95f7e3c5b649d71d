using Testbed.Operations;

namespace Testbed.Workloads;

/// <summary>One operation of a workload.</summary>
/// <param name="Sequence">The zero-based position of the operation in the stream.</param>
/// <param name="Key">The record number, which <see cref="KeyFormat"/> converts to a key name.</param>
/// <param name="ScanLength">The number of keys to scan, or 0 for other operations.</param>
/// <param name="ValueBytes">The size of the record to write, or 0 if nothing is written. In a cache-aside read, this is
/// the size of the record written on a miss.</param>
/// <param name="Field">The index of the field that an update replaces, or -1 if it replaces all fields.</param>
public readonly record struct WorkloadOperation(
    long Sequence, OperationType Type, long Key, int ScanLength, int ValueBytes, int Field)
{
    /// <summary>
    /// True if this update or read-modify-write changes a single field and preserves the rest of the record.
    /// </summary>
    public bool IsPartial => Field >= 0;

    /// <summary>True if this is a cache-aside read, which writes a value for the key on a miss.</summary>
    public bool FillsMiss => Type == OperationType.Read && ValueBytes > 0;

    /// <summary>The steps of the transaction, or null if the operation is not a transaction.</summary>
    public IReadOnlyList<ListStep>? Steps { get; init; }
}
