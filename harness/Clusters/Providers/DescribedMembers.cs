using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores.External;
using Testbed.Harness.Stores.Syntax;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>
/// Changes an external store's membership using the requests defined in the store description. Each step is retried on
/// the other nodes in turn until it succeeds. On timeout, throws <see cref="NodeControlException"/> with the last
/// error.
/// </summary>
internal sealed class DescribedMembers(Cluster cluster, SystemFile file)
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    // The most recently removed member id of each node. A lagging node may still list it.
    private readonly string?[] _former = new string?[cluster.Count];

    private MembersSection Steps => file.Members;

    public bool Defines(Func<MembersSection, Probe?> step) => step(Steps) is not null;

    /// <summary>
    /// Removes a member. Each attempt first checks that the member still exists, because an earlier attempt may have
    /// succeeded without a response.
    /// </summary>
    public Task<FaultEvidence> RemoveAsync(int node, CancellationToken cancel) => RepeatAsync(
        "remove", node,
        async asked =>
        {
            if (await FindAsync(asked, node, cancel) is { } id)
            {
                _former[node] = id;
                _ = await AskAsync(Steps.Remove!, asked, node, id, cancel);
            }

            return _former[node] is null ? "the node was not a member" : new MemberChanged(_former[node]!, "removed");
        },
        cancel);

    /// <summary>Removes a wiped node's old member entry, then starts the node as a new member.</summary>
    public async Task<FaultEvidence> RejoinAsync(int node, CancellationToken cancel)
    {
        // The node may already be running if this is a retry of an interrupted heal.
        var removed = cluster[node].Running is null && Steps.Remove is not null
            ? await RemoveAsync(node, cancel) : null;
        return await JoinAsync(node, cancel, removed);
    }

    /// <summary>Starts a node without data as a new member.</summary>
    public async Task<FaultEvidence> JoinAsync(int node, CancellationToken cancel, FaultEvidence? before = null)
    {
        List<FaultEvidence?> seen = [before];
        if (cluster[node].Running is null && Steps.Add is not null)
        {
            seen.Add(await AddAsync(node, cancel));
        }

        var started = await cluster[node].EnsureRunningAsync(cancel);
        if (Steps.Join is { } join)
        {
            seen.Add(await RepeatAsync("join", node, async _ =>
            {
                await AskAsync(join, node, node, _former[node] ?? "", cancel);
                return "joined the cluster";
            }, cancel));
        }

        return seen.OfType<FaultEvidence>().Aggregate(started, (all, each) => all.Then(each));
    }

    public Task<FaultEvidence> TransferAsync(int node, CancellationToken cancel) => RepeatAsync(
        "transfer", node,
        async _ =>
        {
            var leader = await cluster.LeaderAsync(cancel)
                ?? throw new NodeControlException("there is no primary");
            if (leader != node)
            {
                var id = await FindAsync(leader, node, cancel)
                    ?? throw new NodeControlException("the node is not a member");
                await AskAsync(Steps.Transfer!, leader, node, id, cancel);
            }

            return leader == node ? $"n{node} is the primary" : throw new NodeControlException($"n{leader} is still the primary");
        },
        cancel);

    private Task<FaultEvidence> AddAsync(int node, CancellationToken cancel) => RepeatAsync(
        "add", node,
        async asked =>
        {
            var id = await FindAsync(asked, node, cancel);
            if (id is null or "" || Steps.Remove is null || id == _former[node])
            {
                _ = await AskAsync(Steps.Add!, asked, node, id ?? "", cancel);
                id = await FindAsync(asked, node, cancel);
            }

            return new MemberChanged(id ?? "", "added");
        },
        cancel);

    /// <summary>
    /// Returns the node's member id, or null if it is not a member. Returns an empty string if the store description
    /// does not define <c>members.find</c>.
    /// </summary>
    private async Task<string?> FindAsync(int asked, int node, CancellationToken cancel)
    {
        if (Steps.Find is not { } find)
        {
            return "";
        }

        var answer = await AskAsync(find, asked, node, "", cancel);
        return answer.Match?.Groups[Placeholders.Found].Value;
    }

    private async Task<ProbeResult> AskAsync(Probe probe, int asked, int node, string found, CancellationToken cancel)
    {
        // Send the request to the address that the harness uses, but identify the member by the address that its peers
        // use.
        var (values, member) =
            (file.Values(cluster.Site.Places, asked), file.Values(cluster.Site.Nodes[asked].Places, node));
        values[Placeholders.Found] = found;
        foreach (var name in probe.Texts.SelectMany(Placeholders.Names)
            .Where(name => name.StartsWith(Placeholders.Member, StringComparison.Ordinal)))
        {
            values[name] = member.Expand($"{{{name[Placeholders.Member.Length..]}}}");
        }

        using var transport = new ProbeTransport(file.Security());
        var answer = await cluster.Options.Time.WithinAsync(
            probe.Command.Count > 0 ? cluster.Options.System.Launcher.StartTimeout : ProbeTimeout,
            token => probe.AskAsync(transport, values, token), cancel);
        return answer is { IsYes: true } || (answer?.Text is not null && ReferenceEquals(probe, Steps.Find)) ? answer
            : throw new NodeControlException($"at n{asked}, {answer?.Failure?.Why ?? "the request timed out"}");
    }

    private async Task<FaultEvidence> RepeatAsync(
        string step, int node, Func<int, Task<FaultEvidence>> tryAt, CancellationToken cancel)
    {
        var turn = 0;
        var why = "";
        await foreach (var _ in cluster.Options.Time.PollAsync(
            Pause, cluster.Options.System.Launcher.StartTimeout, cancel))
        {
            try
            {
                int[] others =
                    [.. Enumerable.Range(0, cluster.Count).Where(n => n != node && cluster[n].State == NodeState.Up)];
                return await tryAt(others.Length > 0 ? others[turn % others.Length]
                    : throw new NodeControlException("no other node is running"));
            }
            catch (NodeControlException e)
            {
                why = e.Message;
                turn++;
            }
        }

        throw new NodeControlException($"members.{step} did not succeed for n{node} within {file.Start.Timeout} s: {why}");
    }
}

/// <summary>
/// Evidence of a membership change. <c>Id</c> is the store's member id, or empty if the store description does not
/// define <c>members.find</c>.
/// </summary>
internal sealed record MemberChanged(string Id, string Change) : FaultEvidence
{
    protected override FormattableString Words => $"member {Id}{(Id.Length == 0 ? "" : " ")}{Change}";
}
