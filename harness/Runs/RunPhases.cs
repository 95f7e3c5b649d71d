using Testbed.Clients.Connections;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs.Chaos;
using Testbed.Harness.Runs.EarlyStops;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Runs.Steps;
using Testbed.Injectors;
using Testbed.Operations;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Runs;

/// <summary>
/// The run loop. Drives a started cluster through the load, warm-up, measurement (with faults) and drain phases.
/// </summary>
internal sealed class RunPhases(
    RunPlan run, ICluster cluster, LoadSource load, ClusterWatch watch, RunRecording recording,
    NodeCrashes crashes, IRunView view)
{
    /// <summary>
    /// How long before the measurement phase the first node sample is taken. Sampling all nodes takes about this long,
    /// and would otherwise delay the first measured operations.
    /// </summary>
    private const long FirstSampleLeadNanos = 10_000_000;

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromSeconds(30);

    private readonly RunClock _clock = recording.Clock;
    private readonly CancellationToken _violation = recording.FailFast?.Stop ?? CancellationToken.None;
    private readonly TrafficMeter _traffic = new(watch.Sampler, load.Client, cluster.Network);
    private readonly FootprintMeter _footprint = new(cluster, run.Place.Kind, watch.Sampler, recording.Clock);
    private long _measuredFrom;
    private long _sentBefore;
    private bool _hasMeasured;

    /// <summary>
    /// The findings so far. Each phase updates them, so they are available even if the run ends early.
    /// </summary>
    public RunFindings Found { get; private set; } = new();

    /// <summary>Ends the measurement early, after which the run continues as usual.</summary>
    public CancellationToken EndOfLoad { get; init; }

    public AppWatch? App { get; init; }

    /// <summary>A last-resort timeout for a fault that hangs despite the timeouts of its individual steps.</summary>
    private TimeSpan FaultDeadline =>
        TimeSpan.FromMinutes(run.Place.Kind == ClusterKind.Process ? 1 : 10) + (4 * run.System.Launcher.StartTimeout);

    private long PlannedUntil => _measuredFrom + run.Load.DurationNanos;

    /// <summary>The latest end of the measurement. A schedule that waits for failovers ends the load itself.</summary>
    private long MeasuredUntil => PlannedUntil + watch.MaxHeldNanos;

    /// <summary>
    /// True if retrying reads is pointless, because the cluster is LOST or too many nodes have crashed.
    /// </summary>
    private bool IsBroken => watch.CatchUp.IsLost || cluster.HasTooFewLeft;

    private bool SharesRecords => run.DataSet is not null;

    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await RunWatchedAsync(cancel);
        }
        finally
        {
            await CleanUpAsync();
        }
    }

    private async Task RunWatchedAsync(CancellationToken cancel)
    {
        Found = Found with
        {
            GarbageCollected = await cluster.CollectGarbageAsync(cancel),
            SampleBefore = await watch.Sampler.SampleAllAsync(cancel),
        };
        watch.Start(load);
        try
        {
            await RunGuardedAsync(cancel);
        }
        finally
        {
            await (App?.StopAsync() ?? Task.CompletedTask);
            await LookAtStoreAsync(cancel);
            Found = Found with { Causes = [.. Found.Causes, .. cluster.Flaws] };
            if (_hasMeasured)
            {
                Found = Found with { Causes = [.. Found.Causes, .. watch.Shortfall] };
            }

            var observed = load.Report(await watch.StopAsync(Found));
            Found = watch.Cpu.AddTo(observed, run.Place.Kind, run.Load, run.WaitsForFailovers) with
            {
                Traffic = _traffic.Phases, ClusterNotes = cluster.Notes, Losses = cluster.Losses,
                DurabilityDoubt = cluster.Syncs?.Doubt, Reordering = cluster.Syncs?.Reordering,
                Footprint = _footprint.Found, Neighbours = cluster.NeighbourEvents(_clock.NowNanos),
            };
        }
    }

    /// <summary>Runs the phases, but stops them before they fill an attached store.</summary>
    private async Task RunGuardedAsync(CancellationToken cancel)
    {
        var writes = (run.Size with { Workload = load.Own.Spec }).Writes;
        using var guard = await run.OpenGuardAsync(cancel);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var phases = RunPhasesAsync(stop.Token);
        if (await guard.WatchAsync(writes, phases, stop) is not { } why)
        {
            await phases;
            return;
        }

        await phases.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Void(CauseKind.StoreFull, "the run was stopped, because " + why);
    }

    private async Task RunPhasesAsync(CancellationToken cancel)
    {
        if (await ConnectAsync(cancel)
            && (SharesRecords || await TryFirstRecordsAsync(cancel))
            && (SharesRecords || await LoadRecordsAsync(cancel))
            && await PreconditionAsync(cancel)
            && await ImposeNetworkAsync()
            && await TryAppAsync(cancel)
            && await AwaitStartAsync(cancel) is { } agreedNanos
            && await MeasureAsync(agreedNanos, cancel))
        {
            await (App?.FinishAsync(cancel) ?? Task.CompletedTask);
            await DrainAsync(cancel);
            await (App?.ReadBackAsync(cancel) ?? Task.CompletedTask);
        }
    }

    /// <summary>Starts the requests to the user's application. Returns false if the run must stop.</summary>
    private async Task<bool> TryAppAsync(CancellationToken cancel) =>
        App is null || await App.StartAsync(cancel) is not { } why || Void(CauseKind.AppNotTested, why);

    /// <summary>Starts the load source and waits for the first response. Returns false if the run must stop.</summary>
    private async Task<bool> ConnectAsync(CancellationToken cancel)
    {
        if (await load.StartAsync(view, cancel) is { } problem)
        {
            return Void(CauseKind.GeneratorFailed, problem);
        }

        view.Phase(PhaseNames.Load);
        var patience = load.Client.StartTimeout;
        var deadline = _clock.NowNanos + (long)patience.TotalNanoseconds;
        while (load.Client.Fault is null && !crashes.TooMany.IsCancellationRequested)
        {
            cancel.ThrowIfCancellationRequested();
            var result = await load.Client.ProbeAsync();
            if (result.Outcome is Outcome.Ok or Outcome.NotFound)
            {
                await load.Client.AwaitPinnedAsync().WaitAsync(cancel);
                return true;
            }

            if (_clock.NowNanos >= deadline && load.Client.Fault is null)
            {
                return Void(CauseKind.ClusterDidNotStart,
                    Invariant($"the cluster started, but no read succeeded within {patience.TotalSeconds:F0} s")
                    + (result.Reason is { } why ? ": " + why : ""));
            }
        }

        return false;
    }

    /// <summary>
    /// Writes and reads a few records to verify the client configuration. Returns false if the run must stop.
    /// </summary>
    private async Task<bool> TryFirstRecordsAsync(CancellationToken cancel)
    {
        if (run.System.BuiltIn is not null || load.Own.Spec.InsertCount == 0)
        {
            return true;
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel, crashes.TooMany);
        var report = await load.Own.LoadFirstRecordsAsync(FirstRecords.Count, end.Token);
        AddLoaded(report);
        cancel.ThrowIfCancellationRequested();
        if (end.IsCancellationRequested)
        {
            return false;
        }

        if (report.Ok < Math.Min(FirstRecords.Count, load.Own.Spec.InsertCount))
        {
            return VoidAfterLoading(report.Ok);
        }

        var first = new FirstRecords(run.Store, run.Load.TimeoutNanos, load.Client, _clock);
        if (await first.ReadBackAsync(load.Own.FirstRecords, cancel) is not { } cause)
        {
            return true;
        }

        // If a node or the client has exited, that is the real cause, and it is reported separately.
        var isExplained = end.IsCancellationRequested || load.Client.Fault is not null;
        return Void(cause.Kind, isExplained && cause.Blame == Blame.Test ? null : cause.Detail);
    }

    /// <summary>Loads the records. Returns false if the run must stop.</summary>
    private async Task<bool> LoadRecordsAsync(CancellationToken cancel)
    {
        var records = load.Own.Spec.InsertCount;
        view.Detail(Invariant($"the cluster is responding; loading {records:N0} records"));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel, crashes.TooMany, _violation);
        await load.OpenForLoadingAsync(cancel);
        await _traffic.BeginAsync(cancel);
        var report = await watch.Faults.LoadAsync(() => load.Own.LoadRecordsAsync(end.Token), cancel);
        AddLoaded(report);
        cancel.ThrowIfCancellationRequested();
        if (!watch.Faults.AreIn(FaultPhase.Load))
        {
            await _traffic.EndAsync(PhaseNames.Load, "put", report, cancel);
        }

        if (end.IsCancellationRequested)
        {
            return false;
        }

        await _footprint.AddLoadedAsync(cancel);
        await (run.Context.AwaitsWidening ? AwaitWideningAsync(cancel) : Task.CompletedTask);
        var loaded = load.Own.FirstRecords.Count + report.Ok;
        return loaded == records || VoidAfterLoading(loaded);
    }

    /// <summary>A node that stays slow keeps values narrow, so the wait has a limit.</summary>
    private async Task AwaitWideningAsync(CancellationToken cancel)
    {
        await foreach (var _ in run.Time.PollAsync(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5), cancel))
        {
            if (!watch.Sampler.Last.Any(row => row.NarrowKeys > 0))
            {
                return;
            }

            await watch.Sampler.SampleAsync(cancel);
        }
    }

    private void AddLoaded(LoadReport report)
    {
        if (report.Ok > 0)
        {
            var before = Found.Loaded ?? new LoadMetrics(0, 0);
            var nanos = report.EndNanos - report.StartNanos;
            Found = Found with { Loaded = new LoadMetrics(before.Records + report.Ok, before.DurationNs + nanos) };
        }
    }

    private bool VoidAfterLoading(long loaded)
    {
        if (loaded > 0 && run.Load.Clients > 1)
        {
            Note("records are loaded concurrently; if the store allows only one writer at a time, use --clients 1");
        }

        var records = load.Own.Spec.InsertCount;
        return Void(CauseKind.RecordsNotLoaded, Invariant($"{records - loaded} of {records} records could not be loaded"));
    }

    /// <summary>Ages the store by running the workload's operations. Returns false if the run must stop.</summary>
    private async Task<bool> PreconditionAsync(CancellationToken cancel)
    {
        if (run.Load.Precondition == 0)
        {
            return true;
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel, crashes.TooMany, _violation);
        var report = await load.Own.PreconditionAsync(run.Load.Precondition, run.Load.DurationNanos, end.Token);
        cancel.ThrowIfCancellationRequested();
        _footprint.AddPrecondition(report);
        if (!report.CountReached && !end.IsCancellationRequested)
        {
            Note("--precondition was cut short, since it took longer than --duration");
        }

        return !end.IsCancellationRequested;
    }

    /// <summary>
    /// Slows the links between sites. Loading and the final read go without that, because they would take minutes.
    /// Returns false if the run must stop.
    /// </summary>
    private async Task<bool> ImposeNetworkAsync()
    {
        try
        {
            if (cluster.Network is { } network)
            {
                await network.ImposeAsync();
                recording.Recorder.ForgetNormalLatencies();
            }

            return true;
        }
        catch (NodeControlException e)
        {
            return Void(CauseKind.FaultNotAsPlanned, "the network between sites could not be set up: " + e.Message);
        }
    }

    /// <summary>
    /// Waits for other runs and the generators. Returns the agreed start of the warm-up, or null on failure.
    /// </summary>
    private async Task<long?> AwaitStartAsync(CancellationToken cancel)
    {
        await load.OpenForMeasuringAsync(cancel);
        await FitRateAsync(cancel);
        if (watch.Faults.AreIn(FaultPhase.Measured))
        {
            FaultWarmUp.Run(load, run.Schedule);
        }
        else if (run.Load.UntilInterrupted)
        {
            load.Client.PrecompileFailurePaths();
        }

        recording.Recorder.WriteEndedWindows();
        if (run.Context.OwnsProcess)
        {
            // Promote the objects that survived startup now, one generation per call. Otherwise the first GC during the
            // measurement would spend 10 ms on them.
            GC.Collect();
            GC.Collect(1);
        }

        await (watch.Slices?.JoinAsync() ?? Task.CompletedTask);
        await (run.Context.SideBySide?.JoinAsync() ?? Task.CompletedTask);
        return await load.AgreeAsync(cancel);
    }

    private async Task FitRateAsync(CancellationToken cancel)
    {
        var trial = new RateTrial(load, watch.Cpu, run.Load.TimeoutNanos);
        if (RateTrial.IsNeeded(run) && await trial.MakeAsync(cancel) is { } note)
        {
            view.Note(note);
            Note(note);
            Found = Found with { LoweredRate = load.Own.Options.Shape };
        }
    }

    /// <summary>Runs the warm-up and the measurement with their faults. Returns false if the run must stop.</summary>
    private async Task<bool> MeasureAsync(long agreedNanos, CancellationToken cancel)
    {
        if (run.Load.WarmupNanos == 0)
        {
            BeginCounting();
        }

        // The phases count from the actual start of the load. Otherwise its delay would be measured as idle time.
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel, _violation, EndOfLoad);
        var loadNanos = run.Load.WarmupNanos + run.Load.DurationNanos + watch.MaxHeldNanos;
        var (warmupFrom, running) = await load.BeginAsync(agreedNanos, loadNanos, run.Load.WarmupNanos, end.Token);
        recording.Recorder.SetPhase(PhaseNames.WarmUp, warmupFrom);
        view.Phase(PhaseNames.WarmUp);
        watch.MeasuredFromNanos = _measuredFrom = warmupFrom + run.Load.WarmupNanos;
        var network = watch.Network?.WatchAsync(_measuredFrom, running) ?? Task.CompletedTask;
        var beside = load.Side?.RunAsync(running, _measuredFrom, load.Own.Engine.Written) ?? Task.CompletedTask;
        var executor = watch.ExecutorFrom(_measuredFrom);
        using var restarts = new TimeLimit(Timeout.InfiniteTimeSpan, _clock.Time);
        using var faultsEnd = CancellationTokenSource.CreateLinkedTokenSource(end.Token, restarts.Token);
        var faults = Task.WhenAll(
            watch.Faults.WarmUpAsync(warmupFrom, executor, faultsEnd.Token),
            BeginMeasuringAsync(executor, faultsEnd.Token));
        var room = new CapacityWatch(run.Load, run.Context.RoomOf, load.Own, recording).WatchAsync(running, end);
        var futility = new FutilityWatch(
            cluster, load, watch.Tracker, recording, run.Load.WarmupNanos, run.Faults.AllowOutage)
            .WatchAsync(running, end);
        var held = EndHeldLoadAsync(faults, running, end);
        var measuring = EndMeasuringAsync(running);
        var data = _footprint.WatchDataAsync(running, run.Context.Round.Load.IsSoak, run.Load.DurationNanos);
        await Task.WhenAll(held, measuring, data, network, beside);

        // After Ctrl-C, active faults need healing only in an attached cluster. Any other cluster is torn down.
        var healing = run.Place.Kind == ClusterKind.Attach ? CancellationToken.None : cancel;
        if (await AwaitLoadAndFaultsAsync(running, faults, restarts, healing) is not { } report)
        {
            return false;
        }

        RecordEarlyEnd(executor, report, await room, await futility);
        _hasMeasured = true;
        view.Phase(PhaseNames.Drain);
        await LeaveOtherRunsAsync(cancel);
        if (!await HealAsync(executor, healing))
        {
            return false;
        }

        cancel.ThrowIfCancellationRequested();

        // If the cluster died without any fault, the run is VOID and the final read would only time out.
        var hasEnded = cluster.HasTooFewLeft && !watch.Tracker.Records.Any(fault => fault.TookEffect);
        return !_violation.IsCancellationRequested && !Found.WasGivenUp && !hasEnded;
    }

    /// <summary>Returns the report of the load, or null if a fault hangs.</summary>
    private async Task<LoadReport?> AwaitLoadAndFaultsAsync(
        Task<LoadReport> running, Task faults, TimeLimit restarts, CancellationToken healing)
    {
        LoadReport? report = null;
        try
        {
            report = await running;
        }
        finally
        {
            // All faults were due before the end of the measurement phase, so this only waits for nodes that are still
            // restarting.
            restarts.Restart(report is { CountReached: false } ? RestartTimeout : TimeSpan.Zero);
            await _clock.Time.EndsWithinAsync(FaultDeadline, faults, healing);
        }

        if (!faults.IsCompleted)
        {
            Void(CauseKind.FaultNotAsPlanned, "timed out waiting for a fault to complete");
            return null;
        }

        if (!faults.IsCanceled)
        {
            await faults;
        }

        return report;
    }

    /// <summary>Records whether a shortage, a hopeless run or the operation count cut the load short.</summary>
    private void RecordEarlyEnd(
        FaultExecutor executor, LoadReport report, string? shortage, IReadOnlyList<Cause>? causes)
    {
        if (shortage is not null)
        {
            var duration = DurationText.Format(run.Load.DurationNanos);
            Found = Found.With(CauseKind.EndedEarly, $"the load ended before --duration {duration}: {shortage}");
            if (watch.Faults.IsOneMissing(executor.Records))
            {
                Void(CauseKind.FaultHadNoEffect, "the load ended before all faults were injected: " + shortage);
            }
        }

        if (causes is not null)
        {
            Found = Found with { Causes = [.. Found.Causes, .. causes], WasGivenUp = true };
        }

        if (report.CountReached && watch.Faults.IsOneMissing(executor.Records))
        {
            Void(CauseKind.FaultHadNoEffect,
                Invariant($"the run ended after {run.Load.OperationCount} operations, before all faults were injected; ")
                + "raise the count, or remove the limit with -p operationcount=0");
        }
    }

    private async Task LeaveOtherRunsAsync(CancellationToken cancel)
    {
        if (watch.Slices is { } slices)
        {
            Found = Found with { Slices = await slices.LeaveAsync(cancel) };
            _footprint.AddHandles();
        }

        await (run.Context.SideBySide?.LeaveAsync() ?? Task.CompletedTask);
    }

    /// <summary>Heals the faults that are still active. Returns false if the run must stop.</summary>
    private async Task<bool> HealAsync(FaultExecutor executor, CancellationToken healing)
    {
        healing.ThrowIfCancellationRequested();
        var healed = executor.HealAllAsync(healing);
        if (!await _clock.Time.EndsWithinAsync(FaultDeadline, healed, healing))
        {
            return Void(CauseKind.FaultNotAsPlanned, "timed out waiting for the faults to be healed");
        }

        await healed;
        return true;
    }

    private async Task EndHeldLoadAsync(Task faults, Task running, CancellationTokenSource end)
    {
        if (run.WaitsForFailovers && await Task.WhenAny(faults, running) == faults)
        {
            await end.CancelAsync();
        }
    }

    private async Task BeginMeasuringAsync(FaultExecutor executor, CancellationToken cancel)
    {
        await ReachAsync(_measuredFrom - FirstSampleLeadNanos, cancel);
        await Task.WhenAll(BeginPhaseAsync(cancel), watch.Sampler.SampleAsync(cancel));
        watch.Sampler.Measuring = true;
        if (run.Load.WarmupNanos > 0)
        {
            BeginCounting();
        }

        await watch.RunFaultsAsync(executor, cancel);
    }

    private void BeginCounting()
    {
        cluster.Syncs?.BeginMeasuring();
        watch.Cpu.Begin();
        _sentBefore = load.SentBytes ?? 0;
        load.Client.BeginCounting();
    }

    private async Task BeginPhaseAsync(CancellationToken cancel)
    {
        await ReachAsync(_measuredFrom, cancel);
        watch.Tracker.Begin(_measuredFrom, MeasuredUntil);
    }

    /// <summary>
    /// Waits until a time. If it has passed, cancellation is ignored, because the load was already being measured.
    /// </summary>
    private Task ReachAsync(long nanos, CancellationToken cancel) =>
        cancel.IsCancellationRequested && nanos <= _clock.NowNanos
            ? Task.CompletedTask : _clock.DelayUntilAsync(nanos, cancel);

    private async Task EndMeasuringAsync(Task<LoadReport> running)
    {
        // Operations still in flight at the end are recorded, but do not extend the measurement period.
        await Task.WhenAny(running, _clock.DelayUntilAsync(MeasuredUntil, EndOfLoad));

        // Exclude the time that generators spend comparing clocks after the last operation.
        var report = running.IsCompletedSuccessfully ? await running : null;
        var endNanos = report is { CountReached: true } ? report.EndNanos : _clock.NowNanos;
        var isEarly = running.IsCompleted || EndOfLoad.IsCancellationRequested;
        watch.Tracker.End(isEarly ? Math.Clamp(endNanos, _measuredFrom, MeasuredUntil) : MeasuredUntil);
        await watch.Sampler.SampleAsync(CancellationToken.None);
        watch.Sampler.Measuring = false;
        watch.Cpu.End();
        load.Client.EndCounting();
        Found = Found with { ClientSentBytes = load.SentBytes - _sentBefore, Syncs = cluster.Syncs?.Take() };
    }

    private bool ComparesLast =>
        watch.Faults.AreIn(FaultPhase.Drain) || ReplicaCheck.MayChangeData(run.Store, run.Load.PinsClients);

    /// <summary>
    /// Waits for the quiet period and for nodes to catch up, compares the replicas and reads every key.
    /// </summary>
    private async Task DrainAsync(CancellationToken cancel)
    {
        var final = await watch.Faults.DrainAsync(_measuredFrom, () => ReadBackAsync(cancel), cancel);
        Found = Found with { FinalRead = final };
        if (ComparesLast)
        {
            await CompareReplicasAsync(cancel);
        }

        var caughtUp = await Task.WhenAll(Enumerable.Range(0, cluster.Count)
            .Select(node => watch.CatchUp.IsCaughtUpSoonAsync(node, cancel)));
        Found = Found with
        {
            CaughtUp = caughtUp,
            GarbageCollected = await cluster.CollectGarbageAsync(cancel)
                && Found.GarbageCollected,
            FinalSample = await watch.Sampler.SampleAllAsync(cancel),
        };
    }

    private async Task<LoadReport> ReadBackAsync(CancellationToken cancel)
    {
        view.Detail(Invariant(
            $"waiting up to {CatchUpTimeout.TotalSeconds} s for recovering nodes to catch up"));
        await _clock.DelayUntilAsync(_clock.NowNanos + run.Context.QuietNanos, cancel);
        await watch.WaitForCatchUpAsync(CatchUpTimeout, cancel);
        await (cluster.Network?.LiftAsync() ?? Task.CompletedTask);
        if (!ComparesLast)
        {
            // Let the replicas converge first, so that the final read does not mistake lag for data loss.
            await CompareReplicasAsync(cancel);
        }

        Found = Found with { StuckEntrance = await EntranceCheck.WhyStuckAsync(run.Store, cluster, cancel) };
        view.Detail("reading every key to detect lost writes");
        if (load.Client.IsDistant)
        {
            await load.OpenForLoadingAsync(cancel);
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel, _violation);
        await _traffic.BeginAsync(cancel);
        var final = await load.Own.ReadAllAsync(IsBroken || Found.StuckEntrance is not null ? 1 : null, end.Token);
        cancel.ThrowIfCancellationRequested();
        if (!watch.Faults.AreIn(FaultPhase.Drain))
        {
            await _traffic.EndAsync("final-read", "get", final, cancel);
        }

        return final;
    }

    private async Task CompareReplicasAsync(CancellationToken cancel)
    {
        view.Detail("comparing the replicas until they agree");
        var replicas = IsBroken ? ReplicaComparison.NotCompared("the cluster no longer serves requests")
            : load.Own.Spec.HasTransactions ? ReplicaComparison.NotCompared("the workload has transactions")
            : await ReplicaCheck.RunAsync(
                run.Store, run.Faults, run.Context.HasSilentReplicas, cluster, load, watch.Sampler.Roles.Timeline,
                _clock, cancel);
        Found = Found with { Replicas = replicas };
        if (replicas.State == ReplicaState.NotCompared && run.Store.Promises.MaxStalenessNanos is { } lag)
        {
            await _clock.DelayUntilAsync(_clock.NowNanos + lag - run.Context.QuietNanos, cancel);
        }
    }

    /// <summary>Notes the state in which faults leave a user's store. Also runs after Ctrl-C.</summary>
    private async Task LookAtStoreAsync(CancellationToken interruption)
    {
        var hadFaults = watch.Tracker.Records.Count > 0 || watch.Faults.AreIn(FaultPhase.Load);
        if (run.Store.IsAttached && hadFaults)
        {
            var look = new LastLook(cluster, watch.Sampler, _clock, run.Store.RoleRules());
            var state = await look.TakeAsync(Found.SampleBefore, interruption);
            Found = Found with { FinalState = state };
        }
    }

    /// <summary>Deletes or reports the records left in a store that outlives the run. Also runs after Ctrl-C.</summary>
    private async Task CleanUpAsync()
    {
        if (!run.Store.MayHoldOthersKeys || SharesRecords || load.Own.WrittenKeyCount == 0)
        {
            return;
        }

        var cleanUp = new CleanUp(load, _clock, run.Load.TimeoutNanos);
        var cleansUp = run.Data.CleansUp || Found.Causes.Any(cause => cause.Kind == CauseKind.StoreFull);
        if (!cleansUp || !run.System.Client.CanDelete)
        {
            Note(cleanUp.Left);
            return;
        }

        view.Detail("deleting the run's keys");
        Found = Found with { Deletion = await cleanUp.DeleteAsync() };
    }

    private void Note(string text) => Found = Found with { Notes = [.. Found.Notes, text] };

    /// <summary>Records why the run is VOID. Always returns false, which a phase can return to stop the run.</summary>
    private bool Void(CauseKind kind, string? detail)
    {
        Found = Found.With(kind, detail);
        return false;
    }
}
