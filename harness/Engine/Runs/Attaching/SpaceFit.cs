using Testbed.Clients;
using Testbed.Faults;
using Testbed.Harness.Load;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Systems;
using Testbed.Reports;
using Testbed.Workloads;

namespace Testbed.Harness.Runs;

/// <summary>The options of a run or a load, fitted to the free space of its store.</summary>
/// <param name="Notes">The lines that tell the user, before anything is written, what was found and changed.</param>
internal sealed record SpaceFit(RunOptions Options, SpaceSurvey Survey, IReadOnlyList<string> Notes)
{
    // The default load for a store whose free space is unknown.
    private const long SmallRecords = 1000;
    private const long SmallRecordsBytes = SmallRecords * 1024;
    private const double SmallBytesPerSecond = 500_000;
    private const int Smallest = 10;

    private static readonly string[] CountProperties = ["recordcount", "insertstart", "insertcount"];

    /// <summary>Opens the guard for an attached external store. For any other store, it guards nothing.</summary>
    public static Task<SpaceGuard> OpenGuardAsync(RunOptions options, CancellationToken cancel)
    {
        if (options is not { Kind: ClusterKind.Attach, System.File: { } file })
        {
            return SpaceGuard.OpenAsync([], open: null, options.AllowsEvictions, cancel);
        }

        Func<string, INodeQueries>? open = file.Client.Kind.OpenQueries is null
            ? null : address => file.Values(NodePlace.Of([address])).OpenQueries();
        return SpaceGuard.OpenAsync(options.AttachTo, open, options.AllowsEvictions, cancel);
    }

    /// <summary>Reads the store's space, and makes the default load small if it is unknown.</summary>
    public static async Task<SpaceFit> OfRunAsync(RunOptions options, WorkloadSpec workload, CancellationToken cancel)
    {
        using var guard = await OpenGuardAsync(options, cancel);
        var fit = Of(options, guard.Survey).WithSmallRate(workload);
        return options.DataSet is null ? fit.WithFewRecords(workload) : fit;
    }

    public static SpaceFit Of(RunOptions options, SpaceSurvey survey)
    {
        var fit = new SpaceFit(options, survey, []);
        return survey.Warning is { } warning ? fit.Noting(warning) : fit;
    }

    /// <summary>Lowers the default number of records if the free space is unknown.</summary>
    public SpaceFit WithFewRecords(WorkloadSpec workload)
    {
        var isChosen = Options.Spec.IsExplicit(Flags.Records) || CountProperties.Any(Options.Properties.ContainsKey);
        if (!MayShrink || isChosen || WorkloadChoice.IsFile(Options))
        {
            return this;
        }

        var records = Math.Clamp(SmallRecordsBytes / workload.MaxValueBytes, Smallest, SmallRecords);
        if (records >= workload.RecordCount)
        {
            return this;
        }

        return (this with { Options = Options.With(Options.Spec.Derive(Flags.Records, records)) })
            .Noting($"the default is only {Units.Count(records, "record")}, because the free space is unknown; --records sets more");
    }

    /// <summary>
    /// Throws <see cref="UsageException"/> if the writes or the connections do not fit. Otherwise announces the
    /// writes, and limits the operations in flight.
    /// </summary>
    /// <param name="options">The final options of the run.</param>
    public SpaceFit Admit(RunOptions options, WritePlan plan)
    {
        var grant = Survey.Admit(plan);
        var fit = new SpaceFit(options, Survey, [plan.Describe(PlaceOf(options), Survey.CostOf(plan)), .. Notes])
            .WithCluster(options.Cluster with { MaxInFlight = grant.MaxInFlight })
            .WithSpareConnections();

        // A limit above one second's operations hardly ever has an effect.
        if (plan.Shape is LoadShape.Open open
            && grant.MaxInFlight < Math.Min(open.Peak, LoadOptions.DefaultMaxInFlight))
        {
            fit = fit.Noting($"at most {Units.Count(grant.MaxInFlight!.Value, "operation")} are in flight, because their values take the server's memory");
        }

        return grant.Warnings.Take(1).Aggregate(fit, (each, warning) => each.Noting(warning));
    }

    /// <summary>The runs of a series must have equal loads, whatever their stores report.</summary>
    private bool MayShrink => Survey.Warning is not null && Options.Context.IsSingle;

    private static string PlaceOf(RunOptions options)
    {
        var servers = string.Join(", ", options.AttachTo);
        if (options.System.File is not { Client.Kind.Server: { } server } file)
        {
            return servers;
        }

        var values = file.Values(NodePlace.Of(options.AttachTo));
        var place = server.PlaceOf(
            name => file.Client.Expand(values, name).GetValueOrDefault(name) is [_, ..] text ? text : null);
        return TableLayout.Printable($"{place} at {servers}");
    }

    private SpaceFit WithSmallRate(WorkloadSpec workload)
    {
        if (!MayShrink || Options.Spec.IsExplicit(Flags.Rate) || Options.Shape is not LoadShape.Constant constant)
        {
            return this;
        }

        var plan = new WritePlan(workload, Records: 0);
        var fitting = SmallBytesPerSecond / plan.BytesPerOperation(Survey.CostOf(plan)!);
        var rate = Math.Max(1, Math.Floor(fitting / Smallest)) * Smallest;
        if (rate >= constant.Rate)
        {
            return this;
        }

        return (this with { Options = Options.With(Options.Spec.Derive(Flags.Rate, rate)) })
            .Noting($"the default rate is only {Units.Rate(rate)}, because writes use up space and the free space is unknown; --rate sets more");
    }

    private SpaceFit WithSpareConnections()
    {
        var settings = Options.System.File?.Client.Settings;
        if (Options.Context.Distance is not { } distance || settings?.ContainsKey(RoutingClient.PoolSetting) == true)
        {
            return this;
        }

        UsageException.ThrowIf(distance.HasNoneToSpare,
            $"the harness would take all free connections of the server or the user, which has {distance.FreeConnections}; "
            + "raise the limit, or add --client-setting pool_size=1 if no application needs them");
        return !distance.IsPooled ? this : Noting(
            "the limit of the pooler in front of the server is unknown, so the harness takes only a few connections; "
            + "--client-setting pool_size=N takes more");
    }

    /// <summary>Adds a note, which the summary repeats.</summary>
    private SpaceFit Noting(string note)
    {
        var cluster = Options.Cluster with { Notes = [.. Options.Cluster.Notes, note] };
        return WithCluster(cluster) with { Notes = [.. Notes, note] };
    }

    private SpaceFit WithCluster(ResolvedCluster cluster) =>
        this with { Options = Options.With(Options.Context with { RunningCluster = cluster }) };
}
