using Testbed.Harness.Planning;
using Testbed.Harness.Runs;

namespace Testbed.Harness.Series;

/// <summary>The external dependencies of a series. Tests supply fake runs and a fake clock.</summary>
internal sealed record SeriesHost(IRunView View, CancellationToken Cancel)
{
    public Func<RunRequest, IRunView, CancellationToken, Task<FinishedRun>> MakeRun { get; init; } =
        RunExecutor.MakeAsync;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Pulls the runs' images ahead, so that no download spends the budget or disturbs a run.</summary>
    public async Task PullImagesAsync(IEnumerable<RunRequest> runs)
    {
        foreach (var run in runs)
        {
            await PullImageAsync(run);
        }
    }

    /// <summary>Returns the ID of the run's image, or null if the run pulls none.</summary>
    public async Task<string?> PullImageAsync(RunRequest run) =>
        run.System.Launcher.PullsImage && run.Place.Platform is { } platform
            ? await platform.PullAsync(run.Place.NodeImage ?? run.System.Launcher.Image!, View.Note, Cancel) : null;

    public async Task<IReadOnlyList<FinishedRun>> MakeInOrderAsync(params IReadOnlyList<RunRequest> runs)
    {
        List<FinishedRun> finished = [];
        foreach (var run in runs)
        {
            finished.Add(await MakeRun(run, View, Cancel));
        }

        return finished;
    }
}
