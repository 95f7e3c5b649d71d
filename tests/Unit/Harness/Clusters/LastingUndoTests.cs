using Testbed.Harness.Clusters.Providers;
using Testbed.Injectors;

namespace Testbed.Tests.Unit.Clusters;

public sealed class LastingUndoTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Who_gave_up_waiting_and_asks_again_hears_how_the_same_undoing_ends()
    {
        await using var undo = new LastingUndo(2);
        var returned = new TaskCompletionSource<FaultEvidence>();
        using var endOfRun = new CancellationTokenSource();
        var first = undo.RunAsync(1, _ => returned.Task, endOfRun.Token);
        await endOfRun.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        var second = undo.RunAsync(1, _ => throw new InvalidOperationException("begun twice"), Cancel);
        returned.SetResult("n1 votes");
        Assert.Equal("n1 votes", await second);
        Assert.Equal("another", await undo.RunAsync(1, _ => Task.FromResult<FaultEvidence>("another"), Cancel));
    }

    [Fact]
    public async Task Nothing_goes_on_after_the_end()
    {
        var undo = new LastingUndo(1);
        var isCancelled = false;
        using var endOfRun = new CancellationTokenSource();
        var waiting = undo.RunAsync(
            0,
            async end =>
            {
                await Task.Delay(Timeout.Infinite, end).ContinueWith(
                    _ => isCancelled = true, TaskScheduler.Default);
                return "cancelled";
            },
            endOfRun.Token);
        await endOfRun.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await undo.DisposeAsync();
        Assert.True(isCancelled);
        await undo.DisposeAsync();
    }
}
