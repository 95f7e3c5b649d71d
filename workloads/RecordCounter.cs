namespace Testbed.Workloads;

/// <summary>
/// Numbers the records that are inserted. YCSB's "latest" distribution draws up to <see cref="Limit"/>, so
/// that it never asks for a record whose insert is still under way.
/// </summary>
internal sealed class RecordCounter(long start)
{
    public long NextNumber { get; private set; } = start;

    /// <summary>This number and all below it count as acknowledged.</summary>
    public long Limit { get; private set; } = start - 1;

    public long Take() => NextNumber++;

    public void AcknowledgeOldest() => Limit++;
}
