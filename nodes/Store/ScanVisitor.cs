namespace Testbed.Store;

/// <summary>Receives one record of a scan. Returns false to stop the scan.</summary>
public delegate bool ScanVisitor(ReadOnlySpan<byte> key, in RecordHeader header, ReadOnlySpan<byte> payload);
