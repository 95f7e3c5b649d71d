namespace Testbed.Harness.Machine.Timing;

internal static class Timeouts
{
    /// <summary>The time allowed for cancelled work to finish.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Waits for a task until the timeout, or for <see cref="Grace"/> after a cancellation. Returns true if the task
    /// completed. Does not rethrow its exceptions.
    /// </summary>
    public static async Task<bool> EndsWithinAsync(
        this TimeProvider time, TimeSpan timeout, Task work, CancellationToken cancel)
    {
        await work.WaitAsync(timeout, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (cancel.IsCancellationRequested)
        {
            await work.WaitAsync(Grace, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return work.IsCompleted;
    }

    /// <summary>Returns the result of the call, or the default value if it times out.</summary>
    public static async Task<T?> WithinAsync<T>(
        this TimeProvider time, TimeSpan timeout, Func<CancellationToken, Task<T>> call,
        CancellationToken cancel)
    {
        using var timer = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, timer.Token);
        try
        {
            return await call(either.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return default;
        }
    }
}
