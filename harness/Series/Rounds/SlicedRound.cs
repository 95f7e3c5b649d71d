using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Runs;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Executes a round with all clusters running at once and the load alternating between them in time slices.
/// </summary>
internal static class SlicedRound
{
    /// <param name="makeRun">Executes the run with the given index.</param>
    public static async Task<IReadOnlyList<FinishedRun>> MakeAsync(
        int count, ulong seed, TimeProvider time, IRunView view,
        Func<int, SliceClock, IRunView, Task<FinishedRun>> makeRun)
    {
        var turns = new SliceTurns(count, seed, time);
        var screen = new Lock();
        List<Task<FinishedRun>> running = [];
        for (var index = 0; index < count; index++)
        {
            var clock = turns.Add();
            running.Add(MakeOneAsync(index, clock, new SideView(view, screen, showsProgress: index == 0)));

            // Start the clusters one at a time. Concurrent startup makes nodes look slow, which affects elections and
            // data placement.
            await Task.WhenAny(clock.Ready, running[^1]);
        }

        return await Task.WhenAll(running);

        async Task<FinishedRun> MakeOneAsync(int index, SliceClock clock, IRunView own)
        {
            try
            {
                return await makeRun(index, clock, own);
            }
            finally
            {
                turns.Leave(clock);
            }
        }
    }
}
