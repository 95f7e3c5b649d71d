using System.Diagnostics;

namespace Testbed.Node;

/// <summary>
/// Test only: makes a node take so many percent more CPU time for everything it does, as a slower build
/// would. What is owed for the whole process is spent before the answers of a batch leave.
/// </summary>
internal sealed class Slowdown(int percent)
{
    private const int Turns = 1_000;

    // A pause of the garbage collector must not become a pause of the node that leaders are lost over.
    private static readonly TimeSpan s_max = TimeSpan.FromMilliseconds(5);

    private readonly TimeSpan _turn = TimeOfTurn();
    private readonly TimeSpan _begun = Environment.CpuUsage.TotalTime;
    private TimeSpan _spent;

    /// <summary>Spends what is owed by now.</summary>
    public void CatchUp()
    {
        var work = Environment.CpuUsage.TotalTime - _begun - _spent;
        var owed = (work * (percent / 100.0)) - _spent;
        var turns = (int)((owed < s_max ? owed : s_max) / _turn);
        if (turns > 0)
        {
            // Counted, not timed: a thread that waits for a CPU spends nothing.
            Thread.SpinWait(turns * Turns);
            _spent += turns * _turn;
        }
    }

    /// <summary>The shortest of many, which nothing has interrupted.</summary>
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
