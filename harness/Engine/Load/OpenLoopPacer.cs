namespace Testbed.Harness.Load;

/// <summary>
/// The thread that wakes the engine when an operation is due: it sleeps up to the intended start and spins
/// only for gaps too short to sleep. Completions dispatch due operations too, so under load it has little to
/// do.
/// </summary>
internal static class OpenLoopPacer
{
    /// <summary>Shorter waits than this are spun at low rates.</summary>
    private const long SpinNanos = 15_000;

    /// <summary>
    /// At high rates it wakes no more often than this and sends what has become due together.
    /// </summary>
    private const long BatchNanos = 50_000;

    /// <summary>Longest sleep, so that a stop is noticed.</summary>
    private const long LongestNanos = 10_000_000;

    /// <summary>Ends within 10 ms of the phase; whatever it throws ends the phase, too.</summary>
    public static Task RunAsync(LoadEngine engine, OpenLoopPhase phase, double ratePerSecond) =>
        Task.Factory.StartNew(
            () => Run(engine, phase, minSleepNanos: ratePerSecond > 1e9 / BatchNanos / 2 ? BatchNanos : 0),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static void Run(LoadEngine engine, OpenLoopPhase phase, long minSleepNanos)
    {
        try
        {
            Thread.CurrentThread.Name = "load pacer";

            // Linux ignores this; there the threads in the background give way instead.
            Thread.CurrentThread.Priority = ThreadPriority.AboveNormal;
            using var sleeper = new PreciseSleeper();
            while (!phase.IsExhausted)
            {
                engine.Slices?.WaitForTurn();
                var next = phase.NextNanos;
                var wait = next - engine.Clock.NowNanos;
                if (wait <= 0)
                {
                    engine.Pump();
                    if (phase.NextNanos == next)
                    {
                        // Another thread owns the engine and will see to it.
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
