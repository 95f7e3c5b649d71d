using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;

namespace Testbed.Harness.Attached.Survey;

/// <summary>
/// Treats the user's addresses as the store's own drivers do: a host that is down is skipped, a MongoDB member names
/// the other members, and a Redis Sentinel names the servers of its service.
/// </summary>
internal static class MemberDiscovery
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Waits for the nodes, and returns the store without those that are down. Throws <see cref="AttachException"/>
    /// if all are down, or if the run needs every one.
    /// </summary>
    public static async Task<StoreFacts> KeepReadyAsync(
        StoreFacts store, string title, bool hasContainers, INodeProbe probe, TimeProvider time,
        CancellationToken cancel)
    {
        // Faults refer to nodes by their position, and a user's own client may do so too.
        var hasFaults = hasContainers || store.System.FaultCommands.Count > 0;
        var needsAll = hasFaults || store.System.Client.Kind?.OpenQueries is null;
        List<(string Address, string Why)> down = [];

        // The nodes are asked in turn, so that a wrong password is tried only once.
        foreach (var address in store.AttachTo)
        {
            if (await NodeReadiness.AwaitAsync(title, probe, address, time, cancel) is not { } why)
            {
                continue;
            }

            down.Add((address, why));
            if (needsAll || down.Count == store.AttachTo.Count)
            {
                var advice = hasFaults ? "; if a killed run left a fault behind: harness cluster prune" : "";
                throw new AttachException(down[0].Why + advice);
            }
        }

        var notes = down.ConvertAll(each =>
            $"WARNING: {Shown([each.Address])} is left out, and a failover to it may look like an outage: {each.Why}");
        return down.Count == 0 ? store
            : store.WithAddresses([.. store.AttachTo.Except(down.Select(each => each.Address))], notes);
    }

    /// <summary>Returns the store with all nodes, and with the settings that a client needs to follow them.</summary>
    /// <param name="typed">The user's addresses, including those that are down.</param>
    public static async Task<StoreFacts> CompleteAsync(
        StoreFacts store, IReadOnlyList<string> typed, string title, ExternalProbe probe, CancellationToken cancel)
    {
        List<Discovery> found = [];
        foreach (var address in store.AttachTo)
        {
            if (await AskAsync(store.System, title, probe, address, cancel) is { } discovery)
            {
                found.Add(discovery);
            }
        }

        if (found.Find(each => each.Self is null) is { } directory
            && store.System.Client.Kind?.Server?.Sentinels is { } names)
        {
            return Following(store, directory, names);
        }

        var missing = found.SelectMany(each => each.Members)
            .Except([.. found.Select(each => each.Self!), .. typed], StringComparer.OrdinalIgnoreCase)
            .Where(Forms.IsAddress).ToList();
        if (missing.Count == 0)
        {
            return store;
        }

        // Fault commands refer to nodes by their position, and must touch only those that the user named.
        var reached = store.System.FaultCommands.Count > 0 ? []
            : await ReachableAsync(store.System, title, missing, probe.Time, cancel);
        List<string> notes = reached.Count == 0 ? [] : [$"the store named further members: {Shown(reached)}"];
        if (missing.Except(reached).ToList() is [_, ..] others)
        {
            notes.Add($"WARNING: the store also has the members {Shown(others)}, and a failover to one of them will look "
                + "like an outage; add an address for each to --nodes");
        }

        return store.WithAddresses([.. store.AttachTo, .. reached], notes);
    }

    private static async Task<Discovery?> AskAsync(
        SystemDescription system, string title, ExternalProbe probe, string address, CancellationToken cancel)
    {
        using var limit = new TimeLimit(Patience, probe.Time, cancel);
        try
        {
            return await probe.DriverAt(address).DiscoverAsync(limit.Token);
        }
        catch (StoreFaultException e) when (e.Fault.Mistake is { } mistake)
        {
            throw new AttachException(
                $"cannot attach to {title} at {address}: {ErrorPhrases.Printable(system.Redact(mistake))}");
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The survey meets the same error, and reports it.
            cancel.ThrowIfCancellationRequested();
            return null;
        }
    }

    private static StoreFacts Following(StoreFacts store, Discovery directory, SentinelSettings names)
    {
        UsageException.ThrowIf(store.System.FaultCommands.Count > 0,
            "--nodes names a Sentinel, but fault commands need the servers; name those, and put the Sentinels in the "
            + $"client setting '{names.Addresses}'", Flags.Nodes);
        var service = directory.Settings[names.Service];
        UsageException.ThrowIf(store.ClientSettings.GetValueOrDefault(names.Service, service) != service,
            $"the Sentinel monitors only '{ErrorPhrases.Printable(service)}'; correct the client setting '{names.Service}'",
            Flags.ClientSetting);
        var settings = directory.Settings.UnionBy(store.ClientSettings, each => each.Key).ToDictionary();
        store = store with { System = store.System.WithClient(directory.Settings), ClientSettings = settings };
        return store.WithAddresses(directory.Members, [$"the Sentinel named the servers {Shown(directory.Members)}"]);
    }

    /// <summary>
    /// Returns the members that respond. A store may know them by names that only its own network has.
    /// </summary>
    private static async Task<List<string>> ReachableAsync(
        SystemDescription system, string title, List<string> members, TimeProvider time, CancellationToken cancel)
    {
        var probe = system.CreateProbe(NodePlace.Of(members));
        using var connections = probe as IDisposable;
        var tries = members.ConvertAll(member => NodeReadiness.AwaitAsync(title, probe, member, time, cancel));
        await ((Task)Task.WhenAll(tries)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        return [.. members.Where((_, index) => tries[index] is { IsCompletedSuccessfully: true, Result: null })];
    }

    private static string Shown(IEnumerable<string> addresses) => ErrorPhrases.Printable(string.Join(", ", addresses));
}
