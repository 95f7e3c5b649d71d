namespace Testbed.Tests.Unit.Support;

/// <summary>Counts bytes that code allocates.</summary>
internal static class Allocation
{
    /// <summary>
    /// The least this thread allocated in one of several equal rounds. The runtime now and then charges a
    /// thread with a buffer it needs for itself; what the code allocates it allocates in every round.
    /// </summary>
    public static long Min(Action round, int rounds = 8)
    {
        var min = long.MaxValue;
        for (var i = 0; i < rounds && min > 0; i++)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            round();
            min = Math.Min(min, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        return min;
    }
}
