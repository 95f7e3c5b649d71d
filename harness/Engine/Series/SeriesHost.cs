using Testbed.Harness.Runs;

namespace Testbed.Harness.Series;

/// <summary>The external dependencies of a series. Tests supply fake runs and a fake clock.</summary>
internal sealed record SeriesHost(IRunView View, CancellationToken Cancel)
{
    public Func<RunRequest, IRunView, CancellationToken, Task<FinishedRun>> MakeRun { get; init; } =
        RunExecutor.MakeAsync;

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
