using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Runs.Upgrades;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.Planning;

/// <summary>A run before anything is started or written: what its options come to.</summary>
/// <param name="Options">Of a cluster that runs already: as its nodes say them.</param>
/// <param name="Notes">What the user should know of how options and workload were read.</param>
/// <param name="CodecKernel">Of the erasure code in clients; null for systems without one.</param>
internal sealed record PreparedRun(
    RunOptions Options, WorkloadSpec Workload, FaultPlan Plan, IReadOnlyList<string> Notes, string? CodecKernel)
{
    public string FaultWord => Options.UpgradeTo is not null ? PhaseNames.Upgrade
        : Plan.Faults.Count == 0 ? "healthy" : string.Concat(Words());

    /// <summary>
    /// Prepares a run; asks the nodes of a cluster that runs already. Throws what the run would end with.
    /// </summary>
    public static async Task<PreparedRun> OfAsync(RunOptions options, CancellationToken cancel)
    {
        if (options.Kind == ClusterKind.Attach)
        {
            options = await Attachment.ResolveAsync(options, cancel).ConfigureAwait(false);
        }
        else if ((options.NodeImage ?? options.System.Image) is null && options.System.Missing is { } missing)
        {
            throw new Clusters.ClusterStartException(missing);
        }

        await BuildFormats.RequireAsync(options, cancel).ConfigureAwait(false);
        var (workload, warnings) = WorkloadChoice.Resolve(
            WithOperationCount(options), Environment.CurrentDirectory);
        List<string> notes = [.. warnings, .. options.Notes];
        if (options is { CleansUp: true, MayHoldOthersKeys: true, System.CanDelete: false })
        {
            notes.Add($"--clean-up will leave the records, since the client of {options.Strategy} cannot delete; "
                + "add client.delete to its description");
        }

        if (OsSupport.WhyIncomplete(options) is { } incomplete)
        {
            notes.Add(incomplete);
        }

        return new PreparedRun(
            options, workload, options.CompilePlan(), notes,
            options.System.Facts.Redundancy == Redundancy.ErasureCoding ? Clusters.CodecKernel.OfClients() : null);
    }

    /// <summary>Throws what would keep the cluster from starting, without starting anything.</summary>
    public Task CheckAsync(CancellationToken cancel)
    {
        RunNeeds.Require(Options, Workload);

        // The certificate is made for the run where none is given.
        return Clusters.ClusterFactory.CheckAsync(Options.Kind, Options.ForCluster(Plan) with
        {
            Certificates = Options.Certificates ?? (Options.Tls ? "" : null),
        }, cancel);
    }

    /// <summary>
    /// YCSB sizes the set of popular records by the inserts to come, so the operation count follows from rate
    /// and time unless the user gives one.
    /// </summary>
    private static RunOptions WithOperationCount(RunOptions options)
    {
        if (options.RatePerSecond is not { } rate || options.OperationCount is not null)
        {
            return options;
        }

        var count = (long)Math.Ceiling(rate * ((options.WarmupNanos + options.DurationNanos) / 1e9));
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
