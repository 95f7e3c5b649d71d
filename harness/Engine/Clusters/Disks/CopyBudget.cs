namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// Limits what the syncs of mapped files cost. The kernel writes only the dirty pages, but the model has to read the
/// whole range while the node waits. For one thread at a time.
/// </summary>
internal sealed class CopyBudget(TimeProvider time)
{
    // This much takes about as long as the sync itself.
    private const long FreeBytes = 4 << 20;
    private const long BytesPerSecond = 64 << 20;
    private const long BurstBytes = 256 << 20;

    private double _leftBytes = BurstBytes;
    private long _askedAt = time.GetTimestamp();

    /// <summary>False: the node would spend its time waiting for the model.</summary>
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
