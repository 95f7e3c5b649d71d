using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;

namespace Testbed.Harness.Attached.Survey;

/// <summary>Waits for the running nodes of an external store, and reads their roles and configuration.</summary>
internal static class ExternalAttachment
{
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(20);

    public static Task<StoreFacts> FindAsync(
        StoreFacts store, bool hasContainers, TimeProvider time, CancellationToken cancel) =>
        FindAsync(store, store.AttachTo, hasContainers, discovers: true, time, cancel);

    /// <summary>Only waits for the addresses, and replaces those of Sentinels with their servers'.</summary>
    public static async Task<StoreFacts> ReachAsync(StoreFacts store, TimeProvider time, CancellationToken cancel)
    {
        var title = store.Title;
        var probe = store.System.CreateProbe(NodePlace.Of(store.AttachTo));
        using var connections = probe as IDisposable;
        store = await MemberDiscovery.KeepReadyAsync(store, title, hasContainers: true, probe, time, cancel);
        return store.System.Client.Kind?.Server is { Sentinels: not null } && probe is ExternalProbe external
            ? await MemberDiscovery.CompleteAsync(store, store.AttachTo, title, external, cancel) : store;
    }

    /// <param name="typed">The first addresses, including those that are down.</param>
    private static async Task<StoreFacts> FindAsync(
        StoreFacts store, IReadOnlyList<string> typed, bool hasContainers, bool discovers, TimeProvider time,
        CancellationToken cancel)
    {
        var title = store.Title;
        var probe = store.System.CreateProbe(NodePlace.Of(store.AttachTo));
        using var connections = probe as IDisposable;
        store = await MemberDiscovery.KeepReadyAsync(store, title, hasContainers, probe, time, cancel);
        if (probe is not ExternalProbe external)
        {
            return store;
        }

        store = store with { Attached = FoundConfiguration.Of([], external.ProvenSecurity) };
        if (store.System.Client.OpenQueries is not null)
        {
            var ready = store.AttachTo;
            if (discovers)
            {
                store = await MemberDiscovery.CompleteAsync(store, typed, title, external, cancel);
            }

            if (!store.AttachTo.SequenceEqual(ready))
            {
                return await FindAsync(store, typed, hasContainers, discovers: false, time, cancel);
            }

            store = await SurveyAsync(store, typed, title, external, cancel);
        }

        var distance = await Distance.MeasureAsync(store, external, cancel);
        var system = store.System.WithRoundTrip(distance?.Farthest ?? TimeSpan.Zero);
        return store with { System = system, Distance = distance };
    }

    private static async Task<StoreFacts> SurveyAsync(
        StoreFacts store, IReadOnlyList<string> typed, string title, ExternalProbe probe,
        CancellationToken cancel)
    {
        List<string> notes = [];
        List<Caveat> caveats = [];
        List<NodeSurvey> surveys = [];
        Dictionary<string, string> primaries = [];
        Dictionary<string, NodeSurvey> standbys = [];
        List<string> forwarders = [];
        foreach (var address in store.AttachTo)
        {
            using var limit = new TimeLimit(SilenceTimeout, probe.Time, cancel);
            try
            {
                var survey = await probe.SurveyAsync(address, limit.Token);
                caveats.AddRange(survey?.Caveats.Select(caveat => caveat with { Why = Shown(caveat.Why) }) ?? []);
                surveys.AddRange(survey is null ? [] : [survey]);
                forwarders.AddRange(survey is { LacksStorage: true } ? [address] : []);
                if (survey?.WriteGroup is { } group)
                {
                    primaries.TryAdd(group, address);
                }
                else if (survey is not null)
                {
                    standbys[address] = survey;
                }
            }
            catch (StoreFaultException e) when (e.Fault.Mistake is { } mistake)
            {
                throw new AttachException($"cannot attach to {title} at {address}: {Shown(mistake)}");
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                cancel.ThrowIfCancellationRequested();
                notes.Add($"WARNING: the role and configuration of {address} are unknown: {Shown(e.GetBaseException().Message)}");
            }
        }

        if (primaries.Count > 1)
        {
            // Another store that speaks the same protocol may have its own way to replicate between writable nodes.
            var nodes = string.Join(" and ", primaries.Values);
            UsageException.ThrowIf(!store.System.Source.StandsAlone,
                $"--nodes: {nodes} each accept writes, and may be separate primaries; name one primary and its read-only replicas",
                Flags.Nodes);
            notes.Add($"WARNING: {nodes} each accept writes, and may be separate primaries");
        }

        var down = typed.Except(store.AttachTo).ToList();
        if (standbys.Count == store.AttachTo.Count && down.Count > 0)
        {
            throw new AttachException(
                $"only replicas respond, and no node became ready at {string.Join(" or ", down)}; is the primary up?");
        }

        var primary = standbys.Values.Select(survey => survey.Primary).FirstOrDefault(named => named is not null);
        if (standbys.Count == store.AttachTo.Count && primary is not null && !standbys.ContainsKey(primary))
        {
            throw new UsageException($"--nodes names only replicas; add their primary, {Shown(primary)}", Flags.Nodes);
        }

        foreach (var (arbiter, _) in standbys.Where(each => each.Value.IsArbiter))
        {
            // Fault commands refer to nodes by their position.
            UsageException.ThrowIf(store.System.FaultCommands.Count > 0 || store.Nodes == 1,
                $"--nodes: {arbiter} is an arbiter; name only the nodes that hold data", Flags.Nodes);
            notes.Add($"{arbiter} is left out, because it is an arbiter and holds no data");
            store = store with { AttachTo = [.. store.AttachTo.Except([arbiter])], Nodes = store.Nodes - 1 };
        }

        // Each address would count as a replica. Fault commands need the positions, though.
        if (forwarders.Count > 0 && forwarders.Count < store.Nodes && store.System.FaultCommands.Count == 0)
        {
            notes.Add($"the load bypasses {string.Join(", ", forwarders)}, where no data is stored");
            store = store.WithAddresses([.. store.AttachTo.Except(forwarders)], []);
        }

        notes.AddRange(surveys.Select(survey => survey.Doubt).OfType<string>().Distinct());
        var attached = FoundConfiguration.Of(surveys, probe.ProvenSecurity);
        var defaults = surveys.Select(survey => survey.Defaults).OfType<string>().Distinct();
        return store with
        {
            Caveats = [.. caveats.Distinct()], Remarks = notes, Attached = attached,
            NodeNotes = [.. store.NodeNotes, .. defaults.Select(Shown)],
            IsInMemory = surveys.Exists(survey => survey is { Level: Durability.Memory, HasLevelPerRequest: false }),
            LosesAtShutdown = surveys.Exists(survey => survey.LosesAtShutdown),
            HasShards = surveys.Exists(survey => survey.HasShards),
            NeedsReplicas = surveys.Exists(survey => survey.NeedsReplicas),
            SuccessorNeedsDelayed = surveys.Exists(survey => survey.SuccessorNeedsDelayed),
            Usual = surveys.Find(survey => survey is { WriteGroup: not null, Usual: not null })?.Usual,
        };

        string Shown(string text) => ErrorPhrases.Printable(store.System.Redact(text));
    }
}
