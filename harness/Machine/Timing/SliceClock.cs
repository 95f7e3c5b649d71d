namespace Testbed.Harness.Machine.Timing;

/// <summary>
/// The clock of a run that alternates with other runs in time slices. The clock pauses while another run is active, so
/// rates, windows, phases and the fault plan behave as in an ordinary run. It pauses only when no operation is in
/// flight, so latencies and the order of the history are unaffected.
/// </summary>
internal sealed class SliceClock(SliceTurns turns, TimeProvider time) : RunClock(time)
{
    private readonly TaskCompletionSource _ready = NewSignal();
    private volatile State _state = new(WaitedNanos: 0, Pause: null);
    private long _turnEndNanos = long.MaxValue;

    public SliceTurns Turns => turns;

    public override long NowNanos
    {
        get
        {
            while (true)
            {
                var state = _state;
                var now = state.Pause?.AtNanos ?? (WallNanos - state.WaitedNanos);
                if (ReferenceEquals(state, _state))
                {
                    return now;
                }
            }
        }
    }

    public bool IsStopped => _state.Pause is not null;

    /// <summary>Completes when the run is ready and waiting for its first time slice.</summary>
    public Task Ready => _ready.Task;

    /// <summary>
    /// Returns true if the run must not yield to another run at the given time, for example during a fault.
    /// </summary>
    public Func<long, bool> KeepsTurn { get; set; } = _ => false;

    /// <summary>The number of time slices that the run has been granted.</summary>
    public int TurnCount { get; private set; }

    public override async Task DelayUntilAsync(long nanos, CancellationToken cancel)
    {
        do
        {
            await base.DelayUntilAsync(nanos, cancel);
            if (_state.Pause is { } pause)
            {
                await pause.Resumed.Task.WaitAsync(cancel);
            }
        }
        while (NowNanos < nanos);
    }

    /// <summary>
    /// Returns true if the time slice has ended. The run should then yield as soon as no operation is in flight.
    /// </summary>
    public bool IsTurnOver(long nowNanos)
    {
        if (nowNanos >= _turnEndNanos && KeepsTurn(nowNanos))
        {
            ExtendTurn(nowNanos + SliceTurns.MeanSliceNanos);
        }

        return nowNanos >= _turnEndNanos;
    }

    public void ExtendTurn(long untilNanos) => _turnEndNanos = Math.Max(_turnEndNanos, untilNanos);

    /// <summary>
    /// Waits for the run's next time slice and resumes the clock. Must be called by the thread that sends the load, so
    /// that the thread's wake-up time does not count as latency.
    /// </summary>
    public void WaitForTurn()
    {
        if (_state.Pause is { } pause)
        {
            pause.Granted.Task.Wait();
            Resume(pause);
        }
    }

    /// <inheritdoc cref="WaitForTurn"/>
    public async Task WaitForTurnAsync()
    {
        if (_state.Pause is { } pause)
        {
            await pause.Granted.Task;
            Resume(pause);
        }
    }

    /// <summary>Pauses the clock. Called only by <see cref="SliceTurns"/>.</summary>
    public void Stop()
    {
        _state = _state with { Pause = new Pause(NowNanos, NewSignal(), NewSignal()) };
        _ready.TrySetResult();
    }

    /// <summary>
    /// Grants the run a time slice that ends at the given time. Called only by <see cref="SliceTurns"/>.
    /// </summary>
    public void Grant(long untilNanos)
    {
        _turnEndNanos = untilNanos;
        TurnCount++;
        _state.Pause?.Granted.TrySetResult();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Resume(Pause pause)
    {
        _state = new State(WallNanos - pause.AtNanos, Pause: null);
        pause.Resumed.SetResult();
    }

    private sealed record Pause(long AtNanos, TaskCompletionSource Granted, TaskCompletionSource Resumed);

    private sealed record State(long WaitedNanos, Pause? Pause);
}
