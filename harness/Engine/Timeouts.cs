namespace Testbed.Harness;

internal static class Timeouts
{
    /// <summary>How long work that was cancelled may take to end.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Waits for work that may hang, until the timeout, or for <see cref="Grace"/> after a cancellation. It does not
    /// throw what the work throws.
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

    /// <summary>The result of a call, or the default of its type once the timeout has passed.</summary>
    public static async Task<T?> WithinAsync<T>(
        this TimeProvider time, TimeSpan timeout, Func<CancellationToken, Task<T>> call,
        CancellationToken cancel)
    {
        using var timer = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, timer.Token);
        try
        {
            return await call(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return default;
        }
    }
}
