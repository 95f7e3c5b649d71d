using Testbed.Clients;
using Testbed.Evaluation;

namespace Testbed.Harness.Attached.Survey;

/// <summary>The space of one server of an attached store, before the harness writes to it.</summary>
internal sealed record ServerSpace(string Address, StoreSpace Space)
{
    /// <summary>A bound for the writes that pass between two readings, however large and many they are.</summary>
    private const long MaxUnreportedBytes = 128 << 20;

    /// <summary>
    /// The free space that stays for other applications. Where the harness's writes stay until somebody compacts, a
    /// part of the limit stays too, or else run after run would take nearly all of it.
    /// </summary>
    public long ReserveBytes => Math.Max(
        (Space.FreeBytes ?? 0) / 4, Space.Limit is { WhenFull: WhenFull.StaysReadOnly } limit ? limit.Bytes / 10 : 0);

    /// <summary>Returns the space that a load at full speed may use up before a reading shows it.</summary>
    public static long UnreportedBytes(WritePlan plan, SpaceCost cost) => !plan.IsOpenEnded(cost) ? 0
        : (long)Math.Min(plan.BytesPerOperation(cost) * plan.FastClients * cost.UnreportedWrites, MaxUnreportedBytes);

    /// <summary>Names the free space and the limit, and says what a full server does.</summary>
    public static string Describe(StoreSpace space)
    {
        var harm = space.Limit!.WhenFull switch
        {
            WhenFull.Evicts => "evicts the keys of other applications",
            WhenFull.StaysReadOnly => "stays read-only for all applications",
            WhenFull.Crashes => "may crash",
            _ => "refuses the writes of other applications",
        };
        return $"{Units.Bytes(space.FreeBytes)} of {Units.Bytes(space.Limit.Bytes)} free ({space.Limit.Name}), and {harm} when it is full";
    }
}

/// <param name="MaxInFlight">The most operations in flight that fit, or null if they take no space.</param>
internal sealed record SpaceGrant(int? MaxInFlight, IReadOnlyList<string> Warnings);

/// <summary>The space of an attached store's servers. Decides whether planned writes fit.</summary>
/// <param name="Shards">The number of servers that divide the records among them.</param>
internal sealed record SpaceSurvey(IReadOnlyList<ServerSpace> Servers, int Shards = 1)
{
    /// <summary>
    /// The time for which a store must be able to keep all updates. It may discard older ones; Kubernetes, for example,
    /// compacts etcd this often.
    /// </summary>
    private const long RetentionNanos = 300_000_000_000;

    /// <summary>An open loop needs space for the operations that arrive during a pause of this length.</summary>
    private const double PauseSeconds = 0.02;

    private const int MinInFlight = 4;

    /// <summary>Says that the free space is unknown, and why. Null if it is known for all servers.</summary>
    public string? Warning => Servers.FirstOrDefault(server => server.Space.Doubt is not null) is { } doubtful
        ? $"WARNING: the free space of {doubtful.Address} is unknown, because {doubtful.Space.Doubt}; "
            + "make sure that the load fits beside your own data"
        : null;

    /// <summary>Returns the cost of the plan's operations, or null if no server is guarded.</summary>
    public SpaceCost? CostOf(WritePlan plan) => Servers.Count == 0 ? null : Servers[0].Space.CostOf(plan.Record);

    /// <summary>Throws <see cref="UsageException"/> if the plan would take more than a server can spare.</summary>
    public SpaceGrant Admit(WritePlan plan)
    {
        List<int> inFlight = [];
        List<string> warnings = [];
        foreach (var server in Servers)
        {
            var (address, space) = server;
            UsageException.ThrowIf(space.Alarm is not null, $"{address} {space.Alarm}");
            if (space.FreeBytes is not { } free)
            {
                continue;
            }

            var cost = space.CostOf(plan.Record);
            var needs = NeedsOf(plan, cost);
            var spare = Math.Max(0, free - server.ReserveBytes);
            var left = spare - needs.Sum(need => need.Bytes);
            if (left < 0)
            {
                var largest = needs.MaxBy(need => need.Bytes)!;
                throw new UsageException(
                    $"{address} has {ServerSpace.Describe(space)}; the harness may take {Units.Bytes(spare)}, but needs "
                    + $"about {Units.Bytes(spare - left)}, mostly for {largest.Purpose}; {largest.Advice}{RemedyFor(space)}");
            }

            if (cost.InFlight > 0)
            {
                inFlight.Add((int)Math.Min(InFlightOf(plan) + (left / cost.InFlight), int.MaxValue));
            }

            if ((plan.UpdatesIn(plan.Nanos) - plan.UpdatesIn(RetentionNanos)) * cost.Update / Shards > left)
            {
                warnings.Add($"WARNING: the run will be stopped early unless {address} discards old revisions; it has {ServerSpace.Describe(space)}");
            }
        }

        return new SpaceGrant(inFlight.Count > 0 ? inFlight.Min() : null, warnings);
    }

    /// <summary>Throws <see cref="UsageException"/> if the tombstones of these records could fill a server.</summary>
    public void AdmitDeletes(long records, int keyBytes)
    {
        // A server that is already read-only needs the deletes before it can be compacted.
        foreach (var (address, space) in Servers.Where(server => server.Space.Alarm is null))
        {
            var needed = (double)records * space.CostOf(new MeanRecord(keyBytes, 0, IsStable: false)).Delete / Shards;
            if (needed > space.FreeBytes)
            {
                throw new UsageException($"{address} has {ServerSpace.Describe(space)}; even deleting the records takes "
                    + $"about {Units.Bytes(needed)}, so give it more space first{RemedyFor(space)}");
            }
        }
    }

    private static string RemedyFor(StoreSpace space) =>
        space.Limit!.WhenFull == WhenFull.StaysReadOnly ? "; to free space, compact and defragment the server" : "";

    /// <summary>Returns the number of operations that must be able to be in flight.</summary>
    private static double InFlightOf(WritePlan plan) => plan.Shape switch
    {
        null => 1,
        { Peak: { } peak } =>
            Math.Max(Math.Max(MinInFlight, plan.FastClients), Math.Ceiling(peak * PauseSeconds)),
        _ => plan.FastClients,
    };

    private Need[] NeedsOf(WritePlan plan, SpaceCost cost)
    {
        var slower = plan.FastClients > 0 ? "use fewer --clients" : "use a lower --rate";
        var retries = plan.Retries > 0 ? "fewer --retries, " : "";
        return
        [
            new((double)plan.Records * (cost.Insert + cost.Delete) / Shards, "the records", "use fewer --records or a smaller --value-size"),
            new(plan.UpdatesIn(RetentionNanos) * cost.Update / Shards, "the revisions that updates leave",
                $"use {retries}a lower --rate, a shorter --duration or a smaller --value-size"),
            new(InFlightOf(plan) * cost.InFlight, "the values in flight", slower + " or a smaller --value-size"),
            new(ServerSpace.UnreportedBytes(plan, cost), "the writes that pass before it can stop a load at full speed",
                "use a fixed --rate or fewer --clients"),
            new(cost.Fixed, "the server's buffers and logs", "free some space, or use another server"),
        ];
    }

    private sealed record Need(double Bytes, string Purpose, string Advice);
}
