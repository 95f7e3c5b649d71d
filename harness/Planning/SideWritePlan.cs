using System.Net;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Load;
using Testbed.Harness.Options.Parts;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Planning;

/// <summary>Decides whether and where a <see cref="FreshWriter"/> and a <see cref="KeptWriter"/> write.</summary>
internal static class SideWritePlan
{
    /// <summary>Returns the store with the writers that the run needs.</summary>
    public static StoreFacts AddTo(StoreFacts store, FaultSettings faults, WorkloadSpec workload)
    {
        var hasWrites = Enum.GetValues<OperationType>()
            .Any(type => workload.Weights[(int)type] > 0 && OperationNames.IsWrite(OperationNames.Of(type)));
        var checksLosses = faults.AreAsked && hasWrites && !store.Promises.AllowsMisses;

        // A client program makes its own connections, and shards tell every client where to go.
        var dialsAddresses = store.System.Client.Kind is { NeedsNodes: true, IsEmbedded: false, IsInProcess: false }
            && !store.System.Facts.IsSharded;
        if (!checksLosses || !dialsAddresses || !SideWrites.HasKeysBeside(workload.RecordCount))
        {
            return store;
        }

        // Sentinels send every new connection to the same server as the load's.
        var server = store.System.Client.Kind?.Server;
        if (server?.FollowsSentinels(store.ClientSettings) == true)
        {
            return store with { KeepsConnection = store.IsAttached };
        }

        var known = store.Containers?.Nodes.Select(node => node.Address).ToList();
        var addresses = Indirect(store.AttachTo, store.Attached?.Members, known);
        return store with
        {
            FreshAddresses = addresses,
            KeepsConnection = addresses.Count > 0 && server is { DriversStayConnected: true } && !store.HasShards,
        };
    }

    /// <summary>Divides the connections that the load can spare between the two writers.</summary>
    public static (int Fresh, int Kept) Share(StoreFacts store, int connections)
    {
        var leastFresh = Math.Min(1, store.FreshAddresses.Count);
        var kept = store.KeepsConnection && connections > leastFresh ? 1 : 0;
        return (leastFresh * (connections - kept), kept);
    }

    /// <summary>Returns the addresses that may be those of a proxy, or names that can move.</summary>
    /// <param name="members">The number of members that the store reports, or null.</param>
    /// <param name="ofContainers">The direct address, if any, of each node's container. Null without those.</param>
    public static IReadOnlyList<string> Indirect(
        IReadOnlyList<string> addresses, int? members, IReadOnlyList<string?>? ofContainers)
    {
        if (ofContainers is not null)
        {
            var hasSeveral = ofContainers.Count > 1 || members > 1;
            return [.. addresses.Where(address => hasSeveral && !ofContainers.Contains(address))];
        }

        // A managed database does not report its standby, so a single address may always move.
        if (addresses.Count == 1 || members > addresses.Count)
        {
            return addresses;
        }

        return [.. addresses.Where(address =>
            !IPEndPoint.TryParse(address, out _) && !address.StartsWith("localhost:", StringComparison.Ordinal))];
    }

    /// <param name="connections">The number of connections that the writers may use at once.</param>
    public static string Describe(StoreFacts store, int connections)
    {
        var (fresh, kept) = Share(store, connections);
        var way = (fresh, kept) switch
        {
            (0, 0) => null,
            (0, _) => "use one connection that is kept until the server ends it",
            (_, 0) => "each use a new connection, which may reach another server",
            _ => "use new connections, and as many use one that is kept until the server ends it",
        };
        if (way is null)
        {
            return "WARNING: too few connections are free to write over new ones too, so the run may miss writes that a second primary loses";
        }

        var lack = store.KeepsConnection && kept == 0 ? "; too few connections are free to test a kept one" : "";
        return $"about {SideWrites.PerSecond} more writes a second {way}; they are checked, and their downtime is reported{lack}";
    }
}
