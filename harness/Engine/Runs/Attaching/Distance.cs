using System.Text;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Harness.Systems;
using Testbed.Harness.Systems.External;
using Testbed.Operations;

namespace Testbed.Harness.Runs;

/// <summary>How far away an attached store is, and how many connections it has to spare.</summary>
/// <param name="RoundTrip">The round trip to the farthest node that serves the load.</param>
/// <param name="Farthest">The round trip to the farthest of all nodes.</param>
/// <param name="FreeConnections">The further connections that the server would grant, or null if unknown.</param>
internal sealed record Distance(TimeSpan RoundTrip, TimeSpan Farthest, long? FreeConnections)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <summary>Measures all nodes. Returns null if the client cannot, or if no node responds.</summary>
    public static async Task<Distance?> MeasureAsync(
        ResolvedCluster cluster, SystemClient client, ExternalProbe probe, CancellationToken cancel)
    {
        var kind = client.Kind!;
        var asked = await Task.WhenAll(cluster.AttachTo.Select(address =>
        {
            if (kind.OpenQueries is not null)
            {
                return OrNullAsync(limit => AskAsync(probe.DriverAt(address), limit), cancel);
            }

            var readsCheaply = kind.HasDescribedRequests;
            return readsCheaply ? OrNullAsync(_ => ReadAsync(cluster, address), cancel) : Task.FromResult<Node?>(null);
        }));
        var nodes = asked.OfType<Node>().ToList();
        if (nodes.Count == 0)
        {
            return null;
        }

        var usesAll = client.ReadsReplicas || nodes.TrueForAll(node => node.IsStandby);
        var used = nodes.FindAll(node => usesAll || !node.IsStandby);
        return new Distance(
            used.Max(node => node.RoundTrip), nodes.Max(node => node.RoundTrip), used.Min(node => node.Free));
    }

    private static async Task<Node?> AskAsync(INodeQueries driver, CancellationToken cancel)
    {
        var roundTrip = await driver.RoundTripAsync(cancel);
        var survey = await OrNullAsync(driver.SurveyAsync, cancel);
        var free = await OrNullAsync(driver.FreeConnectionsAsync, cancel);
        return new Node(roundTrip, survey is { WriteGroup: null }, free);
    }

    /// <summary>Times reads of a key that is never written, for clients that have no cheaper request.</summary>
    private static async Task<Node?> ReadAsync(ResolvedCluster cluster, string address)
    {
        var options = new KvClientOptions { Strategy = cluster.System.Name, Nodes = [address], Seed = 0 };
        await using var client = cluster.System.Client.Connect(options, cluster.Settings);
        var key = Encoding.UTF8.GetBytes("testbed-round-trip");
        var roundTrip = await RoundTrips.MeasureAsync(async () =>
        {
            var read = await client.GetAsync(key, ConnectionPolicy.FirstLoginPatience);
            if (read.Outcome is not (Outcome.Ok or Outcome.NotFound))
            {
                throw new IOException(read.Reason);
            }
        });
        return new Node(roundTrip, IsStandby: false, Free: null);
    }

    // A user may lack the right to ask. The run itself reports every error that matters.
    private static async Task<T?> OrNullAsync<T>(Func<CancellationToken, Task<T?>> ask, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Patience);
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

    private sealed record Node(TimeSpan RoundTrip, bool IsStandby, long? Free);
}
