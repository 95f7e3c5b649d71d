using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Planning;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Executes the runs of a round concurrently, with all compared clusters under load at the same time.
/// </summary>
internal static class SideBySideRound
{
    public static async Task<IReadOnlyList<FinishedRun>> MakeAsync(
        IReadOnlyList<RunRequest> runs, IRunView view, SeriesHost host)
    {
        var allReady = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var screen = new Lock();
        List<Task<FinishedRun>> running = [];
        foreach (var run in runs)
        {
            var place = new SideBySide(allReady.Task, Task.WhenAll(running));
            var own = new SideView(view, screen, showsProgress: running.Count == 0);
            running.Add(host.MakeRun(run.With(run.Context with { SideBySide = place }), own, host.Cancel));
            await Task.WhenAny(place.Ready, running[^1]);
        }

        allReady.SetResult();
        return await Task.WhenAll(running);
    }
}
