using Testbed.Operations;

namespace Testbed.Workloads;

/// <summary>One operation of a workload.</summary>
/// <param name="Sequence">Position in the stream, from 0.</param>
/// <param name="Key">Record number; <see cref="KeyFormat"/> makes the key of it.</param>
/// <param name="ScanLength">Keys a scan asks for; 0 otherwise.</param>
/// <param name="ValueBytes">Length of the record that a write makes, or a read after a miss; 0 otherwise.</param>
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

    /// <summary>Null: it is no transaction.</summary>
    public IReadOnlyList<ListStep>? Steps { get; init; }
}
