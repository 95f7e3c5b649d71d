namespace Testbed.Checker;

/// <summary>A record that a scan returned: the number of its key, and the ID of its value.</summary>
public readonly record struct ScanRecord(long Key, ulong Value)
{
    /// <summary>Stands for somebody else's record. It counts toward the limit, and is otherwise ignored.</summary>
    public static ScanRecord Foreign => new(-1, 0);

    /// <summary>Stands for somebody else's record whose key lacks the prefix that all keys of the run have.</summary>
    public static ScanRecord OtherPrefix => new(-2, 0);

    public bool IsForeign => Key < 0;
}

/// <summary>The response to a scan for at most <paramref name="Limit"/> records, in the order of the store.</summary>
public sealed record ScanResult(int Limit, ScanRecord[] Records)
{
    /// <summary>True if the scan ended beyond the run's prefix. In byte order, it has passed all of its keys.</summary>
    public bool HasLeftPrefix => Records.Length > 0 && Records[^1] == ScanRecord.OtherPrefix;
}

/// <summary>An operation of a history with scans. The key of a scan is the key at which it starts.</summary>
/// <param name="Scan">The response if the operation is a successful scan, and otherwise null.</param>
public readonly record struct LoggedOperation(HistoryOperation Operation, ScanResult? Scan = null);
