using Testbed.Harness.Planning;
using Testbed.Harness.Runs;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Executes the runs of a round concurrently, with all compared clusters under load at the same time.
/// </summary>
internal static class SideBySideRound
{
    /// <param name="makeRun">Executes the run with the given index.</param>
    public static async Task<IReadOnlyList<FinishedRun>> MakeAsync(
        int count, IRunView view, Func<int, SideBySide, IRunView, Task<FinishedRun>> makeRun)
    {
        var allReady = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var screen = new Lock();
        List<Task<FinishedRun>> running = [];
        for (var index = 0; index < count; index++)
        {
            var place = new SideBySide(allReady.Task, Task.WhenAll(running));
            var own = new SideView(view, screen, showsProgress: index == 0);
            running.Add(makeRun(index, place, own));
            await Task.WhenAny(place.Ready, running[^1]);
        }

        allReady.SetResult();
        return await Task.WhenAll(running);
    }
}
