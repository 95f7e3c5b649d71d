using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>
/// Waits for the event that triggers a fault. A node that is paused at the event stays paused until this object is
/// released or disposed.
/// </summary>
internal sealed class EventWait : IDisposable
{
    private readonly FaultTrigger _trigger;
    private readonly EventHub _hub;
    private readonly Func<ClusterEvent, bool> _claim;
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<ClusterEvent?> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _hold = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _matches;

    /// <param name="claim">Reserves the event's node if the fault needs it. Returns false to skip this event and wait
    /// for the next.</param>
    public EventWait(FaultTrigger trigger, EventHub hub, Func<ClusterEvent, bool> claim)
    {
        _trigger = trigger;
        _hub = hub;
        _claim = claim;
        hub.Add(Offer);
    }

    /// <summary>Completes with the event, or with null after <see cref="GiveUp"/>.</summary>
    public Task<ClusterEvent?> Ended => _end.Task;

    /// <summary>Explains why the fault was not triggered. Valid after the wait was abandoned.</summary>
    public string WhyNone
    {
        get
        {
            // With a time limit or a delay, the wait ends before the phase does, so the event may have occurred later.
            var inTime = _trigger is { WithinNanos: null, AfterNanos: 0 } ? "" : " before the deadline";
            if (_matches == 0)
            {
                return $"its event did not occur{inTime} ({_trigger.Event})";
            }

            return _matches < _trigger.Nth
                ? FormattableString.Invariant($"the trigger event occurred only {_matches} of the required {_trigger.Nth} times{inTime} ({_trigger.Event})")
                : $"the trigger event occurred, but the fault could not be applied to the node at that time ({_trigger.Event})";
        }
    }

    /// <summary>Checks an event against the trigger. The task completes when the node may continue.</summary>
    public Task Offer(ClusterEvent seen)
    {
        if (!_trigger.Matches(seen))
        {
            return Task.CompletedTask;
        }

        lock (_lock)
        {
            if (Ended.IsCompleted)
            {
                return Task.CompletedTask;
            }

            _matches++;
            if (_matches < _trigger.Nth || !_claim(seen))
            {
                return Task.CompletedTask;
            }

            _end.SetResult(seen);
            return _hold.Task;
        }
    }

    /// <summary>Abandons the wait. Does nothing if the event has already occurred.</summary>
    public void GiveUp()
    {
        lock (_lock)
        {
            _end.TrySetResult(null);
        }
    }

    public void Release() => _hold.TrySetResult();

    public void Dispose()
    {
        _hub.Remove(Offer);
        GiveUp();
        Release();
    }
}
