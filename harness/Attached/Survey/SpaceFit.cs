using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Harness.Load;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Workloads;

namespace Testbed.Harness.Attached.Survey;

/// <summary>Fits a run or a load to the free space of its store.</summary>
internal static class SpaceFit
{
    // The default load for a store whose free space is unknown.
    private const long SmallRecords = 1000;
    private const long SmallRecordsBytes = SmallRecords * 1024;
    private const double SmallBytesPerSecond = 500_000;
    private const int Smallest = 10;

    private static readonly string[] CountProperties = ["recordcount", "insertstart", "insertcount"];

    /// <summary>Opens the guard for an attached external store. For any other store, it guards nothing.</summary>
    public static Task<SpaceGuard> OpenGuardAsync(
        StoreSetup store, bool allowsEvictions, TimeProvider time, CancellationToken cancel)
    {
        if (store is not { IsAttached: true, System.Client: { NeedsSpaceGuard: true } client })
        {
            return SpaceGuard.OpenAsync([], open: null, allowsEvictions, time, cancel);
        }

        return SpaceGuard.OpenAsync(store.AttachTo, client.OpenQueries, allowsEvictions, time, cancel);
    }

    /// <summary>Lowers the default number of records if the free space is unknown.</summary>
    public static Adjustment? FewRecords(DataSettings data, SpaceSurvey space)
    {
        var workload = data.Workload;
        var isChosen = data.AreRecordsChosen || CountProperties.Any(data.Properties.ContainsKey);
        if (space.Warning is null || isChosen || data.IsFile)
        {
            return null;
        }

        var records = Math.Clamp(SmallRecordsBytes / workload.MaxValueBytes, Smallest, SmallRecords);
        if (records >= workload.RecordCount)
        {
            return null;
        }

        return Adjustment.Of(Flags.Records, records,
            $"the default is only {Units.Count(records, "record")}, because the free space is unknown; --records sets more");
    }

    /// <summary>Lowers the default rate if the free space is unknown.</summary>
    public static Adjustment? SmallRate(LoadSettings load, WorkloadSpec workload, SpaceSurvey space)
    {
        if (space.Warning is null || load.IsRateChosen || load.Shape.FixedRate is not { } usual)
        {
            return null;
        }

        var plan = new WritePlan(workload, Records: 0);
        var fitting = SmallBytesPerSecond / plan.BytesPerOperation(space.CostOf(plan)!);
        var rate = Math.Max(1, Math.Floor(fitting / Smallest)) * Smallest;
        if (rate >= usual)
        {
            return null;
        }

        return Adjustment.Of(Flags.Rate, LoadShape.Of(rate),
            $"the default rate is only {Units.Rate(rate)}, because writes use up space and the free space is unknown; --rate sets more");
    }

    /// <summary>
    /// Throws <see cref="UsageException"/> if the writes or the connections do not fit. Otherwise limits the
    /// operations in flight.
    /// </summary>
    public static (int? MaxInFlight, IReadOnlyList<string> Notes) Admit(
        StoreFacts store, LoadSettings load, WritePlan plan, SpaceSurvey space)
    {
        var grant = space.Admit(plan);
        List<string> notes = RequireSpareConnections(store, load) is { } pooler ? [pooler] : [];
        if (store.Distance is { UntriedLogins: > 0 and var logins })
        {
            notes.Add($"the run will first open up to {Units.Count(logins, "connection")} to find the limit of the proxy, pooler "
                + "or published port; other logins may then wait for 2 s, and a low limit changes this plan");
        }

        // A limit above one second's operations hardly ever has an effect.
        if (plan.Shape?.Peak is { } peak
            && grant.MaxInFlight < Math.Min(peak, LoadOptions.DefaultMaxInFlight))
        {
            notes.Add($"at most {Units.Count(grant.MaxInFlight!.Value, "operation")} are in flight, because their values take the server's memory");
        }

        return (grant.MaxInFlight, [.. notes, .. grant.Warnings.Take(1)]);
    }

    /// <summary>Returns the line that says how much will be written, and where.</summary>
    public static string Announce(StoreSetup store, WritePlan plan, SpaceSurvey space) =>
        plan.Describe(PlaceOf(store), space.CostOf(plan));

    private static string PlaceOf(StoreSetup store)
    {
        var servers = string.Join(", ", store.AttachTo);
        return store.System.Client.PlaceAt(store.AttachTo) is { } place
            ? TableLayout.Printable($"{place} at {servers}") : servers;
    }

    /// <summary>Returns a note if a pooler hides how many connections are free, and otherwise null.</summary>
    private static string? RequireSpareConnections(StoreFacts store, LoadSettings load)
    {
        var settings = store.System.Client.Settings;
        if (store.Distance is not { } distance || settings.ContainsKey(RoutingClient.PoolSetting))
        {
            return null;
        }

        var pools = load.PoolsPerNode + load.IdlePools;
        var fewest = Distance.FewestConnections(pools);
        var limit = distance.LimitedBy switch
        {
            EntranceKind.Pooler => "the pooler is known to have",
            EntranceKind.Proxy => "the proxy is known to have",
            _ => "the server or the user has",
        };
        var advice = pools > 1 ? "use fewer --connections or --generators" : "raise the limit";
        if (store.System.Client.KnownSettings.Contains(RoutingClient.PoolSetting))
        {
            advice += ", or add --client-setting pool_size=1 if no application needs them";
        }

        UsageException.ThrowIf(fewest >= distance.CertainConnections,
            $"the harness needs {fewest} more connections, and {limit} only {distance.CertainConnections} free connections; "
            + advice);
        return !distance.IsPooled ? null
            : "the limit of the pooler in front of the server is unknown, so the harness takes only a few connections; "
            + "--client-setting pool_size=N takes more";
    }
}
