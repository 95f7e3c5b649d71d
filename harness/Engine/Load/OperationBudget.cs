namespace Testbed.Harness.Load;

/// <summary>
/// How many operations a phase may begin from some time on; those before it (a warm-up) do not count.
/// </summary>
internal sealed class OperationBudget(long? count = null, long fromNanos = 0)
{
    private long _left = count ?? long.MaxValue;

    /// <summary>True once the last operation has begun.</summary>
    public bool IsSpent => _left == 0;

    /// <summary>An operation begins; true when it is the last one.</summary>
    public bool Spend(long nanos)
    {
        _left -= nanos >= fromNanos ? 1 : 0;
        return IsSpent;
    }
}
