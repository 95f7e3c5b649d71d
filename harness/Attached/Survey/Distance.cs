using System.Text;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Faults;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores.External;
using Testbed.Operations;

namespace Testbed.Harness.Attached.Survey;

/// <summary>How far away a store is, and how many connections it has to spare.</summary>
/// <param name="RoundTrip">The round trip to the farthest node that serves the load.</param>
/// <param name="Farthest">The round trip to the farthest of all nodes.</param>
/// <param name="FreeConnections">The further connections that the server would grant, or null if unknown.</param>
internal sealed record Distance(TimeSpan RoundTrip, TimeSpan Farthest, long? FreeConnections)
{
    /// <summary>The connections that the harness takes of a pooler: a quarter of PgBouncer's default pool.</summary>
    private const int PoolerConnections = 5;

    public const int SmallestPool = 2;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <summary>The program that limits the connections.</summary>
    public EntranceKind LimitedBy { get; init; }

    /// <summary>The logins of the trial that a preview has left out, or 0.</summary>
    public long UntriedLogins { get; init; }

    /// <summary>True if a pooler is in front of the server. It may have far fewer connections than that.</summary>
    public bool IsPooled => LimitedBy == EntranceKind.Pooler;

    /// <summary>The further connections that are known to be granted, or null if unknown.</summary>
    public long? CertainConnections =>
        IsPooled ? Math.Min(FreeConnections ?? long.MaxValue, ConnectionPolicy.PoolerTrialLogins) : FreeConnections;

    /// <summary>Returns the connections that the smallest pools need, with those that watch the node.</summary>
    public static int FewestConnections(int pools) => pools * (SmallestPool + 1);

    /// <summary>
    /// Returns the size of each pool if the harness may have this many connections. The probes have one of them, and
    /// each pool has one more with which it watches the node.
    /// </summary>
    public static int PoolWithin(long connections, int pools) =>
        (int)Math.Clamp(((connections - 1) / pools) - 1, SmallestPool, int.MaxValue);

    /// <summary>Returns the size of each pool that leaves others half of the free connections, or more.</summary>
    public int PoolLimit(int pools)
    {
        var half = FreeConnections / 2 ?? long.MaxValue;
        return PoolWithin(IsPooled ? Math.Min(half, PoolerConnections) : half, pools);
    }

    /// <summary>
    /// Returns the distance that a run's own network adds, or null if it adds none. An operation may go to the farthest
    /// node, and from there to another.
    /// </summary>
    public static Distance? Of(SiteNetwork? network) => network?.Distances is null ? null
        : new(network.FarthestFromClients, network.FarthestFromClients + network.FarthestBetweenNodes, null);

    /// <summary>Measures all nodes. Returns null if the client cannot, or if no node responds.</summary>
    public static async Task<Distance?> MeasureAsync(
        StoreSetup store, ExternalProbe probe, CancellationToken cancel)
    {
        var client = store.System.Client;
        var kind = client.Kind!;
        var time = probe.Time;
        var asked = await Task.WhenAll(store.AttachTo.Select(address =>
        {
            if (kind.OpenQueries is not null)
            {
                return OrNullAsync(limit => AskAsync(probe.DriverAt(address), time, limit), time, cancel);
            }

            var readsCheaply = kind.HasDescribedRequests;
            return readsCheaply ? OrNullAsync(_ => ReadAsync(store, address, time), time, cancel)
                : Task.FromResult<Node?>(null);
        }));
        var nodes = asked.OfType<Node>().ToList();
        if (nodes.Count == 0)
        {
            return null;
        }

        var usesAll = client.ReadsReplicas || nodes.TrueForAll(node => node.IsStandby);
        var used = nodes.FindAll(node => usesAll || !node.IsStandby);

        // The trials of several proxies in front of one server would together fill it, so the nodes take turns.
        List<SpareConnections?> spare = [];
        foreach (var driver in used.Select(node => node.Driver).OfType<INodeQueries>())
        {
            var reported = await OrNullAsync(driver.FreeConnectionsAsync, time, cancel);
            if (reported is { TrialLogins: > 0 } && !store.IsPreview)
            {
                spare.Add(await OrNullAsync(limit => driver.TryLimitAsync(reported, limit), time, cancel));
            }
            else
            {
                spare.Add(reported);
            }
        }

        var entrance = spare.Max(each => each?.LimitedBy) ?? EntranceKind.Server;
        return new Distance(
            used.Max(node => node.RoundTrip), nodes.Max(node => node.RoundTrip), spare.Min(each => each?.Count))
        {
            LimitedBy = used.Exists(node => node.IsPooler) ? EntranceKind.Pooler : entrance,
            UntriedLogins = spare.Max(each => each?.TrialLogins) ?? 0,
        };
    }

    private static async Task<Node?> AskAsync(INodeQueries driver, TimeProvider time, CancellationToken cancel)
    {
        var roundTrip = await driver.RoundTripAsync(cancel);
        var survey = await OrNullAsync(driver.SurveyAsync, time, cancel);
        return new Node(roundTrip, survey is { WriteGroup: null }, driver, survey?.IsPooler == true);
    }

    /// <summary>Times reads of a key that is never written, for clients that have no cheaper request.</summary>
    private static async Task<Node?> ReadAsync(StoreSetup store, string address, TimeProvider time)
    {
        var options = new KvClientOptions { Strategy = store.System.Name, Nodes = [address], Seed = 0 };
        await using var client = store.System.Client.Connect(options, store.Settings);
        var key = Encoding.UTF8.GetBytes("testbed-round-trip");
        var roundTrip = await RoundTrips.MeasureAsync(time, async () =>
        {
            var read = await client.GetAsync(key, ConnectionPolicy.FirstLoginPatience);
            if (read.Outcome is not (Outcome.Ok or Outcome.NotFound))
            {
                throw new IOException(read.Reason);
            }
        });
        return new Node(roundTrip, IsStandby: false, Driver: null, IsPooler: false);
    }

    // A user may lack the right to ask. The run itself reports every error that matters.
    private static async Task<T?> OrNullAsync<T>(
        Func<CancellationToken, Task<T?>> ask, TimeProvider time, CancellationToken cancel)
    {
        using var limit = new TimeLimit(Patience, time, cancel);
        try
        {
            return await ask(limit.Token).WaitAsync(limit.Token);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            cancel.ThrowIfCancellationRequested();
            return default;
        }
    }

    private sealed record Node(TimeSpan RoundTrip, bool IsStandby, INodeQueries? Driver, bool IsPooler);
}
