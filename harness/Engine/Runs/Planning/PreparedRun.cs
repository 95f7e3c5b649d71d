using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Runs.DataSets;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Runs.Upgrades;
using Testbed.Harness.Systems.External;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.Planning;

/// <summary>The resolved options, workload and fault plan of a run, before anything is started or written.</summary>
/// <param name="Options">The options. For an attached cluster they include the settings that the nodes report.</param>
/// <param name="Notes">Messages that tell the user how the options and workload were interpreted.</param>
/// <param name="CodecKernel">The clients' erasure-coding kernel, or null for stores without erasure coding.</param>
internal sealed record PreparedRun(
    RunOptions Options, WorkloadSpec Workload, FaultPlan Plan, IReadOnlyList<string> Notes, string? CodecKernel)
{
    /// <summary>The data set that the run uses, or null if it loads its own records.</summary>
    public DataSet? DataSet { get; private init; }

    public string FaultWord => Options switch
    {
        { UpgradeTo: not null } => PhaseNames.Upgrade,
        _ when Plan.Faults.Count > 0 => string.Concat(Words()),

        // The directory is named before the run, and somebody else may take an attached store down.
        { MayHoldOthersKeys: true } => "attached",
        _ => "healthy",
    };

    /// <summary>
    /// Prepares a run, querying the nodes if the cluster is attached. Throws the same errors as the run would.
    /// </summary>
    public static async Task<PreparedRun> OfAsync(RunOptions options, CancellationToken cancel)
    {
        if (options.Kind == ClusterKind.Attach)
        {
            options = await Attachment.ResolveAsync(options, cancel);
            options = await ContainerPlan.ResolveAsync(options, cancel);
        }
        else if ((options.NodeImage ?? options.System.Launcher.Image) is null
            && options.System.Launcher.Missing is { } missing)
        {
            throw new Clusters.ClusterStartException(OfficialImages.Offer(options.System, missing));
        }

        await BuildFormats.RequireAsync(options, cancel);

        // Even a run with keys of its own needs the data set, which gives the store its size.
        var stored = options.DataSet is null ? null : await DataSetRun.FindAsync(options, cancel);
        var asked = WorkloadChoice.Resolve(options, Environment.CurrentDirectory).Spec;
        var dataSet = DataSetRules.SharesRecords(options, asked) ? stored : null;
        var space = await SpaceFit.OfRunAsync(
            options, dataSet is null ? asked : DataSetRules.Fit(options, dataSet), cancel);
        var fitted = DistanceFit.Of(space.Options);
        options = fitted.Options;
        var (workload, warnings) = WorkloadChoice.Resolve(
            WithOperationCount(options), Environment.CurrentDirectory);
        List<string> notes = [.. warnings, .. options.Notes, .. fitted.Notes];
        if (options is { CleansUp: true, MayHoldOthersKeys: true, System.Client.CanDelete: false })
        {
            notes.Add($"--clean-up has no effect because the {options.Strategy} client does not support deletes; "
                + "add client.delete to the store description");
        }

        if (OsSupport.WhyIncomplete(options) is { } incomplete)
        {
            notes.Add(incomplete);
        }

        var plan = options.CompilePlan();
        if (dataSet is not null)
        {
            UsageException.ThrowIf(plan.Faults.Any(fault => fault.Phase == FaultPhase.Load),
                "--fault: a run on a data set has no load phase; choose another phase, or omit --data-set", Flags.Fault);
            workload = DataSetRules.Fit(WithOperationCount(options), dataSet);
        }
        else if (options.DataSet is not null)
        {
            if (options.System.Client.CanDelete)
            {
                options = options.With(options.Spec.Derive(Flags.CleanUp, true));
            }

            notes.Add(DataSetRules.OwnKeysNote(options, workload)!);
        }

        if (options.Kind == ClusterKind.Attach)
        {
            UsageException.ThrowIf(
                workload.FillsMisses && !options.System.UsesBundledNode && !options.AllowsEvictions,
                $"workload {workload.Name} is meant to make the store evict keys, which may be those of other applications; "
                + "add --allow-evictions if the store holds nothing that you need", Flags.Workload);
            space = space.Admit(options, RunSize.Planned(options, workload).Writes);
            options = space.Options;
            notes.AddRange(space.Notes);
        }

        return new PreparedRun(
            options, workload, plan, notes,
            options.System.Facts.Redundancy == Redundancy.ErasureCoding ? Clusters.CodecKernel.OfClients() : null)
        {
            DataSet = dataSet,
        };
    }

    /// <summary>Throws if the cluster would fail to start. Does not start anything.</summary>
    public Task CheckAsync(CancellationToken cancel)
    {
        RunNeeds.Require(Options, Workload);

        // If no certificate is given, the run generates one.
        return Clusters.ClusterFactory.CheckAsync(Options.Kind, Options.ForCluster(Plan) with
        {
            Certificates = Options.Certificates ?? (Options.Tls ? "" : null),
        }, cancel);
    }

    /// <summary>
    /// Derives the operation count from rate and duration unless the user gave one. YCSB needs the expected number of
    /// inserts to size the set of popular records.
    /// </summary>
    private static RunOptions WithOperationCount(RunOptions options)
    {
        if (options.Shape is not LoadShape.Open open || options.OperationCount is not null)
        {
            return options;
        }

        var count = (long)Math.Ceiling(open.OperationsIn(options.WarmupNanos + options.ExpectedNanos));
        var properties = new Dictionary<string, string>(options.Properties)
        {
            ["operationcount"] = count.ToString(CultureInfo.InvariantCulture),
        };
        return options.With(options.Spec.With(Flags.Properties, properties));
    }

    private IEnumerable<string> Words()
    {
        var asked = Options.Faults;
        return from fault in ((string Word, int Count)[])
                   [("kill", asked.Kill), ("pause", asked.Pause), ("faults", asked.Faults.Count)]
               where fault.Count > 0
               select string.Create(CultureInfo.InvariantCulture, $"{fault.Word}{fault.Count}");
    }
}
