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
/// The cluster as the schedule of <c>--failovers</c> sees it. It chooses the node of each round, answers the round's
/// waits, and records who took over. With <c>--trigger</c>, the user's command is the fault.
/// </summary>
/// <param name="plannedNanos">The planned length of the measurement.</param>
internal sealed class FailoverRounds(
    StoreFacts store, FaultSettings faults, long plannedNanos, FailoverWitness witness, TriggerCommand trigger,
    ICluster cluster, RunRecording recording, IRunView view) : IScheduleWatch, INodeControl
{
    private const long SecondNanos = 1_000_000_000;

    private readonly FailoverWords _words = new(faults, witness.Shown);

    /// <summary>The rounds that count, by the ids of their faults.</summary>
    private readonly SortedDictionary<int, Failover> _attempts = [];

    private Task<TriggerResult>? _command;
    private CancellationToken _runCancel;
    private long _originNanos;
    private long _untilNanos;
    private long? _roundBeganNanos;
    private int _round;
    private bool _hasUncountedTakeover;

    public int Count => cluster.Count;

    /// <summary>Built-in nodes answer a probe at little cost. An external store's probe may need a login.</summary>
    public TimeSpan Poll => TimeSpan.FromMilliseconds(store.System.Admin.AnswersAtOnce ? 20 : 200);

    /// <summary>An estimate of the length of the measurement, for the progress display.</summary>
    public long ExpectedNanos => _roundBeganNanos is not { } began ? plannedNanos
        : Math.Max(began + FailoverPlan.TypicalNanos, Now + SecondNanos) - _originNanos
            + ((faults.Failovers - _round) * FailoverPlan.TypicalNanos);

    private long Now => recording.Clock.NowNanos;

    private Failover Current
    {
        get => _attempts[_round];
        set => _attempts[_round] = value;
    }

    /// <summary>Sets the start and the latest end of the measurement.</summary>
    public void Measure(long originNanos, long untilNanos)
    {
        _originNanos = originNanos;
        _untilNanos = untilNanos;
    }

    /// <summary>Omits an attempt that was interrupted while it still waited for a successor.</summary>
    public IReadOnlyList<Failover> Attempts(ScheduleStop? stop) =>
        [.. _attempts.Values.Where(each => each.Outcome != FailoverOutcome.NobodyTookOver || stop is not null)];

    /// <summary>Returns the cause for the verdict if a step failed or the run ended first, or else null.</summary>
    public Cause? Shortfall(ScheduleStop? stop)
    {
        var completed = new FailoverMetrics(0, Attempts(stop)).Completed;
        var failure = stop is null ? null : _words.Of(stop, _attempts.GetValueOrDefault(_round));
        if (completed.Count == faults.Failovers)
        {
            string?[] reasons = [WhyNoFailover(completed[0]), witness.Doubt, failure];
            var gaps = string.Join("; ", reasons.OfType<string>());
            return gaps.Length == 0 ? null : new Cause(CauseKind.PartlyJudged, gaps);
        }

        var count = completed.Count == 0 ? "no failover"
            : FormattableString.Invariant($"only {completed.Count} of {faults.Failovers} failovers");
        count += _hasUncountedTakeover ? " counted" : " took place";
        return new Cause(CauseKind.NoFailover, $"{count}: {failure ?? "the run ended too soon"}");
    }

    public Task<int?> BeginStepAsync(PlannedFault fault, CancellationToken cancel)
    {
        _roundBeganNanos = Now;
        _round = fault.Id;
        _runCancel = cancel;
        if (faults.Trigger is not null)
        {
            return Task.FromResult<int?>(witness.Leaders is [var leader] ? leader : null);
        }

        // Shards take turns, as do the nodes of a store without a primary.
        var candidates = witness.KnowsPrimary ? witness.Leaders : [.. Enumerable.Range(0, Count)];
        return Task.FromResult<int?>(candidates[(_round - 1) % candidates.Count]);
    }

    public async Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var start = Now;
        if (faults.Trigger is not null)
        {
            // The probes run beside the command, because it may return only when the cluster is complete again.
            Current = new Failover(_round, witness.PrimaryNames, start, FailoverOutcome.NobodyTookOver);
            _command = trigger.RunAsync(_runCancel);
            return "the command was started";
        }

        var evidence = await cluster.InjectAsync(fault, node, cancel);
        var outcome = Count == 1 ? FailoverOutcome.Restarted : FailoverOutcome.NobodyTookOver;
        Current = new Failover(_round, LinkPlan.NodeName(node), start, outcome);
        return evidence;
    }

    public async Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        if (_command is not null)
        {
            return await FinishTriggerAsync(_command, cancel);
        }

        var evidence = await cluster.HealAsync(fault, node, cancel);
        if (evidence.Refutation is not null)
        {
            _attempts.Remove(_round);
        }

        return evidence;
    }

    public Task<int?> LeaderAsync(CancellationToken cancel) => cluster.LeaderAsync(cancel);

    public Task<Obstacle?> CheckAsync(StepWait wait, CancellationToken cancel) => wait switch
    {
        { For: Milestone.Successor } => FindSuccessorAsync(cancel),
        { Stage: StepStage.BeforeFault } => witness.RememberAsync(cancel),
        _ => witness.WhyIncompleteAsync(cancel),
    };

    public Task ReachedAsync(StepWait wait, long sinceNanos, CancellationToken cancel)
    {
        if (wait is { Stage: StepStage.BeforeHealing, For: Milestone.Service } && !witness.KnowsPrimary)
        {
            Current = Current with { Outcome = FailoverOutcome.NoPrimary };
        }
        else if (wait is { Stage: StepStage.AfterHealing, For: Milestone.CompleteCluster })
        {
            Current = Current with { RejoinedNs = witness.SeesRejoining ? sinceNanos : null };
            Tell(FormattableString.Invariant($"round {_round} of {faults.Failovers} is complete"));
        }

        return Task.CompletedTask;
    }

    public async Task<bool> AwaitServiceAsync(long steadyNanos, long deadline, CancellationToken cancel)
    {
        var since = Now;
        var hasServed = false;
        for (var before = recording.Recorder.CountWrites(); since < deadline && Now < _untilNanos;)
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

    /// <summary>Returns why a completed round does not show a failover of a primary, or null.</summary>
    private string? WhyNoFailover(Failover round) => round.Outcome switch
    {
        FailoverOutcome.Restarted => $"nobody took over, since {witness.Shown(round.Primary)} is the only node",
        FailoverOutcome.NoPrimary when store.System.Facts.HasLeader =>
            $"the run cannot see the primary of {store.System.Facts.Title}, so a {faults.FailoverBy} may have hit a replica",
        _ => null,
    };

    private async Task<Obstacle?> FindSuccessorAsync(CancellationToken cancel)
    {
        if (_command is { IsCompletedSuccessfully: true } && (await _command).Failure is not null)
        {
            return new Obstacle { IsFinal = true };
        }

        if (await witness.SuccessorAsync(cancel) is not { } successor)
        {
            return Obstacle.NotYet;
        }

        Current = Current with { Outcome = FailoverOutcome.TookOver, Successor = successor, TakeoverNs = Now };
        Tell(_words.Takeover(Current));
        return null;
    }

    private async Task<FaultEvidence> FinishTriggerAsync(Task<TriggerResult> command, CancellationToken cancel)
    {
        // After Ctrl-C the wait for a successor was abandoned, so nothing is known of the command's effect.
        var isAbandoned = _runCancel.IsCancellationRequested;
        if (isAbandoned && !command.IsCompleted)
        {
            Tell("waiting for the trigger to finish");
        }

        var result = await command.WaitAsync(cancel);
        if (isAbandoned)
        {
            if (result.Failure is not null)
            {
                Tell($"the trigger {result.Failure}; {result.Output}");
            }

            return result.Output;
        }

        var attempt = Current;
        if (result.Failure is null && attempt.TakeoverNs is { } takeover)
        {
            return new TriggerEnd(result.Output, new LateEffect(takeover, _words.Takeover(attempt)), null);
        }

        _hasUncountedTakeover = attempt.Successor is not null;
        if (result.Failure is not null)
        {
            _attempts.Remove(_round);
        }

        return new TriggerEnd(result.Output, null, _words.Of(result, attempt, isAtEnd: Now >= _untilNanos));
    }

    private void Tell(string text) => view.FaultEvent((Now - _originNanos) / 1e9, text);

    private sealed record TriggerEnd(string Output, LateEffect? Effect, string? WhyNoEffect) : FaultEvidence
    {
        public override LateEffect? LateEffect => Effect;

        public override string? Refutation => WhyNoEffect;

        protected override FormattableString Words => $"{Output}";
    }
}
