using System.Diagnostics;

namespace Testbed.Node;

/// <summary>
/// Test only: simulates a slower build by adding a percentage to the whole process's CPU time. The extra time is spent
/// before each batch's replies are sent.
/// </summary>
internal sealed class Slowdown(int percent)
{
    private const int Turns = 1_000;

    // Cap each spin, so that a garbage collection does not cause a stall long enough to trigger an election.
    private static readonly TimeSpan s_max = TimeSpan.FromMilliseconds(5);

    private readonly TimeSpan _turn = TimeOfTurn();
    private readonly TimeSpan _begun = Environment.CpuUsage.TotalTime;
    private TimeSpan _spent;

    /// <summary>Spins for the extra CPU time that has accrued.</summary>
    public void CatchUp()
    {
        var work = Environment.CpuUsage.TotalTime - _begun - _spent;
        var owed = (work * (percent / 100.0)) - _spent;
        var turns = (int)((owed < s_max ? owed : s_max) / _turn);
        if (turns > 0)
        {
            // Count iterations instead of elapsed time, because a descheduled thread uses no CPU time.
            Thread.SpinWait(turns * Turns);
            _spent += turns * _turn;
        }
    }

    /// <summary>
    /// Measures the duration of one spin. Takes the minimum of many samples to exclude interruptions.
    /// </summary>
    private static TimeSpan TimeOfTurn()
    {
        var shortest = TimeSpan.MaxValue;
        for (var i = 0; i < 200; i++)
        {
            var from = Stopwatch.GetTimestamp();
            Thread.SpinWait(Turns);
            var took = Stopwatch.GetElapsedTime(from);
            shortest = took < shortest ? took : shortest;
        }

        return shortest;
    }
}
