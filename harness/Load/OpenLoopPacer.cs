namespace Testbed.Harness.Load;

/// <summary>
/// Runs a thread that wakes the engine when an operation is due. It sleeps until the intended start, and spins only if
/// the gap is too short for sleeping. Completions also dispatch due operations, so it has little to do under load.
/// </summary>
internal static class OpenLoopPacer
{
    /// <summary>At low rates, the pacer spins instead of sleeping for waits shorter than this.</summary>
    private const long SpinNanos = 15_000;

    /// <summary>The minimum sleep at high rates. Operations that become due meanwhile are sent as a batch.</summary>
    private const long BatchNanos = 50_000;

    /// <summary>The maximum sleep duration, so that the pacer promptly notices when the phase is stopped.</summary>
    private const long LongestNanos = 10_000_000;

    /// <summary>
    /// Starts the pacer, which exits within 10 ms after the phase ends. An exception also stops the phase.
    /// </summary>
    public static Task RunAsync(LoadEngine engine, OpenLoopPhase phase, double ratePerSecond) =>
        Task.Factory.StartNew(
            () => Run(engine, phase, minSleepNanos: ratePerSecond > 1e9 / BatchNanos / 2 ? BatchNanos : 0),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static void Run(LoadEngine engine, OpenLoopPhase phase, long minSleepNanos)
    {
        try
        {
            Thread.CurrentThread.Name = "load pacer";

            // Thread.Priority has no effect on Linux, where the background threads lower their own priority instead.
            Thread.CurrentThread.Priority = ThreadPriority.AboveNormal;
            using var sleeper = new PreciseSleeper();
            while (!phase.IsExhausted)
            {
                engine.Slices?.WaitForTurn();
                var next = Math.Min(phase.NextNanos, engine.NextRetryNanos);
                var wait = next - engine.Clock.NowNanos;
                if (wait <= 0)
                {
                    engine.Pump();
                    if (Math.Min(phase.NextNanos, engine.NextRetryNanos) == next)
                    {
                        // Another thread owns the engine and will send the operation.
                        Thread.Yield();
                    }
                }
                else if (wait >= SpinNanos || minSleepNanos > 0)
                {
                    sleeper.Sleep(Math.Clamp(wait, minSleepNanos, LongestNanos));
                }
                else
                {
                    Thread.SpinWait(20);
                }
            }
        }
        catch
        {
            phase.Stop();
            throw;
        }
    }
}
