namespace Testbed.Clients.Connections;

/// <summary>Whole milliseconds since an arbitrary origin, for the deadlines of requests.</summary>
internal static class CoarseTime
{
    /// <summary>Every operation reads this, so the system's clock takes its cheapest form.</summary>
    public static long NowMillis(this TimeProvider time) => time == TimeProvider.System
        ? Environment.TickCount64 : (long)time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Returns the deadline that is so many milliseconds from now.</summary>
    public static long After(this TimeProvider time, long millis) => time.NowMillis() + millis;

    /// <summary>Returns the time that is left until a deadline, or zero if it has passed.</summary>
    public static TimeSpan Until(this TimeProvider time, long deadline) =>
        TimeSpan.FromMilliseconds(Math.Clamp(deadline - time.NowMillis(), 0, int.MaxValue));
}
