namespace Testbed.Clients.Sql;

/// <summary>
/// Keeps reads away from a primary that was demoted while its connections stayed open. A read cannot ask for the role
/// itself, because a proxy would then route it unlike an application's. So it relies on the evidence of earlier
/// statements: a successful write, or a question for the role. There is one watch for each address. Thread-safe.
/// </summary>
internal sealed class PrimaryWatch(TimeSpan roundTrip, TimeProvider time)
{
    /// <summary>Shorter than a switchover, so that a demotion is noticed before a successor accepts writes.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>A read waits for a question only after the client was idle for this long.</summary>
    private static readonly TimeSpan LongestIdle = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private long _doubtedAt = long.MinValue;

    // The start of the latest statement that reached a primary, and of the latest question that followed a read.
    private long _confirmedAt;
    private long _askedAt;

    public long Now => time.GetTimestamp();

    /// <summary>Records that a statement which began at the given time has reached a primary.</summary>
    public void Confirm(long begunAt)
    {
        lock (_lock)
        {
            _confirmedAt = Math.Max(_confirmedAt, begunAt);
        }
    }

    /// <summary>Records that a statement has reached a standby, so that every session must ask again.</summary>
    public void Doubt()
    {
        lock (_lock)
        {
            _doubtedAt = Now;
        }
    }

    /// <summary>Returns true if a session may read without asking for the role first.</summary>
    /// <param name="confirmedAt">The start of its latest statement that reached a primary, or null.</param>
    public bool Trusts(long? confirmedAt)
    {
        lock (_lock)
        {
            return confirmedAt > _doubtedAt && time.GetElapsedTime(_confirmedAt) < LongestIdle + (2 * roundTrip);
        }
    }

    /// <summary>Returns true, to one caller in each interval without evidence, if it should ask for the role.</summary>
    public bool TakeTurnToAsk()
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(Math.Max(_confirmedAt, _askedAt)) < Interval)
            {
                return false;
            }

            _askedAt = Now;
            return true;
        }
    }
}
