using System.Net;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Load;
using Testbed.Harness.Options.Parts;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Planning;

/// <summary>Decides where a <see cref="FreshWriter"/> writes.</summary>
internal static class FreshPlan
{
    /// <summary>Returns the addresses that may lead to several servers, or none if the run needs no writer.</summary>
    public static IReadOnlyList<string> AddressesOf(FaultSettings faults, StoreFacts store, WorkloadSpec workload)
    {
        var hasWrites = Enum.GetValues<OperationType>()
            .Any(type => workload.Weights[(int)type] > 0 && OperationNames.IsWrite(OperationNames.Of(type)));
        var checksLosses = faults.AreAsked && hasWrites && !store.Promises.AllowsMisses;

        // A client program makes its own connections, and Sentinels and shards tell every client where to go.
        var dialsAddresses = store.System.Client.Kind is { NeedsNodes: true, IsEmbedded: false, IsInProcess: false }
            && store.System.Client.Kind.Server?.FollowsSentinels(store.ClientSettings) != true
            && !store.System.Facts.IsSharded;
        if (!checksLosses || !dialsAddresses || !FreshWriter.HasKeysBeside(workload.RecordCount))
        {
            return [];
        }

        var known = store.Containers?.Nodes.Select(node => node.Address).ToList();
        return Indirect(store.AttachTo, store.Attached?.Members, known);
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

    /// <param name="connections">The number of connections that the writer may use at once.</param>
    public static string Describe(int connections) => connections == 0
        ? "WARNING: too few connections are free to write over new ones too, so the run may miss writes that a second primary loses"
        : $"about {FreshWriter.PerSecond} more writes a second each use a new connection, which may reach another server; "
            + "they are checked, and their outages are reported";
}
