using System.Diagnostics.CodeAnalysis;
using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>
/// Executes a fault plan on a cluster. Each fault is injected at its scheduled time, at its trigger event or when a
/// driver asks for it, and is healed likewise. The evidence of its effect is recorded. Use one instance per run. If a
/// fault cannot be injected, the failure is recorded, and the plan continues.
/// </summary>
/// <param name="log">Receives every change of a fault's state.</param>
/// <param name="originNanos">The start of the measurement on the run's clock. The plan's times are relative to
/// it.</param>
/// <param name="time">The time source for delays, or null to use the system clock.</param>
/// <param name="guard">Delays faults that the cluster would not survive. Null if an outage is allowed.</param>
public sealed partial class FaultExecutor(
    FaultPlan plan, INodeControl control, Func<long> nowNanos, IFaultLog log, long originNanos = 0,
    TimeProvider? time = null, ToleranceGuard? guard = null)
{
    private const long CatchUpTimeoutNanos = 30_000_000_000;
    private const long LeaderTimeoutNanos = 5_000_000_000;

    /// <summary>
    /// The start delay, as a fraction of a fault's duration, up to which the fault's planned end time is left
    /// unchanged.
    /// </summary>
    private const double NegligibleDelay = 0.05;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LeaderPoll = TimeSpan.FromMilliseconds(15);
    private static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a node stays paused at the trigger event while a fault is injected. The pause is short because most
    /// faults have a visible effect only after the node resumes.
    /// </summary>
    private static readonly TimeSpan ShortHold = TimeSpan.FromMilliseconds(50);

    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly EventHub _events = control.Events ?? new EventHub();
    private readonly NodeClaims _claims = new(plan.Seed);
    private readonly Lock _lock = new();
    private readonly SortedDictionary<int, FaultRecord> _records = [];

    /// <summary>
    /// The end time of the phase, on the run's clock. Both active faults and waits for trigger events end by this time.
    /// </summary>
    public long EndNanos { get => field + HeldNanos; init; } = long.MaxValue;

    /// <summary>Finds the leader in place of the cluster, which has no memory of earlier claims.</summary>
    [AllowNull]
    public Func<CancellationToken, Task<int?>> LeaderAsync { get => field ?? control.LeaderAsync; init; }

    /// <summary>Returns true if a node last claimed to lead. A sharded store has a leader for each shard.</summary>
    public Func<int, bool>? ClaimsToLead { get; init; }

    /// <summary>The current record of each fault, ordered by id. Faults that are not due yet are omitted.</summary>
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

    /// <summary>Heals all active faults concurrently. Call it after <see cref="RunAsync"/> has completed.</summary>
    public async Task HealAllAsync(CancellationToken cancel)
    {
        var open = Records.Where(r => r.State is FaultState.Applied or FaultState.NotHealed).ToList();
        var now = nowNanos();
        await Task.WhenAll(open.Select(r => HealAsync(
            r with { HealRequestedNanos = r.HealRequestedNanos ?? now }, cancel)));
    }

    /// <summary>Stores and logs a fault's new state. A driver calls this for a fault that it causes itself.</summary>
    public void Update(FaultRecord record)
    {
        lock (_lock)
        {
            _records[record.Fault.Id] = record;
            guard?.Updated(record);
            log.Updated(record);
        }
    }

    private FaultRecord Request(PlannedFault fault) => new()
    {
        Fault = fault,
        State = FaultState.Requested,
        RequestedNanos = originNanos + fault.AtNanos,
        HealRequestedNanos = fault.HealAtNanos is { } heal ? Math.Min(originNanos + heal, EndNanos) : null,
    };

    private async Task<FaultRecord> ApplyAtEventAsync(
        PlannedFault fault, FaultTrigger trigger, CancellationToken cancel)
    {
        using var wait = new EventWait(trigger, _events, seen => Claim(fault, seen));
        var plannedNanos = originNanos + fault.AtNanos;
        var limit = Math.Min(EndNanos - trigger.AfterNanos, plannedNanos + trigger.WithinNanos ?? long.MaxValue);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var leaders = trigger.Kind == EventKind.NewLeader ? WatchLeadersAsync(wait, over.Token) : Task.CompletedTask;
        await Task.WhenAny(wait.Ended, WaitUntilAsync(limit, over.Token));
        wait.GiveUp();
        var seenNanos = nowNanos();
        await over.CancelAsync();
        await leaders.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (await wait.Ended is not { } came)
        {
            var missed = Request(fault) with
            {
                State = FaultState.NotApplied, HealRequestedNanos = null, Evidence = wait.WhyNone,
            };
            Update(missed);
            return missed;
        }

        if (trigger.AfterNanos > 0)
        {
            wait.Release();
            await WaitUntilAsync(seenNanos + trigger.AfterNanos, cancel);
        }

        var moved = fault.Later(seenNanos + trigger.AfterNanos - plannedNanos);
        return await ApplyAsync(Request(moved), came, wait, cancel);
    }

    /// <summary>
    /// Reserves the node that raised the event, if the fault targets that node. Returns false if the fault cannot start
    /// immediately, since the node cannot stay paused until it can.
    /// </summary>
    private bool Claim(PlannedFault fault, ClusterEvent seen)
    {
        if (fault.Target.Kind != TargetKind.Same)
        {
            return true;
        }

        if (seen.Node == FaultTarget.NoNode || _claims.Take([seen.Node], fault) is null)
        {
            return false;
        }

        if (guard?.TryAdmit(fault, seen.Node) == false)
        {
            _claims.Free(fault);
            return false;
        }

        return true;
    }

    /// <summary>Polls the cluster and raises a <c>NewLeader</c> event whenever a new leader appears.</summary>
    private async Task WatchLeadersAsync(EventWait wait, CancellationToken cancel)
    {
        var former = await LeaderAsync(cancel);
        while (true)
        {
            await Task.Delay(LeaderPoll, _time, cancel);
            if (await LeaderAsync(cancel) is { } leader && leader != former)
            {
                former = leader;
                _ = wait.Offer(new ClusterEvent(EventKind.NewLeader, leader));
            }
        }
    }

    /// <param name="seen">The event that triggered the fault, or null if the fault is scheduled by time.</param>
    /// <param name="wait">Keeps the node paused at the trigger event.</param>
    private async Task<FaultRecord> ApplyAsync(
        FaultRecord record, ClusterEvent? seen, EventWait? wait, CancellationToken cancel)
    {
        Update(record);
        var occasion = seen is null ? "" : $"{seen.Describe(record.Fault.Trigger!.AfterNanos)}: ";
        try
        {
            var target = record.Fault.Target;

            // A step of a sequence has its node already, and no other fault is active.
            var isAdmitted = target.Kind == TargetKind.Same || plan.IsSequence;
            var begun = nowNanos();
            record = plan.IsSequence ? record : await PlaceAsync(record, seen, cancel);
            var placed = nowNanos();
            if (!isAdmitted)
            {
                await AdmitAsync(record.Fault, record.Away(control.Count), cancel);
            }

            record = record with { WhyLate = WhyLate(target, record.RequestedNanos, begun, placed, nowNanos()) };
            if (record.Fault.Phase == FaultPhase.Measured && nowNanos() >= EndNanos)
            {
                throw new NodeControlException($"the load ended before it could be injected, because {record.WhyLate}");
            }

            var due = record;
            record = BeginInjection(due);
            var fault = record.Fault with { RemainingNanos = record.HealRequestedNanos - record.AppliedNanos };
            using var release = wait is null || record.Fault.Kind.StopsAtOnce ? null
                : _time.CreateTimer(_ => wait.Release(), null, ShortHold, Timeout.InfiniteTimeSpan);

            // Injection is never cancelled, because that could leave a fault in effect without a record. The cluster
            // applies its own timeout to each injection.
            var evidence = await control.InjectAsync(fault, record.Node ?? FaultTarget.NoNode, CancellationToken.None);
            var observed = nowNanos();
            if (evidence.Age is { } age)
            {
                var effect = observed - (long)age.TotalNanoseconds;
                var setup = FormattableString.Invariant($"its setup took {(effect - record.AppliedNanos) / 1e9:F2} s");
                var isMainDelay = effect - record.AppliedNanos > record.AppliedNanos - due.RequestedNanos;
                record = StartingAt(effect, due) with { WhyLate = isMainDelay ? setup : due.WhyLate };
            }

            record = record with
            {
                State = FaultState.Applied,
                // Exhausting memory or disk space takes time, so such a fault starts only when its effect is observed.
                AppliedNanos = record.Fault.Kind.RunsOut ? observed : record.AppliedNanos,
                ObservedNanos = observed,
                Evidence = occasion + evidence,
            };
        }
        catch (Exception e) when (e is not OperationCanceledException || !cancel.IsCancellationRequested)
        {
            _claims.Free(record.Fault);
            record = record with
            {
                State = FaultState.NotApplied, AppliedNanos = null, Evidence = occasion + e.Message,
                FailedNanos = nowNanos(),
            };
        }

        // If the healing waits for the cluster, its time is not known yet.
        var isHealTimeOpen = Waiter?.SuccessorLimitOf(record.Fault) > 0;
        Update(isHealTimeOpen ? record with { HealRequestedNanos = null } : record);
        RaiseIf(record.State == FaultState.Applied, EventKind.FaultStart, record);
        return record;
    }

    /// <summary>Names the longest of the steps before an injection, given the times at which they ended.</summary>
    private static string WhyLate(FaultTarget target, long due, long begun, long placed, long admitted)
    {
        var search = target.Kind == TargetKind.Node ? $"{target} was under another fault" : $"no {target.Word} was found";
        (long Nanos, string What)[] steps =
        [
            (begun - due, "the harness was held up by its machine or disk"),
            (placed - begun, search),
            (admitted - placed, "other nodes were still recovering"),
        ];
        var (nanos, what) = steps.MaxBy(step => step.Nanos);
        return FormattableString.Invariant($"{what} for {nanos / 1e9:F2} s");
    }

    /// <summary>Dates the fault under the lock, so that the log learns of it before any later fault.</summary>
    private FaultRecord BeginInjection(FaultRecord record)
    {
        lock (_lock)
        {
            var starting = StartingAt(nowNanos(), record);
            if (!record.Fault.Kind.RunsOut)
            {
                log.Injecting(record.Fault.Id, starting.AppliedNanos!.Value);
            }

            return starting;
        }
    }

    /// <summary>
    /// Records the start of a fault. A delayed fault keeps its duration, unless the phase ends first.
    /// </summary>
    private FaultRecord StartingAt(long now, FaultRecord record)
    {
        var delay = now - record.RequestedNanos;
        record = record with { AppliedNanos = now, PlannedHealNanos = record.HealRequestedNanos };
        if (record.HealRequestedNanos is { } heal && delay > NegligibleDelay * (heal - record.RequestedNanos))
        {
            // End the fault before its next repetition is due. Otherwise each repetition would delay the next one
            // further.
            var repetition = plan.Faults
                .Where(next => next.Kind == record.Fault.Kind && next.Target == record.Fault.Target)
                .Select(next => originNanos + next.AtNanos + HeldNanos)
                .Where(at => at >= heal).DefaultIfEmpty(EndNanos).Min();
            return record with { HealRequestedNanos = Math.Min(heal + delay, Math.Min(repetition, EndNanos)) };
        }

        return record;
    }

    /// <summary>Resolves the fault's target to specific nodes.</summary>
    private async Task<FaultRecord> PlaceAsync(FaultRecord record, ClusterEvent? seen, CancellationToken cancel)
    {
        var fault = record.Fault;

        // A fault on the links between several nodes reserves none of them, so it can overlap any other fault.
        if (fault.Target.IsGroup)
        {
            return record;
        }

        var node = fault.Target.Kind == TargetKind.Same ? seen!.Node : await ResolveAsync(fault, cancel);
        return fault.Target.IsAgainstOthers
            ? record with { Fault = fault with { Target = FaultTarget.Apart(node, control.Count) } }
            : record with { Node = node };
    }

    private async Task<FaultRecord> HealAsync(FaultRecord record, CancellationToken cancel)
    {
        var node = record.Node ?? FaultTarget.NoNode;
        var begunNanos = nowNanos();
        _claims.BeginHealing(record.Fault);
        try
        {
            var evidence = await control.HealAsync(record.Fault, node, cancel);
            record = record with
            {
                State = FaultState.Healed,
                HealedNanos = Math.Max(begunNanos, nowNanos() - (long)evidence.Lag.TotalNanoseconds),
                HealEvidence = evidence.ToString(),
                IsRefuted = evidence.Refutation is not null,
                Evidence = evidence.Refutation ?? record.Evidence,
            };
            _claims.Free(record.Fault);
        }
        catch (Exception e) when (e is not OperationCanceledException || !cancel.IsCancellationRequested)
        {
            record = record with { State = FaultState.NotHealed, HealEvidence = e.Message, FailedNanos = nowNanos() };
        }

        Update(record);
        RaiseIf(record.State == FaultState.Healed, EventKind.FaultEnd, record);
        return record;
    }

    /// <summary>
    /// Raises the start or end event of a fault. If a fault between groups isolates a single node, the event names that
    /// node.
    /// </summary>
    private void RaiseIf(bool hasHappened, EventKind kind, FaultRecord record)
    {
        if (hasHappened)
        {
            var node = record.Away(control.Count) is [var single] ? single : FaultTarget.NoNode;
            _ = _events.Raise(new ClusterEvent(kind, node, record.Fault.Kind.Name));
        }
    }

    /// <summary>
    /// Resolves a fault's target to a node and reserves it. Retries for a while, because an election may be in
    /// progress, or a repeated fault may be due before its node has recovered.
    /// </summary>
    private async Task<int> ResolveAsync(PlannedFault fault, CancellationToken cancel)
    {
        var limit = Math.Min(nowNanos() + LeaderTimeoutNanos, fault.IfPossible ? EndNanos : long.MaxValue);
        while (true)
        {
            var candidates = await CandidatesAsync(fault.Target, cancel);
            if (_claims.Take(candidates, fault) is { } node)
            {
                return node;
            }

            if (nowNanos() >= limit)
            {
                throw new NodeControlException(candidates.Length > 0
                    ? $"{fault.Target.Word} is already affected by another fault"
                    : $"no {fault.Target.Word} was found within 5 s" + (control.WhyNoLeader is { } why ? ": " + why : ""));
            }

            await Task.Delay(Poll, _time, cancel);
        }
    }

    private async Task<int[]> CandidatesAsync(FaultTarget target, CancellationToken cancel)
    {
        if (target.Kind == TargetKind.Node)
        {
            return [target.Index];
        }

        if (await LeaderAsync(cancel) is not { } leader)
        {
            return [];
        }

        return target.Kind == TargetKind.Leader ? [leader]
            : [.. Enumerable.Range(0, control.Count).Where(n => n != leader && ClaimsToLead?.Invoke(n) != true)];
    }

    /// <summary>Waits until enough restarted nodes have caught up for the cluster to survive this fault.</summary>
    private async Task AdmitAsync(PlannedFault fault, IReadOnlyList<int> nodes, CancellationToken cancel)
    {
        var limit = nowNanos() + CatchUpTimeoutNanos;
        while (guard is not null && !guard.TryAdmit(fault, [.. nodes]))
        {
            // A node that could not be healed is not restarted during this phase, so waiting is pointless.
            var gone = Records.FirstOrDefault(record => record is { State: FaultState.NotHealed, Node: not null });
            var risk = $"so the cluster cannot tolerate also losing n{string.Join(" and n", nodes)}";
            if (gone is not null)
            {
                throw new NodeControlException($"n{gone.Node} did not recover, {risk}; {gone.HealEvidence}");
            }

            if (nowNanos() >= limit)
            {
                throw new NodeControlException($"previously restarted nodes have not caught up within 30 s, {risk}");
            }

            await Task.Delay(Poll, _time, cancel);
        }
    }

    private Task WaitUntilAsync(long atNanos, CancellationToken cancel) => WaitUntilAsync(() => atNanos, cancel);

    private async Task WaitUntilAsync(Func<long> atNanos, CancellationToken cancel)
    {
        // Wait in steps, because one long delay would drift from the run's clock.
        for (var left = atNanos() - nowNanos(); left > 0; left = atNanos() - nowNanos())
        {
            var delay = TimeSpan.FromTicks(Math.Max(TimeSpan.TicksPerMillisecond, ((left - 1) / 100) + 1));
            await Task.Delay(delay < LongestDelay ? delay : LongestDelay, _time, cancel);
        }
    }
}
