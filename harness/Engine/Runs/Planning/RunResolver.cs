using Testbed.Faults;
using Testbed.Harness.Runs.Specs;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.Planning;

/// <summary>
/// Turns a spec into a run: works out what it leaves open, and applies <see cref="RunRules"/>.
/// </summary>
internal static class RunResolver
{
    /// <summary>
    /// A scan touches some 50 records, so 200 a second are more than 2,000 other operations. And of 2,000 a
    /// second through the API server of a small Kubernetes, half were not answered in time.
    /// </summary>
    private const double LowRate = 200;

    /// <summary>
    /// Anomalies need transactions that overlap. At a fixed rate they hardly do, or else pile up behind each other's
    /// locks; a closed loop keeps so many under way on any machine.
    /// </summary>
    private const int TransactionClients = 10;

    private const long DiskToFillBytes = 128L << 20;

    /// <summary>A node may take seconds to come back.</summary>
    private const long UpgradeNanos = 60_000_000_000;

    /// <summary>Throws <see cref="UsageException"/> with a line for each thing that is wrong.</summary>
    public static RunOptions Resolve(RunSpec spec, RunContext context)
    {
        var run = ResolveCluster(ThresholdFile.Load(spec, context.DirectoryPath), context);
        RunRules.CheckUpgrade(run);
        RunRules.CheckPlace(run);
        RunRules.CheckPlant(run);
        if (!spec.IsSaid(Flags.Records) && WorkloadFile.Shipped(run.Workload) is null)
        {
            // The file's own number comes before a command's default.
            run = run.With(run.Spec.Without(Flags.Records));
        }

        var workload = Blaming(
            run, each => WorkloadChoice.Resolve(each, context.DirectoryPath).Spec, Flags.In(Flags.OfWorkload));
        run = RunLength.Resolve(run.With(WithDefaults(run, workload)), workload);
        RunRules.CheckLoad(run, workload);
        if (RandomFaults.LevelOf(spec.Get(Flags.Chaos)) is { } level)
        {
            run = RandomFaults.Add(level, run);
        }

        var plan = Blaming(run, each => each.CompilePlan(), [Flags.Duration, .. Flags.Schedule]);
        var refusal = plan.Faults.Select(fault => FaultSupport.WhyNot(fault, run)).OfType<string>().FirstOrDefault();
        UsageException.ThrowIf(refusal is not null, $"--fault: {refusal}", Flags.Fault);
        RunRules.CheckThresholds(run, workload, plan);
        if (run.NodeDiskBytes is null && plan.Faults.Any(fault => fault.Kind == FaultKinds.DiskFull))
        {
            run = run.With(run.Spec.Derive(Flags.NodeDisk, DiskToFillBytes));
        }

        RunRules.CheckLyingNode(run);
        return run;
    }

    /// <summary>Only what it takes to start the cluster; throws likewise.</summary>
    public static RunOptions ResolveCluster(RunSpec spec, RunContext context)
    {
        var system = spec.Get(Flags.Strategy);
        var kind = spec.Get(Flags.Cluster);

        // Variables are set for many commands at once: those for another kind of cluster are passed over.
        Flag[] others =
        [
            .. kind == ClusterKind.Kubernetes ? [] : Flags.In(Flags.OfKubernetes),
            .. kind == ClusterKind.Attach ? [] : (Flag[])[Flags.Certificates],
            .. system.MaxNodes > 0 ? [] : (Flag[])[Flags.BasePort],
            .. system.UsesBundledNode ? [] : Flags.OfStores
                .Where(own => spec.Get(own.Flag) == own.Option.Default).Select(own => own.Flag),
        ];
        spec = spec.Without([.. others.Where(flag => !spec.IsMeant(flag))]);
        if (system.UsesBundledNode && kind is ClusterKind.Process or ClusterKind.Docker
            && context.NodeProgram is { } program
            && spec.OriginOf(Flags.NodeProgram) is null or { Kind: OriginKind.File })
        {
            spec = spec.Without(Flags.NodeProgram)
                .Derive(Flags.NodeProgram, Path.GetFullPath(program, context.DirectoryPath));
        }

        var run = new RunOptions(spec, context);
        RunRules.CheckCluster(run);
        return run;
    }

    private static RunSpec WithDefaults(RunOptions run, WorkloadSpec workload)
    {
        var spec = run.Spec;
        var isOnKubernetes = run.Kind == ClusterKind.Kubernetes;
        Default(Flags.Rate, LowRate, workload.ScanProportion > 0 || (run.RatePerSecond > LowRate
            && isOnKubernetes && run.Generators == 0 && !run.Kube.IsDirect(run.NodeAccess)));
        Default(Flags.Rate, double.PositiveInfinity, workload.HasTransactions);
        Default(Flags.Clients, TransactionClients, workload.HasTransactions);

        // Others may reach the nodes there, too.
        Default(Flags.Tls, true, isOnKubernetes && run.System.HasManagedTls);
        Default(Flags.Duration, UpgradeNanos, run.UpgradeTo is not null);
        Default(Flags.NodeProgram, spec.Get(Flags.UpgradeFrom), spec.Has(Flags.UpgradeFrom));
        return spec;

        void Default<T>(Flag<T> flag, T value, bool applies) =>
            spec = applies && !spec.IsSaid(flag) ? spec.Derive(flag, value) : spec;
    }

    /// <summary>
    /// For checks that know no options: what fails is blamed on the suspects without which it would pass, or
    /// else on all of them.
    /// </summary>
    private static T Blaming<T>(RunOptions run, Func<RunOptions, T> check, Flag[] suspects)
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
