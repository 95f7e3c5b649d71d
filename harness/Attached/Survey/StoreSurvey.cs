using Testbed.Clients;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores.External;

namespace Testbed.Harness.Attached.Survey;

/// <summary>Finds out the facts about a run's store. It only reads.</summary>
internal static class StoreSurvey
{
    /// <summary>
    /// Throws <see cref="AttachException"/> if an attached store does not respond, and <see cref="UsageException"/> if
    /// its nodes contradict each other or the user's options.
    /// </summary>
    public static async Task<StoreFacts> FindAsync(
        StoreSetup setup, Placement place, IUserContainers? containers, bool hasFaults, TimeProvider time,
        CancellationToken cancel)
    {
        if (!setup.IsAttached)
        {
            return new StoreFacts(setup) { Distance = Distance.Of(place.Network) };
        }

        if (place.Containers is { } named)
        {
            var platform = containers
                ?? throw new UsageException("--compose, --containers and --service need Docker or Kubernetes, which the library lacks; use the command line");
            var all = await platform.ListAsync(named, place.NodeAccess, cancel);
            return await ContainerSurvey.FindAsync(setup, all, hasFaults, time, cancel);
        }

        var store = setup.System.BuiltIn is { } builtIn
            ? await Attachment.FindAsync(setup, builtIn, place.Certificates, time, cancel)
            : await ExternalAttachment.FindAsync(new StoreFacts(setup), hasContainers: false, time, cancel);

        // This gives MySQL and its replicas the roles that its description lacks. Galera has voters instead.
        if (store is { Nodes: > 1, Attached.Tolerance: null })
        {
            store = store with { System = store.System.WithRoles() };
        }

        var asked = store.AttachTo.Where(_ => store.Nodes > 1).ToList();
        var servers = await Task.WhenAll(
            asked.Select(address => store.System.DescribeServerAsync(address, Detail.Full, cancel)));
        return store.WithDelays(asked.Zip(servers, (address, server) => (address, server.Delay)), hasFaults);
    }
}
