using Testbed.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs.Measurements;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Runs.Failovers;

/// <summary>
/// Implements <c>--failovers</c>: replaces the primary, waits until the cluster is complete and has served writes for
/// a while, and repeats. It stops at the first step that fails, since another kill could then take the store down.
/// </summary>
internal sealed class FailoverSeries(
    StoreFacts store, FaultSettings faults, FaultPlan schedule, long plannedNanos, TriggerCommand trigger,
    ICluster cluster, PhaseTracker tracker, RunRecording recording, IRunView view, RoleWatch roles)
{
    private const long SecondNanos = 1_000_000_000;

    /// <summary>Writes count as served if no more than one fails for this many that succeed.</summary>
    private const int SuccessesPerFailure = 20;

    /// <summary>Built-in nodes answer a probe at little cost. An external store's probe may need a login.</summary>
    private readonly long _pollNanos = store.System.Admin.AnswersAtOnce ? 20_000_000 : 200_000_000;

    private readonly FailoverWitness _witness = new(store, cluster, roles, isTriggered: faults.Trigger is not null);
    private readonly List<Failover> _attempts = [];
    private Task<TriggerResult>? _command;
    private long _originNanos;
    private long _untilNanos;
    private long? _roundBeganNanos;
    private int _rounds;
    private bool _hasUncountedTakeover;
    private string? _failure;

    /// <summary>Omits an attempt that was interrupted while it still waited for a successor.</summary>
    public IReadOnlyList<Failover> Attempts =>
        _attempts.FindAll(each => each.Outcome != FailoverOutcome.NobodyTookOver || _failure is not null);

    /// <summary>An estimate of the length of the measurement, for the progress display.</summary>
    public long ExpectedNanos => _roundBeganNanos is not { } began ? plannedNanos
        : Math.Max(began + FailoverPlan.TypicalNanos, Now + SecondNanos) - _originNanos
            + ((faults.Failovers - _rounds) * FailoverPlan.TypicalNanos);

    /// <summary>The cause for the verdict if a step failed or the run ended first, and otherwise null.</summary>
    public Cause? Shortfall
    {
        get
        {
            var done = new FailoverMetrics(0, _attempts).Completed.Count;
            var planned = faults.Failovers;
            if (done == planned)
            {
                string?[] reasons = [WhyNoFailover(_attempts[0]), _witness.Doubt, _failure];
                var gaps = string.Join("; ", reasons.OfType<string>());
                return gaps.Length == 0 ? null : new Cause(CauseKind.PartlyJudged, gaps);
            }

            var count = done == 0 ? "no failover" : FormattableString.Invariant($"only {done} of {planned} failovers");
            count += _hasUncountedTakeover ? " counted" : " took place";
            return new Cause(CauseKind.NoFailover, $"{count}: {_failure ?? "the run ended too soon"}");
        }
    }

    private long Now => recording.Clock.NowNanos;

    private long NextDeadline => Math.Min(Now + faults.FailoverWaitNanos, _untilNanos);

    /// <summary>Names the limit of the wait that has just expired.</summary>
    private string Within => Now >= _untilNanos ? "before the run reached its limit (--duration)"
        : $"within {DurationText.Format(faults.FailoverWaitNanos)} (--failover-wait)";

    /// <summary>Cancellation may leave a node down, so always call <see cref="HealAsync"/> afterwards.</summary>
    public async Task RunAsync(long originNanos, long untilNanos, CancellationToken cancel)
    {
        _originNanos = originNanos;
        _untilNanos = untilNanos;
        if (!await AwaitServiceAsync(FailoverPlan.PauseNanos, NextDeadline, cancel))
        {
            _failure = $"writes did not succeed steadily {Within}";
        }

        foreach (var fault in schedule.Faults.TakeWhile(_ => _failure is null))
        {
            _failure = await RoundAsync(fault, cancel);
        }
    }

    /// <summary>Waits for a trigger that still runs, and restarts a node that is still down.</summary>
    public async Task HealAsync(CancellationToken cancel)
    {
        if (_command is { IsCompleted: false })
        {
            Tell("waiting for the trigger to finish");
            if (await _command is { Failure: { } failure } result)
            {
                Tell($"the trigger {failure}; {result.Output}");
            }
        }

        var open = tracker.Records.Where(record => record.State is FaultState.Applied or FaultState.NotHealed);
        foreach (var record in open.Where(record => record.Fault.Kind.EndsNode))
        {
            await RestartAsync(record, cancel);
        }
    }

    /// <summary>Returns why a completed round does not show a failover of a primary, or null.</summary>
    private string? WhyNoFailover(Failover round) => round.Outcome switch
    {
        FailoverOutcome.Restarted => $"nobody took over, since {_witness.Shown(round.Primary)} is the only node",
        FailoverOutcome.NoPrimary when store.System.Facts.HasLeader =>
            $"the run cannot see the leader of {store.System.Facts.Title}, so a kill may have hit a follower",
        _ => null,
    };

    /// <summary>Returns the reason why the series must stop, or null.</summary>
    private async Task<string?> RoundAsync(PlannedFault fault, CancellationToken cancel)
    {
        _roundBeganNanos = Now;
        _rounds++;
        if (await AwaitNoObjectionAsync(_witness.RememberAsync, NextDeadline, cancel) is { } obstacle)
        {
            return obstacle;
        }

        var now = Now;
        if (now >= _untilNanos)
        {
            return "the run reached its limit (--duration)";
        }

        var record = new FaultRecord
        {
            Fault = fault with { AtNanos = now - _originNanos, HealAtNanos = null },
            State = FaultState.Applied, RequestedNanos = now, AppliedNanos = now,
        };
        return faults.Trigger is null ? await KillAsync(record, cancel) : await TriggerAsync(record, cancel);
    }

    private async Task<string?> KillAsync(FaultRecord record, CancellationToken cancel)
    {
        // Shards take turns, as do the nodes of a store without a primary.
        var candidates = _witness.KnowsPrimary ? _witness.Leaders : [.. Enumerable.Range(0, cluster.Count)];
        var node = candidates[_attempts.Count % candidates.Count];
        var name = _witness.Shown(LinkPlan.NodeName(node));
        record = record with { Node = node };
        try
        {
            // Injection is never cancelled, because that could leave a node down without a record.
            var evidence = await cluster.InjectAsync(record.Fault, node, CancellationToken.None);
            record = record with { ObservedNanos = Now, Evidence = evidence.ToString() };
            tracker.Updated(record);
        }
        catch (NodeControlException e)
        {
            tracker.Updated(record with { State = FaultState.NotApplied, AppliedNanos = null, Evidence = e.Message });
            return $"{name} could not be killed: {e.Message}";
        }

        Begin(record, LinkPlan.NodeName(node));
        var failure = await AwaitReplacementAsync(name, cancel);
        var deadline = NextDeadline;
        record = await RestartAsync(record, cancel);

        // A user's container may need longer than its start timeout, for example to rewind its log.
        while (record.State == FaultState.NotHealed && store.Containers is not null && Now < deadline)
        {
            await DelayAsync(SecondNanos, cancel);
            record = await RestartAsync(record, cancel);
        }

        if (record.State == FaultState.NotHealed)
        {
            return failure ?? $"the old primary {name} did not come back: {record.HealEvidence}";
        }

        if (record.IsRefuted)
        {
            _attempts.RemoveAt(_attempts.Count - 1);
            return $"the kill of {name} had no effect: {record.Evidence}";
        }

        if (failure is not null)
        {
            // This shows the end of the outage.
            await AwaitServiceAsync(SecondNanos, deadline, cancel);
        }

        return failure ?? await AwaitRejoiningAsync(deadline, cancel);
    }

    /// <summary>Waits until the cluster does without the killed node. Returns why it does not, or null.</summary>
    private async Task<string?> AwaitReplacementAsync(string name, CancellationToken cancel)
    {
        var deadline = NextDeadline;
        if (_witness.KnowsPrimary)
        {
            // The old primary stays down until clients have moved, or its return could end their outage.
            await AwaitSuccessorAsync(deadline, () => false, cancel);
            if (_attempts[^1].Successor is { } successor && !await AwaitServiceAsync(SecondNanos, deadline, cancel))
            {
                return $"writes did not reach the successor {_witness.Shown(successor)} {Within}, "
                    + $"so the outage includes the restart of {name}";
            }
        }
        else if (cluster.Count == 1)
        {
            _attempts[^1] = _attempts[^1] with { Outcome = FailoverOutcome.Restarted };
        }
        else if (await AwaitServiceAsync(FailoverPlan.PauseNanos, deadline, cancel))
        {
            _attempts[^1] = _attempts[^1] with { Outcome = FailoverOutcome.NoPrimary };
        }

        return _attempts[^1].Outcome == FailoverOutcome.NobodyTookOver ? $"nobody took over from {name} {Within}" : null;
    }

    private async Task<FaultRecord> RestartAsync(FaultRecord record, CancellationToken cancel)
    {
        record = record with { HealRequestedNanos = record.HealRequestedNanos ?? Now };
        tracker.Updated(record);
        try
        {
            var evidence = await cluster.HealAsync(record.Fault, record.Node!.Value, cancel);
            record = record with
            {
                State = FaultState.Healed, HealedNanos = Now, HealEvidence = evidence.ToString(),
                IsRefuted = evidence.Refutation is not null, Evidence = evidence.Refutation ?? record.Evidence,
            };
        }
        catch (NodeControlException e)
        {
            record = record with { State = FaultState.NotHealed, HealEvidence = e.Message };
        }

        tracker.Updated(record);
        return record;
    }

    private async Task<string?> TriggerAsync(FaultRecord record, CancellationToken cancel)
    {
        var primary = _witness.Shown(_witness.PrimaryNames);
        record = record with
        {
            Node = _witness.Leaders is [var leader] ? leader : null, Evidence = "the command was started",
        };
        tracker.Updated(record);
        Begin(record, _witness.PrimaryNames);

        // Probe while the command runs, because it may return only when the cluster is complete again.
        var deadline = NextDeadline;
        var running = trigger.RunAsync(cancel);
        _command = running;
        await AwaitSuccessorAsync(
            deadline, () => running is { IsCompletedSuccessfully: true, Result.Failure: not null }, cancel);
        var result = await running.WaitAsync(cancel);
        var attempt = _attempts[^1];
        record = record with { State = FaultState.Healed, HealRequestedNanos = attempt.TakeoverNs ?? Now };
        if (result.Failure is not null || attempt.Successor is null)
        {
            var how = result.Failure ?? $"succeeded, but nobody took over from {primary} {Within}";
            _hasUncountedTakeover = attempt.Successor is not null;
            var although = _hasUncountedTakeover ? $", although {_witness.Shown(attempt.Successor!)} took over" : "";
            var failure = $"the trigger {how}{although}; {result.Output}";
            if (result.Failure is not null)
            {
                _attempts.Remove(attempt);
            }

            tracker.Updated(record with { HealedNanos = Now, IsRefuted = true, Evidence = failure });
            return failure;
        }

        await AwaitServiceAsync(SecondNanos, deadline, cancel);
        tracker.Updated(record with
        {
            ObservedNanos = attempt.TakeoverNs, HealedNanos = Now,
            Evidence = $"{_witness.Shown(attempt.Successor)} took over from {primary}", HealEvidence = result.Output,
        });
        return await AwaitRejoiningAsync(NextDeadline, cancel);
    }

    private void Begin(FaultRecord record, string primary) => _attempts.Add(
        new Failover(record.Fault.Id, primary, record.AppliedNanos!.Value, FailoverOutcome.NobodyTookOver));

    private async Task AwaitSuccessorAsync(long deadline, Func<bool> isHopeless, CancellationToken cancel)
    {
        while (Now < deadline && !isHopeless())
        {
            if (await _witness.SuccessorAsync(cancel) is { } successor)
            {
                _attempts[^1] = _attempts[^1] with
                {
                    Outcome = FailoverOutcome.TookOver, Successor = successor, TakeoverNs = Now,
                };
                Tell($"{_witness.Shown(successor)} took over from {_witness.Shown(_attempts[^1].Primary)}");
                return;
            }

            await DelayAsync(_pollNanos, cancel);
        }
    }

    /// <summary>Waits until the cluster is complete, and still is after a pause. Returns why not, or null.</summary>
    private async Task<string?> AwaitRejoiningAsync(long deadline, CancellationToken cancel)
    {
        var objection = await AwaitNoObjectionAsync(_witness.WhyIncompleteAsync, deadline, cancel);
        var rejoined = Now;
        while (objection is null)
        {
            if (!await AwaitServiceAsync(FailoverPlan.PauseNanos, deadline, cancel))
            {
                return $"writes did not succeed steadily again {Within}";
            }

            // A trigger may take the old primary down only after it has handed over.
            if (await _witness.WhyIncompleteAsync(cancel) is null)
            {
                _attempts[^1] = _attempts[^1] with { RejoinedNs = _witness.SeesRejoining ? rejoined : null };
                Tell(FormattableString.Invariant($"round {_rounds} of {faults.Failovers} is complete"));
                return null;
            }

            objection = await AwaitNoObjectionAsync(_witness.WhyIncompleteAsync, deadline, cancel);
            rejoined = Now;
        }

        return $"the old primary {_witness.Shown(_attempts[^1].Primary)} did not rejoin {Within}: {objection}";
    }

    /// <summary>Polls until a check returns null. Returns its last objection if the deadline passes first.</summary>
    private async Task<string?> AwaitNoObjectionAsync(
        Func<CancellationToken, Task<string?>> check, long deadline, CancellationToken cancel)
    {
        var objection = await check(cancel);
        while (objection is not null && Now < deadline)
        {
            await DelayAsync(_pollNanos, cancel);
            objection = await check(cancel);
        }

        return objection;
    }

    /// <summary>Returns true once writes have been served for a period that began before the deadline.</summary>
    private async Task<bool> AwaitServiceAsync(long periodNanos, long deadline, CancellationToken cancel)
    {
        var since = Now;
        var atStart = recording.Recorder.CountWrites();
        for (var before = atStart; since < deadline && Now < _untilNanos;)
        {
            await DelayAsync(SecondNanos, cancel);
            var writes = recording.Recorder.CountWrites();
            var areFailing = (writes.Failed - before.Failed) * SuccessesPerFailure > writes.Ok - before.Ok;
            if (areFailing || writes.Ok == atStart.Ok)
            {
                since = Now;
                atStart = writes;
            }
            else if (Now - since >= periodNanos)
            {
                return true;
            }

            before = writes;
        }

        return false;
    }

    private void Tell(string text) => view.FaultEvent((Now - _originNanos) / 1e9, text);

    private Task DelayAsync(long nanos, CancellationToken cancel) =>
        recording.Clock.DelayUntilAsync(Now + nanos, cancel);
}
