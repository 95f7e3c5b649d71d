namespace Testbed.Log;

public sealed record LogOptions
{
    /// <summary>The segment size. The log starts a new segment when the next group would exceed it.</summary>
    public int SegmentBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// True if a record group counts as durable once written (durability level <c>os</c>, which survives a process
    /// crash but not a power failure). False if it needs <see cref="WriteAheadLog.Sync"/> (<c>fsync</c>). Recovery
    /// relies on this to distinguish a torn tail from corruption: records that a later group marks as durable must
    /// still exist.
    /// </summary>
    public bool WriteIsDurable { get; init; }

    /// <summary>
    /// The number of bytes to zero-fill ahead of the write position at a time, so that most syncs need not update the
    /// file's length or block allocation. Prefilling is skipped while groups are large. 0 disables it.
    /// </summary>
    public int PrefillBytes { get; init; }

    /// <summary>
    /// The maximum number of released segment files to keep for reuse; the rest are deleted. Their blocks are already
    /// allocated, which makes syncs cheaper.
    /// </summary>
    public int SpareSegments { get; init; }

    /// <summary>
    /// True if the directory is known to have held a log. A missing log is then reported as corruption.
    /// </summary>
    public bool MustExist { get; init; }

    /// <summary>Enables a deliberate bug in which recovery ignores the extent file. For tests only.</summary>
    public bool TestAcceptShortLog { get; init; }

    /// <summary>Enables a deliberate bug in which recovery ignores checksums. For tests only.</summary>
    public bool TestAcceptTornTail { get; init; }

    /// <summary>Throws when a value is out of range.</summary>
    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(SegmentBytes, 4096);
        ArgumentOutOfRangeException.ThrowIfNegative(PrefillBytes);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(PrefillBytes, SegmentBytes);
        ArgumentOutOfRangeException.ThrowIfNegative(SpareSegments);
    }
}
