using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Planning;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>
/// Derives the phase of a run from its faults, notifies the view and writes <c>faults.csv</c>. The phase is "steady"
/// until the first fault is applied, "fault" until 1.5 s after the last fault of a group, and "degraded" until the
/// first heal is requested. It is then "recovery" until no fault is active, all nodes have caught up and goodput is
/// back, and "recovered" after that. A run has no "steady" phase if a fault outlasts its warm-up.
/// </summary>
/// <param name="directory">The directory that contains <c>faults.csv</c>.</param>
/// <param name="successes">Returns the number of successful operations so far.</param>
internal sealed class PhaseTracker(
    FaultPlan plan, IRunView view, Action<string, long> setPhase, RunDirectory directory,
    Action<FaultRecord> healed, Func<long> successes) : IFaultLog
{
    /// <summary>How long goodput is observed before "recovered" is entered, backdated to that time's start.</summary>
    private const long TrialNanos = 1_000_000_000;

    private readonly Lock _lock = new();
    private readonly SortedDictionary<int, FaultRecord> _records = [];
    private readonly FaultOrder _order = new();
    private long _lastAppliedNanos;
    private long _phaseFromNanos;
    private long _untilNanos;
    private bool _isOver;

    // These fields detect the first successful operation after all faults are healed. They hold the last time at which
    // no such operation had been seen, and the success count at the moment of the last heal.
    private long? _silentFromNanos;
    private long _successesBefore;

    // The time from which the phase will be "recovered" if goodput turns out normal, and the first count after it.
    private (long FromNanos, SuccessCount Start)? _trial;
    private bool _wasGoodputDown;

    /// <summary>If null, a single success counts as the return of goodput.</summary>
    public SteadyGoodput? Goodput { get; init; }

    /// <summary>Counts the successes for <see cref="Goodput"/>. Answers from a backlog show no recovery.</summary>
    public Func<long> PromptSuccesses { get; init; } = () => 0;

    /// <summary>
    /// Returns the time at which all recovering nodes had caught up, or null while any is still behind.
    /// </summary>
    public Func<long?> AllCaughtUpNanos { get; init; } = () => 0;

    /// <summary>Returns the name by which the user knows a node.</summary>
    public Func<int, string> NameOf { get; init; } = node => FormattableString.Invariant($"n{node}");

    /// <summary>The current phase, or null outside the measurement period.</summary>
    public string? Phase { get; private set; }

    public IReadOnlyList<FaultRecord> Records
    {
        get
        {
            lock (_lock)
            {
                return [.. _records.Values];
            }
        }
    }

    /// <summary>Returns the rows of <c>faults.csv</c>, including planned faults that never began.</summary>
    public IReadOnlyList<FaultRow> Rows(long originNanos)
    {
        lock (_lock)
        {
            return [.. plan.Faults.Select(f => Row(f, _records.GetValueOrDefault(f.Id), originNanos))];
        }
    }

    /// <summary>Marks the start of the measurement and sets its end time.</summary>
    public void Begin(long fromNanos, long untilNanos)
    {
        lock (_lock)
        {
            if (!_isOver)
            {
                _untilNanos = untilNanos;
                Goodput?.Begin(CountAt(fromNanos));
                var applied = InForce.Where(each => each.Fault.OutlastsWarmUp).Max(each => each.AppliedNanos);
                _lastAppliedNanos = applied ?? 0;
                Enter(PlannedPhases.First(applied - fromNanos), fromNanos);
            }
        }
    }

    /// <summary>
    /// Marks the start or end of an upgrade. The upgrade is a single phase, regardless of individual restarts.
    /// </summary>
    public void Upgrade(long nowNanos, bool isOver)
    {
        lock (_lock)
        {
            if (!_isOver)
            {
                Enter(isOver ? PhaseNames.Recovered : PhaseNames.Upgrade, nowNanos);
            }
        }
    }

    /// <summary>Ends the measurement and enters the drain phase. Later events do not change the phase.</summary>
    public void End(long nanos)
    {
        lock (_lock)
        {
            _order.AssumeApplied(nanos);
            FollowChanges();
            PassTime(nanos - 1);
            BeginRecovered(nanos);
            EndTrial(nanos);
            Phase = null;
            _isOver = true;
            setPhase(PhaseNames.Drain, Math.Max(nanos, _phaseFromNanos));
        }
    }

    /// <summary>Performs the time-driven phase transitions. Called a few times per second.</summary>
    public void Tick(long nowNanos)
    {
        lock (_lock)
        {
            _order.AssumeApplied(nowNanos - FaultOrder.PatienceNanos);
            FollowChanges();
            PassTime(Math.Min(nowNanos, _order.KnownUntilNanos - 1));
            BeginRecovered(nowNanos);
        }
    }

    public void Injecting(int faultId, long nanos)
    {
        lock (_lock)
        {
            _order.Injecting(faultId, nanos);
        }
    }

    public void Updated(FaultRecord record)
    {
        lock (_lock)
        {
            _records.TryGetValue(record.Fault.Id, out var before);
            _records[record.Fault.Id] = record;
            if (record.State != before?.State && Describe(record) is { } text)
            {
                var at = record.HealedNanos ?? record.FailedNanos ?? record.AppliedNanos ?? record.RequestedNanos;
                view.FaultEvent((at - record.RequestedNanos + record.Fault.AtNanos) / 1e9, text);
            }

            if (record.State != before?.State)
            {
                Follow(record);
            }

            // Ignore a full disk here. The file is written again at the end of the run, and the error is reported then.
            var rows = Rows(record.RequestedNanos - record.Fault.AtNanos);
            new DiskGuard().Try(() => CsvRows.Write(directory.FaultsPath, rows));

            // Call this under the lock, or a tick could see the node as recovered before catch-up tracking starts.
            if (record.State == FaultState.Healed)
            {
                healed(record);
            }
        }
    }

    private void Follow(FaultRecord record)
    {
        // The count of successes must be taken before the fault, and not when its evidence arrives.
        if (record.State == FaultState.Requested && Phase == PhaseNames.Steady)
        {
            Goodput?.End(CountAt(record.RequestedNanos));
        }

        _order.Add(record);
        FollowChanges();
    }

    private void FollowChanges()
    {
        while (_order.Take() is { } change)
        {
            if (Phase is null or PhaseNames.Upgrade)
            {
                continue;
            }

            if (change.IsHealed)
            {
                FollowHealing(change.Nanos);
            }
            else
            {
                FollowFault(change.Nanos);
            }
        }
    }

    private void FollowFault(long appliedNanos)
    {
        PassTime(appliedNanos - 1);
        EndTrial(appliedNanos);
        _wasGoodputDown = false;
        Goodput?.End(CountAt(appliedNanos));
        _lastAppliedNanos = appliedNanos;
        var wereAllHealed = _silentFromNanos is not null;
        _silentFromNanos = null;
        if (wereAllHealed || Phase is not (PhaseNames.Fault or PhaseNames.Recovery))
        {
            Enter(PhaseNames.Fault, appliedNanos);
        }
    }

    private void FollowHealing(long healedNanos)
    {
        PassTime(healedNanos);
        if (Phase == PhaseNames.Recovery && InForce.All(record => record.AppliedNanos > healedNanos))
        {
            _silentFromNanos = healedNanos;
            _successesBefore = successes();
        }
    }

    /// <summary>Enters the phases "degraded" and "recovery" if their times have come.</summary>
    private void PassTime(long nanos)
    {
        // Check for recovery first. If a heal began during the "fault" phase, the "degraded" phase must be skipped.
        var transientEnd = _lastAppliedNanos + PlannedPhases.TransientNanos;
        BeginRecovery(Math.Min(nanos, transientEnd));
        if (Phase == PhaseNames.Fault && nanos >= transientEnd)
        {
            Enter(PhaseNames.Degraded, transientEnd);
        }

        BeginRecovery(nanos);
    }

    /// <summary>Enters the "recovered" phase once goodput is back and all nodes have caught up.</summary>
    private void BeginRecovered(long nowNanos)
    {
        var mayBeInForce = _order.IsInjecting || InForce.Any();
        if (Phase != PhaseNames.Recovery || _silentFromNanos is not { } silentFrom || mayBeInForce)
        {
            return;
        }

        if (successes() <= _successesBefore)
        {
            _silentFromNanos = nowNanos;
        }
        else if (AllCaughtUpNanos() is { } caughtUp)
        {
            _trial ??= (Math.Max(silentFrom, caughtUp), CountAt(nowNanos));
            if (Goodput is null || nowNanos - _trial.Value.Start.Nanos >= TrialNanos)
            {
                EndTrial(nowNanos);
            }
        }
    }

    private void EndTrial(long nowNanos)
    {
        if (_trial is not { } trial)
        {
            return;
        }

        // A trial that a fault or the end of the run cuts short does not outweigh an earlier, complete one.
        _trial = null;
        var isTooShort = _wasGoodputDown && nowNanos - trial.Start.Nanos < TrialNanos;
        _wasGoodputDown = isTooShort || Goodput?.IsDown(trial.Start, CountAt(nowNanos)) == true;
        if (_wasGoodputDown)
        {
            _silentFromNanos = nowNanos;
        }
        else
        {
            Enter(PhaseNames.Recovered, trial.FromNanos);
        }
    }

    private SuccessCount CountAt(long nanos) => new(nanos, PromptSuccesses());

    private IEnumerable<FaultRecord> InForce =>
        _records.Values.Where(r => r.State is FaultState.Applied or FaultState.NotHealed);

    /// <summary>Enters the "recovery" phase, backdated to the time at which the first heal was requested.</summary>
    private void BeginRecovery(long nowNanos)
    {
        var wanted = _records.Values.Where(
            r => r.State is FaultState.Applied or FaultState.NotHealed or FaultState.Healed)
            .Where(r => !(r.HealRequestedNanos < r.AppliedNanos))
            .Select(r => r.HealRequestedNanos ?? long.MaxValue).Where(t => t >= _phaseFromNanos)
            .DefaultIfEmpty(long.MaxValue)
            .Min();
        if (Phase is PhaseNames.Fault or PhaseNames.Degraded && wanted <= nowNanos)
        {
            Enter(PhaseNames.Recovery, wanted);
        }
    }

    private void Enter(string phase, long nowNanos)
    {
        if (nowNanos >= _untilNanos)
        {
            return;
        }

        Phase = phase;
        _phaseFromNanos = Math.Max(_phaseFromNanos, nowNanos);
        setPhase(phase, _phaseFromNanos);
        view.Phase(phase);
    }

    private string? Describe(FaultRecord r)
    {
        var node = r.Node is { } n ? NameOf(n) : r.Fault.Target.Word;
        var kind = r.Fault.Kind;
        return r.State switch
        {
            FaultState.Applied => $"{kind} {node}: {r.Evidence}",
            FaultState.Healed when !kind.IsAction => $"{node} is back: {r.HealEvidence}",
            FaultState.NotApplied => $"{kind} {node} was not applied: {r.Evidence}",
            FaultState.NotHealed => $"{node} did not come back: {r.HealEvidence}",
            _ => null,
        };
    }

    private static FaultRow Row(PlannedFault fault, FaultRecord? r, long originNanos)
    {
        var node = r?.Node is { } n ? string.Create(CultureInfo.InvariantCulture, $"n{n}")
            : (r?.Fault ?? fault).Target.ToString();

        // Prefer the recorded time: each restart of an upgrade follows the previous one and cannot be planned.
        var at = (r?.Fault ?? fault).AtNanos;
        return new FaultRow(fault.Id, fault.Kind.Name, node, originNanos + at,
            r?.AppliedNanos, r?.ObservedNanos, r?.HealRequestedNanos, r?.HealedNanos,
            r?.Evidence ?? "not reached", r?.HealEvidence ?? "");
    }
}
