namespace Testbed.Results;

/// <summary>
/// Notices when the harness or its machine does not run. In a closed loop no operation is ever late, so the operations
/// alone cannot distinguish such a pause from an outage. The thread wakes rarely and preempts no other.
/// </summary>
internal static class Heartbeat
{
    public const long ShortestPauseNanos = 60_000_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(25);

    public static void Run(Func<long> nowNanos, Action<Period> paused, ManualResetEventSlim stop)
    {
        ThreadScheduling.GiveWay();
        var last = nowNanos();
        while (!stop.Wait(Interval))
        {
            var beat = new Period(last, nowNanos());
            last = beat.Until;
            if (beat.Length >= ShortestPauseNanos)
            {
                paused(beat);
            }
        }
    }
}
