using Testbed.Harness.Runs;
using Testbed.Harness.Slices;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Executes a round with all clusters running at once and the load alternating between them in time slices.
/// </summary>
internal static class SlicedRound
{
    public static async Task<IReadOnlyList<FinishedRun>> MakeAsync(
        IReadOnlyList<RunRequest> runs, IRunView view, SeriesHost host)
    {
        var turns = new SliceTurns(runs.Count, runs[0].Seed, host.Time);
        var screen = new Lock();
        List<Task<FinishedRun>> running = [];
        foreach (var run in runs)
        {
            var clock = turns.Add();
            running.Add(MakeOneAsync(run, clock, new SideView(view, screen, showsProgress: running.Count == 0)));

            // Start the clusters one at a time. Concurrent startup makes nodes look slow, which affects elections and
            // data placement.
            await Task.WhenAny(clock.Ready, running[^1]);
        }

        return await Task.WhenAll(running);

        async Task<FinishedRun> MakeOneAsync(RunRequest run, SliceClock clock, IRunView own)
        {
            try
            {
                var sliced = run.With(run.Context with { Slices = clock });
                return await host.MakeRun(sliced, own, host.Cancel);
            }
            finally
            {
                turns.Leave(clock);
            }
        }
    }
}
