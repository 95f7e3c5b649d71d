namespace Testbed.Store;

/// <summary>
/// Receives one record of a snapshot. It must not modify the store. The spans are valid only during the call.
/// </summary>
public delegate void SnapshotSink(ReadOnlySpan<byte> key, in RecordHeader header, ReadOnlySpan<byte> payload);
