using System.Globalization;
using Testbed.Faults;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>
/// Follows the faults of a run: names the phase, tells the view, keeps <c>faults.csv</c>. Steady until the
/// first fault is applied; fault until 1.5 s after the last one of a series; degraded until the first undo
/// is wanted; recovery until nothing is in force, all nodes have caught up and an operation succeeded;
/// recovered from then on.
/// </summary>
/// <param name="directory">Where <c>faults.csv</c> lies.</param>
/// <param name="successes">Operations that succeeded so far.</param>
internal sealed class PhaseTracker(
    FaultPlan plan, IRunView view, Action<string, long> setPhase, RunDirectory directory,
    Action<FaultRecord> healed, Func<long> successes) : IFaultLog
{
    /// <summary>How long after the last fault of a series its effect counts as new.</summary>
    public const long TransientNanos = 1_500_000_000;

    private readonly Lock _lock = new();
    private readonly SortedDictionary<int, FaultRecord> _records = [];
    private long _lastAppliedNanos;
    private long _phaseFromNanos;
    private long _untilNanos;
    private bool _isOver;

    // From when on nothing is in force, as far as no success was seen since; and the successes before.
    private long? _silentFromNanos;
    private long _successesBefore;

    /// <summary>Since when the nodes that came back have what they missed; null while one has not.</summary>
    public Func<long?> AllCaughtUpNanos { get; init; } = () => 0;

    /// <summary>The phase now; null outside the measured time.</summary>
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

    /// <summary>The rows of <c>faults.csv</c>, planned faults that never began included.</summary>
    public IReadOnlyList<FaultRow> Rows(long originNanos)
    {
        lock (_lock)
        {
            return [.. plan.Faults.Select(f => Row(f, _records.GetValueOrDefault(f.Id), originNanos))];
        }
    }

    /// <summary>The measured time begins; it ends at a time that is known.</summary>
    public void Begin(long fromNanos, long untilNanos)
    {
        lock (_lock)
        {
            if (!_isOver)
            {
                _untilNanos = untilNanos;
                Enter(PhaseNames.Steady, fromNanos);
            }
        }
    }

    /// <summary>
    /// An upgrade begins or has ended. It is one phase, whatever becomes of single nodes meanwhile.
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

    /// <summary>The measured time is over, and drain begins; later events change no phase.</summary>
    public void End(long nanos)
    {
        lock (_lock)
        {
            BeginRecovered(nanos);
            Phase = null;
            _isOver = true;
            setPhase(PhaseNames.Drain, Math.Max(nanos, _phaseFromNanos));
        }
    }

    /// <summary>Called a few times per second: ends the transient after the last fault of a series.</summary>
    public void Tick(long nowNanos)
    {
        lock (_lock)
        {
            if (Phase == PhaseNames.Fault && nowNanos >= _lastAppliedNanos + TransientNanos)
            {
                Enter(PhaseNames.Degraded, _lastAppliedNanos + TransientNanos);
            }

            BeginRecovery(nowNanos);
            BeginRecovered(nowNanos);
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
                var at = record.HealedNanos ?? record.AppliedNanos ?? record.RequestedNanos;
                view.FaultEvent((at - record.RequestedNanos + record.Fault.AtNanos) / 1e9, text);
            }

            FollowPhase(record);

            // The file is written again with the summary, and a disk that is full is said there.
            var rows = Rows(record.RequestedNanos - record.Fault.AtNanos);
            new DiskGuard().Try(() => CsvRows.Write(directory.FaultsPath, rows));

            // Under the lock, or a tick could find the node back before anybody watches it catch up.
            if (record.State == FaultState.Healed)
            {
                healed(record);
            }
        }
    }

    private void FollowPhase(FaultRecord record)
    {
        if (Phase is null or PhaseNames.Upgrade)
        {
            return;
        }

        if (record.State == FaultState.Applied && record.AppliedNanos is { } applied)
        {
            _lastAppliedNanos = applied;
            var wereAllHealed = _silentFromNanos is not null;
            _silentFromNanos = null;
            if (wereAllHealed || Phase is not (PhaseNames.Fault or PhaseNames.Recovery))
            {
                Enter(PhaseNames.Fault, applied);
            }
        }

        if (record.HealedNanos is { } healedNanos)
        {
            BeginRecovery(healedNanos);
            if (Phase == PhaseNames.Recovery && !InForce.Any())
            {
                _silentFromNanos = healedNanos;
                _successesBefore = successes();
            }
        }
    }

    /// <summary>Nodes that are back, but answer nobody or still catch up, have not recovered.</summary>
    private void BeginRecovered(long nowNanos)
    {
        if (Phase != PhaseNames.Recovery || _silentFromNanos is not { } silentFrom || InForce.Any())
        {
            return;
        }

        if (successes() <= _successesBefore)
        {
            _silentFromNanos = nowNanos;
        }
        else if (AllCaughtUpNanos() is { } caughtUp)
        {
            Enter(PhaseNames.Recovered, Math.Max(silentFrom, caughtUp));
        }
    }

    private IEnumerable<FaultRecord> InForce =>
        _records.Values.Where(r => r.State is FaultState.Applied or FaultState.NotHealed);

    /// <summary>
    /// Recovery begins when the plan wants the first undo, which may be a little before anybody looks.
    /// </summary>
    private void BeginRecovery(long nowNanos)
    {
        var wanted = _records.Values.Where(
            r => r.State is FaultState.Applied or FaultState.NotHealed or FaultState.Healed)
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

    private static string? Describe(FaultRecord r)
    {
        var node = r.Node is { } n
            ? string.Create(CultureInfo.InvariantCulture, $"n{n}") : r.Fault.Target.ToString();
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

        // A restart of an upgrade is wanted when the one before it is done, which no plan knows.
        var at = (r?.Fault ?? fault).AtNanos;
        return new FaultRow(fault.Id, fault.Kind.Name, node, originNanos + at,
            r?.AppliedNanos, r?.ObservedNanos, r?.HealRequestedNanos, r?.HealedNanos,
            r?.Evidence ?? "not reached", r?.HealEvidence ?? "");
    }
}
