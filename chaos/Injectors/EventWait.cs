using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>One fault's wait for its event. The node is held at the event until this is disposed.</summary>
internal sealed class EventWait : IDisposable
{
    private readonly FaultTrigger _trigger;
    private readonly EventHub _hub;
    private readonly Func<ClusterEvent, bool> _claim;
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<ClusterEvent?> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _hold = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _matches;

    /// <param name="claim">Reserves the event's node if the fault needs it. False: a later event must do.</param>
    public EventWait(FaultTrigger trigger, EventHub hub, Func<ClusterEvent, bool> claim)
    {
        _trigger = trigger;
        _hub = hub;
        _claim = claim;
        hub.Add(Offer);
    }

    /// <summary>Ends with the event, or with null after <see cref="GiveUp"/>.</summary>
    public Task<ClusterEvent?> Ended => _end.Task;

    /// <summary>Why the fault did not come, once the wait was given up.</summary>
    public string WhyNone
    {
        get
        {
            // Such a wait ends before the phase does, so the event may have come later.
            var inTime = _trigger is { WithinNanos: null, AfterNanos: 0 } ? "" : " in time";
            if (_matches == 0)
            {
                return $"its event never came{inTime} ({_trigger.Event})";
            }

            return _matches < _trigger.Nth
                ? FormattableString.Invariant($"its event came only {_matches} of {_trigger.Nth} times{inTime} ({_trigger.Event})")
                : $"its event came only while the node could not take the fault ({_trigger.Event})";
        }
    }

    /// <summary>The task ends when the node may go on.</summary>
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

    /// <summary>Does nothing if the event has come.</summary>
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
