namespace Testbed.Harness.Load;

/// <summary>
/// Limits the number of operations that a phase may start. Warm-up operations before <c>fromNanos</c> do not count.
/// </summary>
internal sealed class OperationBudget(long? count = null, long fromNanos = 0)
{
    private long _left = count ?? long.MaxValue;

    /// <summary>The end of the warm-up. It may be set later if the start of the phase is not yet known.</summary>
    public long FromNanos { get; set; } = fromNanos;

    /// <summary>True once the last operation has begun.</summary>
    public bool IsSpent => _left == 0;

    /// <summary>Counts the start of an operation. Returns true if it was the last one allowed.</summary>
    public bool Spend(long nanos)
    {
        _left -= nanos >= FromNanos ? 1 : 0;
        return IsSpent;
    }
}
