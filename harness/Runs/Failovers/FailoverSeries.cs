using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs.Measurements;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Runs.Failovers;

/// <summary>
/// Runs the rounds of <c>--failovers</c>; <see cref="RunRoundAsync"/> has the order of their steps. A step returns
/// null, or a clause that says why the series must stop: another fault could then take the store down.
/// </summary>
/// <param name="plannedNanos">The planned length of the measurement.</param>
internal sealed class FailoverSeries(
    StoreFacts store, FaultSettings faults, long plannedNanos, FailoverWitness witness, TriggerCommand trigger,
    AppWatch? app, RunRecording recording, IRunView view)
{
    private const long SecondNanos = 1_000_000_000;
    private const long PauseNanos = FailoverPlan.PauseNanos;

    /// <summary>Probes that take this long may have met an outage, or disturbed the load with their logins.</summary>
    private const long SlowProbesNanos = 250_000_000;

    /// <summary>The rounds that count, by the ids of their faults.</summary>
    private readonly SortedDictionary<int, Failover> _attempts = [];

    /// <summary>Built-in nodes answer a probe at little cost. An external store's probe may need a login.</summary>
    private readonly TimeSpan _poll = TimeSpan.FromMilliseconds(store.System.BuiltIn is null ? 200 : 20);

    private FaultExecutor _executor = null!;
    private long? _roundBeganNanos;
    private int _round;
    private string? _failure;
    private string? _remedy;

    /// <summary>The id of the last fault, if the series stopped only because that fault could not be healed.</summary>
    private int? _unhealed;

    /// <summary>The last round, if its fault had no effect or its trigger failed.</summary>
    private Failover? _uncounted;

    /// <summary>True if a trigger left the old primary out of the cluster, as a planned switchover may.</summary>
    private bool _isRetired;

    /// <summary>True if this round's wait for the application has already expired.</summary>
    private bool _isAppOverdue;

    /// <summary>An estimate of the length of the measurement, for the progress display.</summary>
    public long ExpectedNanos => _roundBeganNanos is not { } began ? plannedNanos
        : Math.Max(began + FailoverPlan.TypicalNanos, Now + SecondNanos) - _executor.OriginNanos
            + ((faults.Failovers - _round) * FailoverPlan.TypicalNanos);

    /// <summary>Omits an attempt that was interrupted while it still waited for a successor.</summary>
    public IReadOnlyList<Failover> Attempts =>
        [.. _attempts.Values.Where(each => each.IsCompleted || _failure is not null)];

    /// <summary>True if the series stopped for the application, which has causes of its own.</summary>
    private bool IsAppGivenUp => app is { IsGivenUp: true };

    private long Now => recording.Clock.NowNanos;

    private Failover Round
    {
        get => _attempts[_round];
        set => _attempts[_round] = value;
    }

    private string OldPrimary => witness.Shown(Round.Primary);

    private string Takeover => $"{witness.Shown(Round.Successor!)} took over from {OldPrimary}";

    /// <summary>Names the limit of a wait that has just expired.</summary>
    private string Within => Now >= _executor.EndNanos ? "before the run reached its limit (--duration)"
        : $"within {DurationText.Format(faults.FailoverWaitNanos)} (--failover-wait)";

    /// <summary>Cancellation leaves an active fault to the executor.</summary>
    public async Task RunAsync(FaultExecutor executor, CancellationToken cancel)
    {
        _executor = executor;
        foreach (var fault in executor.Planned.TakeWhile(_ => _failure is null && !IsAppGivenUp))
        {
            _failure = await RunRoundAsync(fault, cancel);
        }
    }

    /// <summary>
    /// Returns the causes for the verdict if a step failed or the run ended first. Call this last, since a node may
    /// still take over after the series has stopped.
    /// </summary>
    public IEnumerable<Cause> Shortfall()
    {
        var completed = new FailoverMetrics(0, Attempts).Completed;
        if (completed.Count == faults.Failovers || IsAppGivenUp)
        {
            string?[] reasons = [completed.Select(WhyNoFailover).FirstOrDefault(why => why is not null), witness.Doubt];

            // With a single server, the test is one of restarts.
            var isSingle = store.Nodes == 1 && witness.Doubt is null && completed.All(each => each.Unasked is null);
            var kind = isSingle ? CauseKind.PartlyJudged : CauseKind.NotShown;
            var gaps = reasons.OfType<string>().Select(reason => new Cause(kind, reason));
            var unfinished = _isRetired ? CauseKind.PartlyJudged : CauseKind.NotShown;
            return _failure is null ? gaps : gaps.Append(new Cause(unfinished, _failure) { Fault = _unhealed });
        }

        var count = completed.Count == 0 ? "no failover"
            : FormattableString.Invariant($"only {completed.Count} of {faults.Failovers} failovers");

        // To say that a failover did not take place needs the answers of all members.
        var last = Attempts.FirstOrDefault(each => each.FaultId == _round);
        var late = (last ?? _uncounted) is { Successor: null } ? witness.SeenSuccessor : null;
        count += last is { Unasked: null } && late is null ? " took place" : " counted";
        var remark = _uncounted is null || late is null ? "" : $"; {witness.Shown(late)} took over later";
        var detail = $"{count}: {_failure ?? "the run ended too soon"}{remark}";
        return [new Cause(CauseKind.NoFailover, detail) { Remedy = _remedy }];
    }

    private async Task<string?> RunRoundAsync(PlannedFault fault, CancellationToken cancel)
    {
        // Every later round follows the pause at the end of the previous one.
        if (_round == 0 && await AwaitFirstServiceAsync(cancel) is { } unsteady)
        {
            return unsteady;
        }

        if (_round == 0 && app is not null && !await app.IsReadyAsync(cancel))
        {
            return null;
        }

        if (await RememberAsync(cancel) is { } gap)
        {
            return gap;
        }

        if (Now >= _executor.EndNanos)
        {
            return "the run reached its limit (--duration)";
        }

        _round = fault.Id;
        _roundBeganNanos = Now;
        var failure = faults.Trigger is null ? await InjectAsync(fault, cancel) : await TriggerAsync(fault, cancel);
        failure ??= await AwaitRejoiningAsync(cancel);
        if (failure is null && (app is null || await app.RequireAsync(_isAppOverdue ? Now : NewDeadline(), cancel)))
        {
            Tell(FormattableString.Invariant($"round {_round} of {faults.Failovers} is complete"));
        }

        return failure;
    }

    /// <summary>Waits for steady writes before the first fault, and says why there are none.</summary>
    private async Task<string?> AwaitFirstServiceAsync(CancellationToken cancel)
    {
        var deadline = NewDeadline();
        var trouble = new WriteTrouble(recording.Recorder, store.Containers?.IsRelayed == true);
        while (!await AwaitServiceAsync(PauseNanos, Math.Min(deadline, Now + PauseNanos), cancel))
        {
            var news = trouble.Update();
            if (trouble.IsHopeless)
            {
                _remedy = PoolText.Remedy;
                return trouble.Description;
            }

            if (Now >= deadline)
            {
                return $"writes did not succeed steadily {Within}";
            }

            if (news is not null)
            {
                Tell($"no failover begins until writes are steady: {news}");
            }
        }

        return null;
    }

    /// <summary>Notes the state before a fault. If that takes long, writes must prove to be steady again.</summary>
    private async Task<string?> RememberAsync(CancellationToken cancel)
    {
        var deadline = NewDeadline();
        do
        {
            var from = Now;
            var gap = await PollAsync(() => witness.RememberAsync(cancel), deadline, cancel);
            if (gap is not null || Now - from < SlowProbesNanos)
            {
                return gap;
            }

            // With this deadline, only the next second counts.
            if (await AwaitServiceAsync(SecondNanos, Now + (SecondNanos / 2), cancel))
            {
                return null;
            }
        }
        while (await AwaitServiceAsync(PauseNanos, deadline, cancel));

        return $"writes did not succeed steadily {Within}";
    }

    /// <summary>Takes the primary away until clients have moved, and brings it back.</summary>
    private async Task<string?> InjectAsync(PlannedFault fault, CancellationToken cancel)
    {
        // Shards take turns, as do the nodes of a store without a primary.
        var node = witness.Victims[(_round - 1) % witness.Victims.Count];
        var name = LinkPlan.NodeName(node);
        var record = await _executor.InjectNowAsync(fault, node, cancel);
        if (record.AppliedNanos is not { } start)
        {
            return $"{witness.Shown(name)} could not be {fault.Kind.Word}: {record.Evidence}";
        }

        var isAlone = store.Nodes == 1;
        Round = new Failover(_round, name, start, FailoverOutcome.NobodyTookOver);
        if (isAlone)
        {
            Round = witness.WithUnasked(Round with { Outcome = FailoverOutcome.Restarted });
        }

        // Kubernetes starts the old primary again without waiting for a successor.
        var returning = store.Containers?.Pods is not null && fault.Kind.EndsNode ? HealAsync(record, cancel) : null;

        // The failure is noted at once, because the run may end during the healing.
        _failure = isAlone ? null : await AwaitTakeoverAsync(LeadsAgain, cancel);
        if (app is not null && !isAlone && _failure is null)
        {
            // The old primary's return would release the requests that hang on it, which a real failure might not.
            _isAppOverdue = !await app.AwaitAsync(NewDeadline(), cancel);
        }

        record = await (returning ?? HealAsync(record, cancel));
        if (record.IsRefuted)
        {
            _attempts.Remove(_round, out _uncounted);
            return $"the {fault.Kind} of {witness.Shown(name)} had no effect: {record.Evidence}";
        }

        if (record.State != FaultState.Healed)
        {
            // The fault's own cause gives the evidence.
            _unhealed = _failure is null ? _round : null;
            return _failure ?? $"the old primary {OldPrimary} did not come back";
        }

        if (_failure is not null)
        {
            // The load continues until it has shown the end of the outage.
            await AwaitServiceAsync(SecondNanos, NewDeadline(), cancel);
        }

        return _failure;

        bool LeadsAgain() =>
            returning is { IsCompletedSuccessfully: true, Result.State: FaultState.Healed } && witness.Leads(node);
    }

    /// <summary>Waits for a successor, and for writes. An earlier healing could end the outage by itself.</summary>
    /// <param name="leadsAgain">Returns true if the old primary has come back by itself, and claims its role.</param>
    private async Task<string?> AwaitTakeoverAsync(Func<bool> leadsAgain, CancellationToken cancel)
    {
        var deadline = NewDeadline();
        if (witness.Primaries.Count == 0)
        {
            if (!await AwaitServiceAsync(PauseNanos, deadline, cancel))
            {
                Round = witness.WithUnasked(Round);
                return $"writes did not succeed steadily without {OldPrimary} {Within}";
            }

            Round = Round with { Outcome = FailoverOutcome.NoPrimary };
            return null;
        }

        // An election may already be under way when the old primary returns, so it must keep its role for a while.
        long? resumedNanos = null;
        if (!await AwaitSuccessorAsync(() => HasResumed() || Now >= deadline, cancel))
        {
            if (!HasResumed())
            {
                return NoSuccessor();
            }

            Round = Round with { Outcome = FailoverOutcome.Restarted };
            Tell($"{OldPrimary} came back as the primary");
            return null;
        }

        // Clients still reach a primary that is cut off, so it gets the time to show whether it accepts writes.
        var steadyNanos = faults.FailoverBy == FaultKinds.Partition ? PauseNanos : SecondNanos;
        var included = faults.FailoverBy.EndsNode ? "restart" : "whole " + faults.FailoverBy;
        return await AwaitServiceAsync(steadyNanos, deadline, cancel) ? null
            : $"{WhySuccessorFailed()}, so the downtime includes the {included} of {OldPrimary}";

        bool HasResumed()
        {
            resumedNanos = leadsAgain() ? resumedNanos ?? Now : null;
            return Now - resumedNanos >= PauseNanos;
        }
    }

    private string WhySuccessorFailed()
    {
        var successor = witness.Shown(Round.Successor!);
        if (store.SuccessorNeedsDelayed)
        {
            var delayed = string.Join(" or ", store.Delayed.Values.DefaultIfEmpty("member"));
            return $"{successor} took writes, but could not acknowledge them without the delayed {delayed}";
        }

        // A client that has every address does reach the successor, which may still wait for a replica.
        return store.Containers?.Entrance is { } entrance ? $"{entrance} did not follow the successor {successor} {Within}"
            : $"writes did not succeed at the successor {successor} {Within}";
    }

    private async Task<FaultRecord> HealAsync(FaultRecord record, CancellationToken cancel)
    {
        // A user's container may need longer than its start timeout, for example to rewind its log.
        var deadline = store.Containers is null ? Now : NewDeadline();
        return await recording.Clock.PollAsync(SecondNanos, deadline - Now, cancel).UntilAsync(
            async () => record = await _executor.HealNowAsync(record, cancel),
            healed => healed.State != FaultState.NotHealed);
    }

    /// <summary>Waits for a successor beside the command, which may return only when the cluster is complete.</summary>
    private async Task<string?> TriggerAsync(PlannedFault fault, CancellationToken cancel)
    {
        var start = Now;
        var record = _executor.RequestNow(fault, witness.OnlyPrimary) with
        {
            State = FaultState.Applied, AppliedNanos = start, ObservedNanos = start, Evidence = "the command was started",
        };
        _executor.Update(record);
        Round = new Failover(_round, witness.PrimaryNames, start, FailoverOutcome.NobodyTookOver);
        var command = RunTriggerAsync(cancel);
        var deadline = NewDeadline();
        try
        {
            if (await AwaitSuccessorAsync(IsWaitOver, cancel))
            {
                await AwaitServiceAsync(SecondNanos, deadline, cancel);
            }
        }
        catch (OperationCanceledException)
        {
            // After Ctrl-C, nothing is known of the command's effect.
            if (!command.IsCompleted)
            {
                Tell("waiting for the trigger to finish");
            }

            await FinishAsync(record);
            throw;
        }

        _executor.Update(record = record with { HealRequestedNanos = Now });
        var result = await command;
        if (result.Failure is null && Round.TakeoverNs is { } takeover)
        {
            await FinishAsync(record with { ObservedNanos = takeover, Evidence = Takeover });
            return null;
        }

        var how = result.Failure ?? "succeeded, but " + NoSuccessor();
        var although = Round.Successor is null ? "" : $", although {Takeover}";
        var failure = $"the trigger {how}{although}{result.Advice}";
        _remedy = "run the trigger by hand, and check that it moves the primary";
        await FinishAsync(record with { IsRefuted = true, Evidence = failure });
        if (result.Failure is not null)
        {
            _attempts.Remove(_round, out _uncounted);
        }
        else
        {
            Tell($"the trigger changed nothing; {result.Output}");
        }

        return failure;

        // A manager's API may give up while the switchover goes on, so a failure only shortens the wait.
        bool IsWaitOver()
        {
            deadline = trigger.HasFailed ? Math.Min(deadline, Now + PauseNanos) : deadline;
            return Now >= deadline;
        }

        async Task FinishAsync(FaultRecord open)
        {
            var requested = open.HealRequestedNanos ?? Now;
            var end = await command;
            _executor.Update(open with
            {
                State = FaultState.Healed, HealRequestedNanos = requested, HealedNanos = Now,
                HealEvidence = $"the command {end.Failure ?? "succeeded"}",
            });
        }
    }

    /// <summary>Reports a failure at once, because the command may have left the store without a primary.</summary>
    private async Task<TriggerResult> RunTriggerAsync(CancellationToken cancel)
    {
        var result = await trigger.RunAsync(cancel);
        if (result.Failure is not null)
        {
            Tell($"the trigger {result.Failure}; {result.Output}{result.Advice}");
        }

        return result;
    }

    /// <summary>Returns false if the wait is over before a successor was seen.</summary>
    private async Task<bool> AwaitSuccessorAsync(Func<bool> isOver, CancellationToken cancel)
    {
        var successor = await recording.Clock.Time.PollAsync(_poll, TimeSpan.MaxValue, cancel)
            .UntilAsync(() => witness.SuccessorAsync(cancel), found => found is not null || isOver());
        if (successor is null)
        {
            return false;
        }

        Round = Round with { Outcome = FailoverOutcome.TookOver, Successor = successor, TakeoverNs = Now };
        Tell(Takeover);
        return true;
    }

    /// <summary>Notes who could not be asked, and says no more than the other answers prove.</summary>
    private string NoSuccessor()
    {
        Round = witness.WithUnasked(Round);
        return Round.Unasked is not { } unasked ? $"nobody took over from {OldPrimary} {Within}"
            : $"no successor of {OldPrimary} was seen {Within}, and "
                + $"{string.Join(" and ", unasked.Select(witness.Shown))} could not be asked";
    }

    /// <summary>Waits until the cluster is complete again, and has stayed so for a pause with service.</summary>
    private async Task<string?> AwaitRejoiningAsync(CancellationToken cancel)
    {
        var deadline = NewDeadline();
        while (true)
        {
            if (await PollAsync(() => witness.WhyIncompleteAsync(cancel), deadline, cancel) is { } gap)
            {
                _isRetired = faults.Trigger is not null;
                return $"the cluster was not complete again {Within}: {gap}";
            }

            var since = Now;
            if (!await AwaitServiceAsync(PauseNanos, deadline, cancel))
            {
                return $"writes did not succeed steadily again {Within}";
            }

            // A switchover may take the old primary down only after the handover.
            if (await witness.WhyIncompleteAsync(cancel) is null)
            {
                Round = Round with { RejoinedNs = witness.SeesRejoining ? since : null };
                return null;
            }
        }
    }

    /// <summary>Returns true once writes have succeeded for a period that began before the deadline.</summary>
    private async Task<bool> AwaitServiceAsync(long steadyNanos, long deadline, CancellationToken cancel)
    {
        var since = Now;
        var hasServed = false;
        for (var before = recording.Recorder.CountWrites(); since < deadline && Now < _executor.EndNanos;)
        {
            await recording.Clock.DelayUntilAsync(Now + SecondNanos, cancel);
            var writes = recording.Recorder.CountWrites();

            // At a low rate a second may have no write, which changes nothing.
            if (writes != before)
            {
                hasServed = ServiceRules.IsServing(writes.Ok - before.Ok, writes.Failed - before.Failed);
            }

            if (!hasServed)
            {
                since = Now;
            }
            else if (Now - since >= steadyNanos)
            {
                return true;
            }

            before = writes;
        }

        return false;
    }

    /// <summary>Repeats a check until it returns null. Returns its last clause if the deadline is first.</summary>
    private Task<string?> PollAsync(Func<Task<string?>> check, long deadline, CancellationToken cancel) =>
        recording.Clock.Time.PollAsync(_poll, TimeSpan.MaxValue, cancel)
            .UntilAsync(check, gap => gap is null || Now >= deadline);

    private long NewDeadline() => Math.Min(Now + faults.FailoverWaitNanos, _executor.EndNanos);

    /// <summary>Returns why a completed round does not show a failover of a primary, or null.</summary>
    private string? WhyNoFailover(Failover round) => round.Outcome switch
    {
        FailoverOutcome.Restarted when round.Unasked is not null =>
            $"it is not known whether another node took over, since the run knows only {witness.Shown(round.Primary)}",
        FailoverOutcome.Restarted when store.Nodes > 1 =>
            $"{witness.Shown(round.Primary)} was back as the primary before another node took over",
        FailoverOutcome.Restarted => $"nobody took over, since {witness.Shown(round.Primary)} is the only node",
        FailoverOutcome.NoPrimary when store.System.Facts.HasLeader =>
            $"the run cannot see the primary of {store.System.Facts.Title}, so a {faults.FailoverBy} may have hit a replica",
        _ => null,
    };

    private void Tell(string text) => view.FaultEvent((Now - _executor.OriginNanos) / 1e9, text);
}
