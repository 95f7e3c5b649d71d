using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning.DataSets;
using Testbed.Workloads;

namespace Testbed.Harness.Planning;

/// <summary>Resolves a spec into a request: fills in defaults, and checks what needs no running store.</summary>
internal static class RunResolver
{
    /// <summary>
    /// The default rate for scans and for traffic through the Kubernetes API server. A scan reads about 50 records, so
    /// 200 scans/s cost more than 2,000 other operations. At 2,000 ops/s through the API server of a small cluster,
    /// half of the requests timed out.
    /// </summary>
    private const double LowRate = 200;

    /// <summary>
    /// The default rate for failovers through a relay Pod. It times an outage to 20 ms, and leaves a small cluster's
    /// API server the capacity that the failover itself needs.
    /// </summary>
    private const double RelayRate = 50;

    /// <summary>
    /// The default number of closed-loop clients for transactions. Anomalies need overlapping transactions. At a fixed
    /// rate they either rarely overlap or pile up behind locks; a closed loop keeps this many in flight on any machine.
    /// </summary>
    private const int TransactionClients = 10;

    private const long LongestWatchNanos = 24 * 3_600_000_000_000;

    /// <summary>The default duration of an upgrade run. Each node may take seconds to restart.</summary>
    private const long UpgradeNanos = 60_000_000_000;

    /// <summary>
    /// Resolves a run that stands alone. Only such a run takes its store's default rate, because the runs of a
    /// comparison must all have the same load.
    /// </summary>
    public static RunRequest ResolveSingle(RunSpec spec, RunContext context)
    {
        spec = ConnectionResolver.Resolve(spec, context.DirectoryPath);
        if (!spec.Has(Flags.Rate) && spec.Has(Flags.Strategy) && spec.Get(Flags.Strategy).DefaultRate is { } rate)
        {
            spec = spec.Derive(Flags.Rate, LoadShape.Of(rate));
        }

        return Resolve(spec, context with { IsSingle = true });
    }

    /// <summary>Resolves and validates a spec. Throws <see cref="UsageException"/> with one line per error.</summary>
    public static RunRequest Resolve(RunSpec spec, RunContext context)
    {
        spec = ConnectionResolver.Resolve(spec, context.DirectoryPath);
        var run = ResolveCluster(ThresholdFile.Load(spec, context.DirectoryPath), context);
        RunRules.CheckUpgrade(run);
        RunRules.CheckPlace(run);
        NetworkRules.Check(run.Store, run.Place);
        RunRules.CheckPlant(run);
        run = WithFailoverDefaults(run);
        if (!spec.IsExplicit(Flags.Records) && WorkloadFile.Shipped(run.Data.WorkloadName) is null)
        {
            // The workload file's record count overrides a command's default.
            run = run.With(run.Spec.Without(Flags.Records));
        }

        var workload = Blaming(run, Flags.In(Flags.OfWorkload), each => each.Data.Workload);
        run = WithLength(run.With(WithDefaults(run, workload)), workload);
        RunRules.CheckLoad(run, workload);
        DataSetRules.Check(run.Data, run.Store);
        RunRules.CheckLyingNode(run);
        FailoverPlan.Check(run.Faults, run.Load, workload, run.Store, run.Place);
        AppPlan.Check(run);
        FaultRules.CheckSyntax(run);
        return run.AwaitsSurvey ? run : FaultRules.Resolve(run, found: null);
    }

    /// <summary>Resolves and validates only the options needed to start the cluster.</summary>
    public static RunRequest ResolveCluster(RunSpec spec, RunContext context)
    {
        if (spec.Has(Flags.ImageTag) && !spec.Has(Flags.Cluster))
        {
            spec = spec.Derive(Flags.Cluster, ClusterKind.Docker);
        }

        var system = spec.Get(Flags.Strategy);
        var kind = spec.Get(Flags.Cluster);

        // Environment variables apply to many commands, so ignore those meant for another kind of cluster.
        Flag[] others =
        [
            .. RunRules.KubernetesFlagsWithoutEffect(spec),
            .. kind == ClusterKind.Attach ? [] : (Flag[])[Flags.Certificates, .. Flags.OfUserContainers],
            .. system.MaxNodes > 0 ? [] : (Flag[])[Flags.BasePort],
            .. system.Options.Count > 0 ? [] : Flags.OfStores
                .Where(own => spec.Get(own.Flag) == own.Option.Default).Select(own => own.Flag),
        ];
        spec = spec.Without([.. others.Where(flag => !spec.IsMeant(flag))]);
        if (system.BuiltIn is not null && kind is ClusterKind.Process or ClusterKind.Docker
            && context.NodeProgram is { } program
            && spec.OriginOf(Flags.NodeProgram) is null or { Kind: OriginKind.File })
        {
            spec = spec.Without(Flags.NodeProgram)
                .Derive(Flags.NodeProgram, Path.GetFullPath(program, context.DirectoryPath));
        }

        var run = new RunRequest(spec, context);
        RunRules.CheckCluster(run);
        return WithTlsDefault(run);
    }

    /// <summary>Enables TLS where other workloads or other machines can reach the nodes.</summary>
    private static RunRequest WithTlsDefault(RunRequest run)
    {
        var isExposed = run.Place.Kind == ClusterKind.Kubernetes || run.Place.PublishesBeyondLoopback;
        var applies = isExposed && run.System.BuiltIn is not null && !run.Spec.IsExplicit(Flags.Tls);
        return applies ? run.With(run.Spec.Derive(Flags.Tls, true)) : run;
    }

    /// <summary>Fills in the defaults that must be known before the workload is read.</summary>
    private static RunRequest WithFailoverDefaults(RunRequest run)
    {
        if (run.Faults.Failovers == 0)
        {
            return run;
        }

        var spec = run.Spec;
        if (run.Place.HasService && run.Faults.Trigger is null)
        {
            Default(Flags.FailoverBy, FaultKinds.Delete.Name);
        }

        Default(Flags.Workload, "set");
        Default(Flags.FailoverWait, FailoverPlan.DefaultWaitNanos(run.Store));
        Default(Flags.Duration, FailoverPlan.DefaultDurationNanos(run.Faults.Failovers));
        return run.With(spec);

        void Default<T>(Flag<T> flag, T value) => spec = spec.IsExplicit(flag) ? spec : spec.Derive(flag, value);
    }

    private static RunSpec WithDefaults(RunRequest run, WorkloadSpec workload)
    {
        var spec = run.Spec;
        var isOnKubernetes = run.Place.Kind == ClusterKind.Kubernetes;
        var isThroughApi = run.Place.HasService
            || (isOnKubernetes && run.Load.Generators == 0 && !run.Place.Kube.IsDirect(run.Place.NodeAccess));
        var isFast = run.Load.Shape.Peak > LowRate;
        Default(Flags.Rate, LoadShape.Of(LowRate), workload.ScanProportion > 0 || (isFast && isThroughApi));

        // A run of failovers may take many minutes, and each of its writes adds a record.
        var failoverRate = run.System.Client.Kind?.Server?.FailoverRate ?? (run.Place.HasService ? RelayRate : LowRate);
        Default(Flags.Rate, LoadShape.Of(failoverRate), run.Faults.Failovers > 0);
        Default(Flags.Rate, LoadShape.Max, workload.HasTransactions);
        Default(Flags.Clients, TransactionClients, workload.HasTransactions);
        Default(Flags.Duration, LongestWatchNanos, run.Load.UntilInterrupted);
        Default(Flags.Duration, UpgradeNanos, run.Faults.UpgradeTo is not null);
        Default(Flags.NodeProgram, spec.Get(Flags.UpgradeFrom), spec.Has(Flags.UpgradeFrom));
        return spec;

        void Default<T>(Flag<T> flag, T value, bool applies) =>
            spec = applies && !spec.IsExplicit(flag) ? spec.Derive(flag, value) : spec;
    }

    private static RunRequest WithLength(RunRequest run, WorkloadSpec workload)
    {
        if (StageRules.DurationOf(run.Load, run.Data, run.Faults) is { } ofStages)
        {
            run = run.With(run.Spec.Derive(Flags.Duration, ofStages));
        }

        var length = RunLength.Of(run.Load, run.Data, workload, run.Context.IgnoresFileLength);
        var spec = length.Nanos == run.Load.DurationNanos ? run.Spec : run.Spec.Derive(Flags.Duration, length.Nanos);
        if (length.Operations is { } limit)
        {
            spec = spec.Derive(LoadSettings.OperationCountFlag, limit);
        }

        return run.With(spec.WithNotes([.. run.Spec.Notes, .. length.Notes]));
    }

    /// <summary>
    /// Runs a validation and, if it fails, determines which options caused the error. It retries without each option in
    /// <paramref name="suspects"/> and reports those whose removal fixes the error, or all of them if none does.
    /// </summary>
    public static T Blaming<T>(RunRequest run, Flag[] suspects, Func<RunRequest, T> check)
    {
        try
        {
            return check(run);
        }
        catch (Exception e) when (e is FaultPlanException or UsageException { About: [] })
        {
            var guilty = Array.FindAll(suspects, PassesWithout);
            throw new UsageException(e.Message, guilty.Length > 0 ? guilty : suspects);
        }

        bool PassesWithout(Flag flag)
        {
            try
            {
                _ = check(run.With(run.Spec.Without(flag)));
                return true;
            }
            catch (Exception e) when (e is FaultPlanException or UsageException)
            {
                return false;
            }
        }
    }
}
