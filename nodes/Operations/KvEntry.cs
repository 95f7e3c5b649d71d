namespace Testbed.Operations;

/// <summary>A key and value returned by a scan. Both refer to an immutable buffer.</summary>
public readonly record struct KvEntry(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);
