using System.Globalization;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning.DataSets;
using Testbed.Harness.Stores.External;
using Testbed.Workloads;

namespace Testbed.Harness.Planning;

/// <summary>Looks at the store, and then turns a request into a plan. It starts and writes nothing.</summary>
internal static class RunPlanner
{
    /// <summary>Throws the same errors as the run would.</summary>
    public static async Task<RunPlan> PlanAsync(RunRequest request, CancellationToken cancel)
    {
        if (!request.Store.IsAttached && request.Place.Image is null && request.System.Launcher.Missing is { } missing)
        {
            throw new ClusterStartException(OfficialImages.Offer(request.System, missing));
        }

        if (request.Faults.UpgradeTo is { } next)
        {
            await BuildFormats.RequireAsync(request.Store, request.Place.NodeProgram, next, request.Time, cancel);
        }

        var script = AppPlan.Read(request);
        var run = await SurveyAsync(request, cancel);

        // Even a run with keys of its own needs the data set, which gives the store its size.
        var stored = run.Data.DataSet is null ? null : await FindDataSetAsync(run, cancel);
        using var guard = await run.OpenGuardAsync(cancel);
        var plan = Plan(run, stored, guard.Survey);
        if (plan.Store.Containers is not null)
        {
            await CheckContainersAsync(plan, cancel);
        }

        if (script is null)
        {
            return plan;
        }

        UsageException.ThrowIf(plan.Schedule.Faults.Any(fault => fault.Phase != FaultPhase.Measured),
            "--app is measured only beside faults in the measurement phase; move the other faults there", Flags.App);
        var app = await AppPlan.ReachAsync(script, plan.Request, cancel);
        return plan with { App = app, Notes = [.. plan.Notes, .. app.Describe(plan.Request)] };
    }

    /// <inheritdoc cref="StoreSurvey.FindAsync"/>
    public static async Task<SurveyedRun> SurveyAsync(RunRequest request, CancellationToken cancel)
    {
        var store = await StoreSurvey.FindAsync(
            request.Store, request.Place, request.UserPlatform, request.Faults.AreAsked, request.Time, cancel);
        return new SurveyedRun(request, store.WithUsualSetting(request.Data.Workload.HasTransactions));
    }

    /// <summary>Returns the facts that the request's faults need, or null if they need no survey.</summary>
    public static async Task<StoreFacts?> SurveyForFaultsAsync(RunRequest request, CancellationToken cancel) =>
        request.AwaitsSurvey ? (await SurveyAsync(request, cancel)).Store : null;

    /// <summary>Throws if the cluster would fail to start. Does not start anything.</summary>
    public static Task CheckStartAsync(RunPlan plan, CancellationToken cancel)
    {
        plan.RequireRoom();

        // If no certificate is given, the run generates one.
        return ClusterFactory.CheckAsync(plan.Place.Kind, plan.ForCluster(plan.Schedule) with
        {
            Certificates = plan.Place.Certificates ?? (plan.Place.Tls ? "" : null),
        }, cancel);
    }

    private static RunPlan Plan(SurveyedRun run, DataSet? stored, SpaceSurvey space)
    {
        if (run.Request.AwaitsSurvey)
        {
            run = run with { Request = FaultRules.Resolve(run.Request, run.Store) };
        }

        var dataSet = DataSetRules.WhyNot(run.Data.Workload) is null ? stored : null;
        run = FitToSpace(run, WorkloadOf(run.Data, dataSet), space);
        var throttle = ArbiterRate.LimitOf(run.Store, run.Faults);
        run = run.Noting(ArbiterRate.Warning(run.Load, throttle)).With(ArbiterRate.Lowered(run.Load, throttle));
        run = WithFreshWrites(run, WorkloadOf(run.Data, dataSet));
        run = FitToDistance(run);
        var counted = WithOperationCount(run.Request);
        var workload = WorkloadOf(counted.Data, dataSet);
        var schedule = run.Request.CompileFaults(run.Store);
        foreach (var warning in NetworkRules.Warnings(run.Network, run.System, schedule))
        {
            run = run.Noting("WARNING: " + warning);
        }

        if (run.Place.HasService && schedule.Faults.Any(fault => fault.Kind == FaultKinds.Partition))
        {
            run = run.Noting("a partition adds an ephemeral container to the Pod; it exits afterwards, but Kubernetes "
                + "lists it until the Pod is replaced");
        }

        UsageException.ThrowIf(dataSet is not null && schedule.Faults.Any(fault => fault.Phase == FaultPhase.Load),
            "--fault: a run on a data set has no load phase; choose another phase, or omit --data-set", Flags.Fault);
        List<string> notes = [.. counted.Data.Warnings, .. NotesOf(run, workload)];
        if (run.Store.IsAttached)
        {
            UsageException.ThrowIf(workload.FillsMisses && run.System.BuiltIn is null && !run.Data.AllowsEvictions,
                $"workload {workload.Name} is meant to make the store evict keys, which may be those of other applications; "
                + "add --allow-evictions if the store holds nothing that you need", Flags.Workload);
            var writes = RunSize.Planned(run.Load, workload, sharesRecords: dataSet is not null).Writes;
            run = run.Admitting(writes, space);
            notes.Add(SpaceFit.Announce(run.Store, writes, space));
            if (run.Faults.Failovers > 0 && !run.Load.IsDurationChosen)
            {
                var longest = run.Load.WithDuration(FailoverPlan.LimitNanos(run.Faults, run.Load));
                var most = RunSize.Planned(longest, workload, sharesRecords: dataSet is not null).Writes;
                notes.Add("if the run reaches its limit, it " + SpaceFit.Announce(run.Store, most, space));
            }
        }

        return new RunPlan(run, workload, schedule)
        {
            DataSet = dataSet, Notes = [.. notes.Concat(run.Adjustments).Select(run.Store.NameTunnels)],
        };
    }

    /// <summary>Reads the description of a run's data set, and throws if it is missing or incomplete.</summary>
    private static async Task<DataSet> FindDataSetAsync(SurveyedRun run, CancellationToken cancel)
    {
        await using var store = await run.ConnectToDataSetAsync(cancel);
        return DataSetRules.RequireLoaded(store.Name, await store.ReadAsync(cancel));
    }

    /// <summary>Makes the default load small if the free space is unknown.</summary>
    private static SurveyedRun FitToSpace(SurveyedRun run, WorkloadSpec workload, SpaceSurvey space)
    {
        run = run.Noting(space.Warning);

        // The runs of a series must have equal loads, whatever their stores report.
        if (!run.Context.IsSingle)
        {
            return run;
        }

        run = run.With(SpaceFit.SmallRate(run.Load, workload, space));
        return run.Data.DataSet is null ? run.With(SpaceFit.FewRecords(run.Data, space)) : run;
    }

    private static SurveyedRun WithFreshWrites(SurveyedRun run, WorkloadSpec workload)
    {
        var store = SideWritePlan.AddTo(run.Store, run.Faults, workload);
        if (!store.HasSideWrites)
        {
            return run;
        }

        var connections = ConnectionPlan.Of(run.Load, store, workload).Fresh;
        return run.Noting(SideWritePlan.Describe(store, connections)) with { Store = store };
    }

    private static SurveyedRun FitToDistance(SurveyedRun run)
    {
        if (run.Store.Distance is not { } distance)
        {
            return run;
        }

        run = run.With(DistanceFit.OfTimeout(distance, run.Store, run.Load, run.Data.Workload));
        return run.With(DistanceFit.OfLoad(distance, run.Store, run.Load, run.Data.Workload, run.Context.IsSingle));
    }

    private static WorkloadSpec WorkloadOf(DataSettings data, DataSet? dataSet) =>
        dataSet is null ? data.Workload : DataSetRules.Fit(data, dataSet);

    private static List<string> NotesOf(SurveyedRun run, WorkloadSpec workload)
    {
        List<string> notes = [.. run.Store.NodeNotes, .. run.Request.Spec.Notes];
        if (run.Faults.Failovers > 0)
        {
            notes.Add(FailoverPlan.Describe(run.Faults, run.Load, run.Store));
        }
        else if (run.Context.IsSingle && SlowFailover.WhyNoWait(run.Faults, run.Store) is { } why)
        {
            notes.Add(why);
        }

        if (run.Network is { } network)
        {
            notes.AddRange(NetworkRules.Survival(network.Sites, run.Store));
        }
        else if (run.Store.Distance is { } distance)
        {
            notes.Add($"the round trip to the store is {Units.Micros(distance.RoundTrip.TotalMicroseconds)}");
        }

        if (run is { Data.CleansUp: true, Store.MayHoldOthersKeys: true, System.Client.CanDelete: false })
        {
            notes.Add($"the run's keys will stay in the store, because the {run.System.Name} client does not support deletes; "
                + "add client.delete to the store description");
        }

        if (OsSupport.WhyIncomplete(run.Store, run.Place) is { } incomplete)
        {
            notes.Add(incomplete);
        }

        if (DataSetRules.OwnKeysNote(run.Data, workload) is { } ownKeys)
        {
            notes.Add(ownKeys);
        }

        return notes;
    }

    /// <summary>Refuses faults that could do lasting harm to the user's containers.</summary>
    private static async Task CheckContainersAsync(RunPlan plan, CancellationToken cancel)
    {
        var options = plan.ForCluster(plan.Schedule);
        try
        {
            await plan.Request.UserPlatform!.CheckAsync(plan.Store.Containers!, options, cancel);
        }
        catch (UsageException e) when (plan.Place.HasService)
        {
            throw new UsageException($"{e.Message}, or use {await OtherFaultAsync(plan, cancel)} instead");
        }

        if (options.Faults.Any(kind => MayEraseData(plan, kind)))
        {
            var why = plan.System.Client.Kind?.Server?.IsCache is null ? "" : " (it has no append-only file)";
            throw new UsageException($"this store keeps writes only in memory{why}, so ending a node can erase your own data; "
                + $"use {await OtherFaultAsync(plan, cancel)}, or accept that with --allow-outage");
        }
    }

    // Unlike a kill, a deletion lets the server flush its log or write a snapshot.
    private static bool MayEraseData(RunPlan plan, FaultKind kind) =>
        plan.Store.IsInMemory && kind.EndsNode && !plan.Faults.AllowOutage
        && (kind != FaultKinds.Delete || plan.Store.LosesAtShutdown
            || plan.Store.Containers?.Pods is { MayEndAbruptly: true });

    /// <summary>Names a way to cause a failover that would pass the same checks.</summary>
    private static async Task<string> OtherFaultAsync(RunPlan plan, CancellationToken cancel)
    {
        FaultKind[] kinds = plan.Place.HasService ? [FaultKinds.Delete, FaultKinds.Pause] : [FaultKinds.Pause];

        // Without a node that could take over, a sequence of failovers can only measure restarts.
        var needsRestart = plan.Schedule.IsSequence && plan.Store.Nodes == 1;
        foreach (var kind in kinds.Where(kind => !MayEraseData(plan, kind) && (kind.EndsNode || !needsRestart)))
        {
            try
            {
                var options = plan.ForCluster(plan.Schedule) with { Faults = [kind] };
                await plan.Request.UserPlatform!.CheckAsync(plan.Store.Containers!, options, cancel);
                return plan.Schedule.IsSequence ? $"--failover-by {kind}" : $"the fault {kind}";
            }
            catch (UsageException)
            {
                // The containers do not allow this one either.
            }
        }

        return "--trigger with a command of your own";
    }

    /// <summary>
    /// Derives the operation count from rate and duration unless the user gave one. YCSB needs the expected number of
    /// inserts to size the set of popular records.
    /// </summary>
    private static RunRequest WithOperationCount(RunRequest request)
    {
        if (request.Load is not { Shape: { IsPaced: true } open, OperationCount: null })
        {
            return request;
        }

        var count = (long)Math.Ceiling(open.OperationsIn(request.Load.ExpectedNanos));
        var properties = new Dictionary<string, string>(request.Data.Properties)
        {
            ["operationcount"] = count.ToString(CultureInfo.InvariantCulture),
        };
        return request.With(request.Spec.With(Flags.Properties, properties));
    }
}
