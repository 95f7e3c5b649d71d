namespace Testbed.Workloads;

/// <summary>
/// Assigns numbers to inserted records. YCSB's "latest" distribution draws only up to <see cref="Limit"/>, so it never
/// requests a record whose insert is still in flight.
/// </summary>
internal sealed class RecordCounter(long start)
{
    public long NextNumber { get; private set; } = start;

    /// <summary>The highest record number up to which all inserts are considered acknowledged.</summary>
    public long Limit { get; private set; } = start - 1;

    public long Take() => NextNumber++;

    public void AcknowledgeOldest() => Limit++;
}
