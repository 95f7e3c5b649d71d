namespace Testbed.Harness.Planning;

/// <summary>Synchronizes runs so that they measure concurrently, but start, load and recover one at a time.</summary>
/// <param name="allReady">Completes once every run has joined or ended.</param>
/// <param name="previous">Completes once the runs before this one have ended.</param>
internal sealed class SideBySide(Task allReady, Task previous)
{
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes once the run has loaded its records.</summary>
    public Task Ready => _ready.Task;

    public Task JoinAsync()
    {
        _ready.SetResult();
        return allReady;
    }

    public async Task LeaveAsync() => await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
