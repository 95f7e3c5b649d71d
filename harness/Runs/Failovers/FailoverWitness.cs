using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Results;

namespace Testbed.Harness.Runs.Failovers;

/// <summary>
/// Compares a cluster with its state before a failover. It uses the timeline where it can ask each node, and the
/// identity of the server behind the client's addresses where a failover need not change any role that it can see.
/// </summary>
internal sealed class FailoverWitness(StoreFacts store, ICluster cluster, RoleWatch roles, bool isTriggered)
{
    private const int CountTries = 3;

    private readonly PrimaryProbe? _servers = PrimaryProbe.Of(store.System, cluster.Addresses);

    private bool _seesOnlyAddresses;
    private bool _usesServers;
    private bool _areProxies;
    private int _usualClaimants;
    private int? _replicas;
    private long _rememberedNanos;

    /// <summary>The nodes that led before the failover, one for each shard. Empty if no roles are known.</summary>
    public IReadOnlyList<int> Primaries { get; private set; } = [];

    /// <summary>The node that a trigger deposes. Null if it is unknown, or would be one of several proxies.</summary>
    public int? OnlyPrimary => Primaries is [var only] && (!_areProxies || cluster.Count == 1) ? only : null;

    /// <summary>The nodes that the faults hit in turn: the primaries, or else those that the load uses.</summary>
    public IReadOnlyList<int> Victims { get; private set; } = [];

    /// <summary>False if a single address is all that can be seen of the cluster.</summary>
    public bool SeesRejoining => !_seesOnlyAddresses || _replicas > 0;

    /// <summary>Says why a successor may have been the old primary. Null if none may.</summary>
    public string? Doubt => _servers is { SawNewProcess: true }
        ? "a successor started only after the trigger, so it may be the old primary at a new address" : null;

    public string PrimaryNames =>
        _seesOnlyAddresses ? _servers!.FormerNames : string.Join(" or ", Primaries.Select(LinkPlan.NodeName));

    /// <summary>The node that the timeline shows as the successor so far, or null.</summary>
    public string? SeenSuccessor => Primaries is [var primary, ..]
        ? roles.Timeline.SuccessorOf(LinkPlan.NodeName(primary), _rememberedNanos)?.Node : null;

    public bool Leads(int node) => roles.Claims(node);

    /// <summary>Notes the members that cannot be asked now whether they have taken over.</summary>
    public Failover WithUnasked(Failover round) =>
        FailoverAnalysis.WithUnasked(round, roles.Timeline, roles.NowNanos, store.RoleRules().HidesMembers);

    /// <inheritdoc cref="StoreFacts.Shown"/>
    public string Shown(string name) => store.Shown(name);

    /// <summary>Notes the state before a failover. Returns why none can begin yet, or null.</summary>
    public async Task<string?> RememberAsync(CancellationToken cancel)
    {
        var statuses = await AskAllAsync(cancel);
        if (WhoIsMissing(statuses) is { } missing)
        {
            return missing;
        }

        var hasRoles = FailoverPlan.HasRoles(store);
        _rememberedNanos = roles.NowNanos;
        Primaries = hasRoles ? Claimants() : [];
        if (hasRoles && Primaries.Count == 0)
        {
            var why = statuses.Select(status => status!.Seen.Why).FirstOrDefault(each => each is not null);
            var detail = why is null ? "" : $" ({TableLayout.Printable(store.System.Redact(why))})";
            return "no node says that it is the primary" + detail;
        }

        // If every address claims to lead, they may all be proxies for one server. A proxy may also switch between
        // servers that are writable all along.
        var doAllClaim = Primaries.Count == cluster.Count && !store.System.Facts.IsSharded;
        var hasWritableReplica = statuses.Any(status => status!.Seen.Link is { IsWritable: true });
        _seesOnlyAddresses = isTriggered && (!hasRoles || doAllClaim || _areProxies);
        _usesServers = (_seesOnlyAddresses || doAllClaim || hasWritableReplica)
            && _servers is not null && await _servers.RememberAsync(cancel);
        if (_seesOnlyAddresses && !_usesServers)
        {
            return $"the server at {string.Join(" or ", cluster.Addresses)} does not say which server takes the writes";
        }

        // Proxies stay proxies, although in a later round a probe's old connection may lead to the former primary.
        _areProxies = _seesOnlyAddresses;

        // For the same reason, proxies may show as many primaries as they have addresses. Nodes count once per server.
        var servers = Math.Max(1, roles.Timeline.ClaimantsAt(_rememberedNanos).Count);
        _usualClaimants = _areProxies ? Primaries.Count : Math.Min(servers, Primaries.Count);
        if (doAllClaim && !isTriggered)
        {
            Primaries = [.. Primaries.Where(node => _servers?.WasWriting(statuses[node]!.Seen.Identity) == true)];
            if (Primaries.Count == 0 || Primaries.Count == cluster.Count)
            {
                return "every node says that it is a primary, so none can take over; make the replicas read-only";
            }
        }

        Victims = Primaries.Count > 0 || isTriggered ? Primaries : await UsedNodesAsync(cancel);

        // Without a count the round would not wait for the replicas, so one slow response must not decide that.
        int? replicas = null;
        for (var tries = 0; tries < CountTries && replicas is null; tries++)
        {
            replicas = await CountReplicasAsync(cancel);
        }

        _replicas = replicas ?? _replicas;
        return null;
    }

    /// <summary>Returns the name of a new primary, or null if there is none yet.</summary>
    public async Task<string?> SuccessorAsync(CancellationToken cancel)
    {
        if (_seesOnlyAddresses)
        {
            return (await _servers!.SuccessorAsync(cancel))?.Name;
        }

        // The old primary is not asked, because the request may hang.
        await roles.AskAsync(Enumerable.Range(0, cluster.Count).Except(Primaries), cluster.QuickStatusAsync, cancel);
        var successor = SeenSuccessor;
        if (successor is null && _usesServers && await _servers!.SuccessorAsync(cancel) is { } server)
        {
            successor = roles.Timeline.Spans.LastOrDefault(span => span.Identity == server.Process)?.Node;
        }

        return successor;
    }

    /// <summary>Returns a clause on what the cluster still lacks of its earlier state, or null.</summary>
    public async Task<string?> WhyIncompleteAsync(CancellationToken cancel)
    {
        if (WhoIsMissing(await AskAllAsync(cancel)) is { } missing)
        {
            return missing;
        }

        // A deposed Redis primary, for example, is ready long before it becomes a replica.
        var rivals = roles.Timeline.ClaimantsAt(roles.NowNanos);
        if (_usualClaimants > 0 && rivals.Count > _usualClaimants)
        {
            return $"{string.Join(" and ", rivals.Select(Shown))} each say that they are the primary";
        }

        if (!_seesOnlyAddresses && roles.Timeline.Nodes.FirstOrDefault(roles.Timeline.IsDetached) is { } detached)
        {
            return $"{Shown(detached)} has not become a replica";
        }

        if (_replicas is not > 0)
        {
            return null;
        }

        // Where the nodes can be asked, the client's address may lead to a former primary, which has no count.
        var replicas = await CountReplicasAsync(cancel) ?? (_seesOnlyAddresses ? 0 : _replicas);
        return replicas >= _replicas ? null
            : FormattableString.Invariant($"only {replicas} of {_replicas} replicas follow the new primary");
    }

    private Task<NodeStatus?[]> AskAllAsync(CancellationToken cancel) =>
        roles.AskAsync(Enumerable.Range(0, cluster.Count), cluster.StatusAsync, cancel);

    private string? WhoIsMissing(NodeStatus?[] statuses)
    {
        var node = Array.FindIndex(statuses, status => status is not { IsCaughtUp: true });
        if (node >= 0)
        {
            return $"{Shown(LinkPlan.NodeName(node))} is not ready";
        }

        // Services and operators use only Pods that are Ready, whatever their servers say.
        return cluster is ContainerCluster { UnreadyNodes: [var pod, ..] }
            ? $"the Pod {Shown(LinkPlan.NodeName(pod))} is not Ready" : null;
    }

    /// <summary>Returns the only node to which the Service leads, or all if it leads to several.</summary>
    private async Task<int[]> UsedNodesAsync(CancellationToken cancel)
    {
        int[] all = [.. Enumerable.Range(0, cluster.Count)];
        if (store.Containers is not { Pods: not null, Entrance: not null } || cluster.Addresses is not [var service])
        {
            return all;
        }

        HashSet<string?> seen = [];
        for (var sample = 0; sample < DatabaseSearch.ProxySamples; sample++)
        {
            seen.Add(await ProcessAtAsync(service));
        }

        var processes = await Task.WhenAll(cluster.NodeAddresses.Select(ProcessAtAsync));
        var used = Array.FindAll(all, node => processes[node] is { } process && seen.SetEquals([process]));
        return used.Length == 1 ? used : all;

        async Task<string?> ProcessAtAsync(string address) =>
            (await store.System.DescribeServerAsync(address, Detail.Role, cancel)).Process.Value;
    }

    private List<int> Claimants() => [.. Enumerable.Range(0, cluster.Count).Where(roles.Claims)];

    private Task<int?> CountReplicasAsync(CancellationToken cancel) =>
        _servers?.CountReplicasAsync(cancel) ?? Task.FromResult<int?>(null);
}
