namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// Limits the cost of tracking syncs of memory-mapped files. The kernel writes only the dirty pages, but the model must
/// read the whole range while the node waits. Not thread-safe.
/// </summary>
internal sealed class CopyBudget(TimeProvider time)
{
    // Copies up to this size do not count against the budget, because they take about as long as the sync itself.
    private const long FreeBytes = 4 << 20;
    private const long BytesPerSecond = 64 << 20;
    private const long BurstBytes = 256 << 20;

    private double _leftBytes = BurstBytes;
    private long _askedAt = time.GetTimestamp();

    /// <summary>Charges a copy to the budget. Returns false if copying would slow the node down too much.</summary>
    public bool Allows(long bytes)
    {
        if (bytes <= FreeBytes)
        {
            return true;
        }

        var earned = time.GetElapsedTime(_askedAt).TotalSeconds * BytesPerSecond;
        _askedAt = time.GetTimestamp();
        _leftBytes = Math.Min(BurstBytes, _leftBytes + earned) - bytes;
        return _leftBytes >= 0;
    }
}
