using System.Globalization;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Load;
using Testbed.Harness.Options.Parts;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Planning;

/// <summary>The inputs of a <see cref="ConnectionPlan"/>.</summary>
/// <param name="Clients">The clients of a closed loop.</param>
internal sealed record ConnectionNeeds(LoadShape Shape, int Clients)
{
    public bool IsClosed => !Shape.IsPaced;

    /// <summary>The highest offered rate, or null if the store determines the rate.</summary>
    public double? Peak => Shape.Peak;

    /// <summary>True if the user typed the number of clients, and so asked for a connection for each.</summary>
    public bool AreClientsChosen { get; init; }

    /// <summary>The user's limit for reads and for writes, or null if the harness chooses.</summary>
    public int? PoolSize { get; init; }

    /// <summary>The number of independent store clients that share the load.</summary>
    public int Pools { get; init; } = 1;

    /// <summary>The number of further store clients, which only load and read back the records.</summary>
    public int IdlePools { get; init; }

    /// <summary>True if the run should also write over new connections.</summary>
    public bool WritesFresh { get; init; }

    public double ReadShare { get; init; }

    /// <summary>The mean number of round trips of an operation.</summary>
    public double Trips { get; init; } = 1;

    public Distance? Distance { get; init; }
}

/// <summary>The connections of each of a run's store clients.</summary>
/// <param name="Limit">The size of its pool.</param>
/// <param name="Open">The number that it opens before the measurement.</param>
/// <param name="ForReads">The number that writes must leave to the reads.</param>
/// <param name="MaxRate">The highest total rate that the connections carry without queueing.</param>
internal sealed record ConnectionPlan(int Limit, int Open, int ForReads, double MaxRate)
{
    /// <summary>The smallest pool for an attached store with room, so that a slow request does not fill it.</summary>
    private const int AttachedLimit = 64;

    /// <summary>The largest pool that the harness chooses for an open loop.</summary>
    private const int LargestLimit = 1024;

    /// <summary>Arrivals are random, so the pool needs this many times the mean use, plus its square root.</summary>
    private const double Headroom = 1.25;

    /// <summary>The time assumed for the server's own work on a request.</summary>
    private const double ServiceSeconds = 0.001;

    /// <summary>The most writes over new connections at once. More than one is needed only while some hang.</summary>
    private const int MostFresh = 4;

    /// <summary>The number of connections, beside all pools, that the writers beside the load may have open.</summary>
    public int Fresh { get; private init; }

    /// <summary>The most requests that loading and the final read may have in flight without queueing.</summary>
    public int MaxAtOnce { get; private init; } = int.MaxValue;

    /// <summary>
    /// A clause that says why the load gets too few connections, and what to do. Null if it does not.
    /// </summary>
    public string? Shortage { get; private init; }

    public static ConnectionPlan Of(LoadSettings load, StoreFacts store, WorkloadSpec workload)
    {
        var client = store.System.Client;
        var needs = NeedsOf(load, store, workload, client.Settings.GetValueOrDefault(RoutingClient.PoolSetting));
        if (client.KnownSettings.Contains(RoutingClient.PoolSetting))
        {
            return Of(needs);
        }

        var inFlight = LoadOptions.DefaultMaxInFlight * Math.Max(1, load.Generators);
        var rate = RateOf(inFlight, SecondsOf(needs));
        return new ConnectionPlan(PoolSize.DefaultTotal, 1, 1, rate)
        {
            Fresh = FreshOf(needs),
            Shortage = needs.Peak > rate ? "a generator has a limit of operations in flight; add --generators" : null,
        };
    }

    public static ConnectionPlan Of(ConnectionNeeds needs)
    {
        var seconds = SecondsOf(needs);
        var mean = needs.Peak * seconds / needs.Pools;
        var wanted = (int)Math.Ceiling(mean is { } inUse
            ? Math.Min((Headroom * inUse) + Math.Sqrt(inUse), LargestLimit) : (double)needs.Clients / needs.Pools);
        if (needs.PoolSize is { } each)
        {
            var busierKind = Math.Max(needs.ReadShare, 1 - needs.ReadShare);
            var rate = needs.Pools * RateOf(each, seconds * busierKind);
            var isShort = needs.IsClosed ? wanted * busierKind > each : needs.Peak > rate;
            return new ConnectionPlan(each, needs.IsClosed ? wanted : wanted + 1, 1, rate)
            {
                Fresh = FreshOf(needs),
                MaxAtOnce = each,
                Shortage = isShort ? $"pool_size is {each}; {Advice(needs, wanted)}" : null,
            };
        }

        var limit = Math.Min(Roomy(needs, wanted), Allowed(needs, wanted));
        var open = Math.Min(mean is null ? wanted : wanted + 1, limit);

        // Writes that wait for a standby must leave the reads what they need, and half of what nobody needs.
        var busy = Math.Min(mean ?? 0, limit / Headroom);
        var reading = (int)Math.Ceiling(1.1 * busy * needs.ReadShare);
        var spare = mean is null ? limit - wanted : (limit - wanted) / 2;
        var forReads = Math.Clamp(Math.Max(reading, spare), 1, limit - 1);
        var maxRate = needs.Pools * RateOf(limit, seconds);
        return new ConnectionPlan(limit, open, forReads, maxRate)
        {
            Fresh = FreshOf(needs),
            MaxAtOnce = limit - 1,
            Shortage = wanted > limit || needs.Peak > maxRate ? ShortageOf(needs, limit, wanted) : null,
        };
    }

    /// <summary>Returns the mean number of round trips of the run's operations.</summary>
    public static double TripsOf(LoadSettings load, StoreFacts store, WorkloadSpec workload) =>
        NeedsOf(load, store, workload, null).Trips;

    private static string ShortageOf(ConnectionNeeds needs, int limit, int wanted)
    {
        if (needs.Distance is { IsPooled: true })
        {
            return $"the harness takes only {limit} of a pooler's; if it can spare more, use --client-setting pool_size={wanted}";
        }

        if (limit == LargestLimit || needs.Distance?.FreeConnections is not { } free)
        {
            return $"the harness opens at most {limit} by itself; raise the client setting 'pool_size'";
        }

        return $"the harness takes at most half of the {LimitOwner(needs)}'s {free} free ones; {Advice(needs, wanted)}";
    }

    private static string LimitOwner(ConnectionNeeds needs) =>
        needs.Distance?.LimitedBy == EntranceKind.Proxy ? "proxy" : "server";

    private static string Advice(ConnectionNeeds needs, int wanted) =>
        wanted * needs.Pools >= needs.Distance?.FreeConnections
            ? $"for more connections, raise the {LimitOwner(needs)}'s limit"
            : $"for more connections, use --client-setting pool_size={wanted}";

    private static ConnectionNeeds NeedsOf(LoadSettings load, StoreFacts store, WorkloadSpec workload, string? poolSize)
    {
        double Share(OperationType type) => workload.Weights[(int)type] / workload.Weights.Sum();

        var twoTrips = Share(OperationType.ReadModifyWrite) + Share(OperationType.CompareAndSet);
        return new ConnectionNeeds(load.Shape, load.Clients)
        {
            AreClientsChosen = load.AreClientsChosen,
            PoolSize = int.TryParse(poolSize, CultureInfo.InvariantCulture, out var size) && size > 0 ? size : null,
            Pools = load.PoolsPerNode * (load.PinsClients ? Math.Max(1, store.Nodes) : 1),
            IdlePools = load.IdlePools,
            WritesFresh = store.HasSideWrites,
            ReadShare = (Share(OperationType.Read) + Share(OperationType.Scan) + twoTrips) / (1 + twoTrips),
            Trips = workload.HasTransactions ? workload.MaxTransactionSteps + 2 : 1 + twoTrips,
            Distance = store.Distance,
        };
    }

    /// <summary>Returns the size of a pool if the server sets no limit.</summary>
    private static int Roomy(ConnectionNeeds needs, int wanted)
    {
        if (needs.IsClosed)
        {
            // Clients take turns among the pools, so one pool may briefly have more than its share.
            var peak = Math.Min(needs.Clients, needs.Pools == 1 ? wanted : 2 * wanted);
            return peak + (peak / 4) + 1;
        }

        return needs.Distance is null ? PoolSize.DefaultTotal : Math.Clamp(2 * wanted, AttachedLimit, LargestLimit);
    }

    /// <summary>Returns the size of a pool that leaves the server's other users half of its free connections.</summary>
    private static int Allowed(ConnectionNeeds needs, int wanted)
    {
        if (needs.Distance is not { } distance)
        {
            return int.MaxValue;
        }

        var pools = needs.Pools + needs.IdlePools;
        var ceded = (FreshOf(needs) + pools - 1) / pools;

        // Nobody knows whether typed clients fit into a pooler.
        var isAsked = needs is { IsClosed: true, AreClientsChosen: true }
            && distance is { IsPooled: false, FreeConnections: { } free }
            && wanted + ceded < Distance.PoolWithin(free, pools);
        return Math.Max(distance.PoolLimit(pools) - ceded, isAsked ? wanted + 1 : 0);
    }

    /// <summary>Takes about a quarter of the connections that a pool could do without.</summary>
    private static int FreshOf(ConnectionNeeds needs)
    {
        var limit = needs.Distance?.PoolLimit(needs.Pools + needs.IdlePools) ?? int.MaxValue;
        var spare = limit - Distance.SmallestPool;
        return needs.WritesFresh && spare > 0 ? Math.Clamp(spare / 4, 1, MostFresh) : 0;
    }

    private static double SecondsOf(ConnectionNeeds needs) =>
        needs.Trips * ((needs.Distance?.RoundTrip.TotalSeconds ?? 0) + ServiceSeconds);

    /// <summary>Returns the rate that needs the given number of connections, with its headroom.</summary>
    private static double RateOf(int connections, double secondsEach)
    {
        var root = (Math.Sqrt(1 + (4 * Headroom * connections)) - 1) / (2 * Headroom);
        return root * root / secondsEach;
    }
}
