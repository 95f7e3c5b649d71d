using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>The write-ahead log of a replica.</summary>
internal interface IReplicaLog
{
    /// <summary>Appends a record; head and body are copied.</summary>
    LogSequence Append(byte recordType, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body);
}
