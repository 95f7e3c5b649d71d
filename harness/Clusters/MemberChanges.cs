using Testbed.Client;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores;
using Testbed.Injectors;
using static System.FormattableString;

namespace Testbed.Harness.Clusters;

/// <summary>
/// Changes the membership of a Raft cluster and waits until the change takes effect. Requests are retried after
/// transient errors until the leader accepts them. Throws <see cref="NodeControlException"/> on failure.
/// </summary>
/// <param name="addresses">Returns the host:port of each node. Called again for every attempt.</param>
/// <param name="certificates">The directory that contains the cluster's TLS certificate, or null if TLS is
/// disabled.</param>
internal sealed class MemberChanges(
    Func<IReadOnlyList<string>> addresses, TimeProvider time, string? certificates = null)
    : IDisposable
{
    /// <summary>The maximum cluster size. Node numbers are less than this value.</summary>
    public const int MaxNodes = 32;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan AskAgain = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, NodeProbe> _probes = new(StringComparer.Ordinal);

    /// <summary>Returns the lowest node number that is unused according to the leader.</summary>
    public async Task<int> FreeNumberAsync(CancellationToken cancel) =>
        FreeNumber(await UntilAsync(_ => true, "no primary was found", cancel));

    /// <summary>
    /// Adds a node as a learner, and promotes it to voter once it has caught up. Calls <paramref name="start"/> to
    /// start the node's process after the cluster has agreed to add it.
    /// </summary>
    public async Task<FaultEvidence> AddAsync(
        int node, string address, Func<CancellationToken, Task> start, Action<string> progress,
        CancellationToken cancel)
    {
        var begun = time.GetTimestamp();
        await AskAsync(MembersChange.AddLearner, node, address, cancel);
        progress(Invariant($"n{node} is allowed to join"));
        await start(cancel);
        await UntilAsync(s => s.IncarnationIn("learners", node) > 0 || s.Voter(node) > 0,
            Invariant($"n{node} did not become a learner"), cancel);
        progress(Invariant($"n{node} is a learner ({time.GetElapsedTime(begun).TotalSeconds:F2} s)"));
        await AskAsync(MembersChange.Promote, node, "", cancel);
        await UntilAsync(s => s.Voter(node) > 0 && s.AreMembersSettled,
            Invariant($"n{node} did not become a voter"), cancel);
        return new MemberVotes(node, time.GetElapsedTime(begun));
    }

    /// <summary>Removes a node from the membership. Its process keeps running.</summary>
    public async Task<FaultEvidence> RemoveAsync(int node, CancellationToken cancel)
    {
        var begun = time.GetTimestamp();
        await AskAsync(MembersChange.Remove, node, "", cancel);
        await UntilAsync(s => !s.IsMember(node) && s.AreMembersSettled, Invariant($"n{node} was not removed"), cancel);
        return new MemberRemoved(node, time.GetElapsedTime(begun));
    }

    public async Task<FaultEvidence> TransferAsync(int node, CancellationToken cancel)
    {
        var begun = time.GetTimestamp();
        var before = await LeaderAsync(cancel);
        // The leader abandons a transfer if the target lags for too long. Repeating the request is harmless.
        var status = await UntilAsync(
            s => s.KnownLeader == Invariant($"n{node}"),
            Invariant($"n{node} did not become the primary"), cancel,
            () => AskAsync(MembersChange.Transfer, node, "", cancel));
        return new LeaderChanged(before?.KnownLeader, before?.Term, node, status.Term, time.GetElapsedTime(begun));
    }

    /// <summary>Waits until a newer incarnation of the node has replaced the former one as a voter.</summary>
    public async Task<FaultEvidence> ReplacedAsync(int node, long former, CancellationToken cancel)
    {
        var status = await UntilAsync(s => s.Voter(node) > former && s.AreMembersSettled,
            Invariant($"no new incarnation of n{node} became a voter"), cancel);
        return new MemberReplaced(node, former, status.Voter(node));
    }

    /// <summary>
    /// Returns the highest incarnation number under which the node is a voter, or 0 if it is not a voter.
    /// </summary>
    public async Task<long> VoterAsync(int node, CancellationToken cancel) =>
        (await LeaderAsync(cancel))?.Voter(node) ?? 0;

    /// <summary>Returns the leader, or null if there is none.</summary>
    public async Task<int?> LeadsAsync(CancellationToken cancel) => NodeStatus.Leader(await StatusesAsync(cancel));

    public void Dispose()
    {
        foreach (var probe in _probes.Values)
        {
            probe.Dispose();
        }
    }

    /// <summary>Returns the lowest unused node number. The numbers of removed nodes are reused.</summary>
    internal static int FreeNumber(NodeStatus status)
    {
        var node = Enumerable.Range(0, MaxNodes).FirstOrDefault(n => !status.IsMember(n), MaxNodes);
        return node < MaxNodes
            ? node
            : throw new NodeControlException(Invariant($"cannot add a node: a cluster can have at most {MaxNodes} nodes"));
    }

    private async Task AskAsync(MembersChange change, int node, string address, CancellationToken cancel)
    {
        var last = "no node responded";
        await foreach (var _ in time.PollAsync(Poll, WaitTimeout, cancel))
        {
            foreach (var at in addresses())
            {
                var answer = await Probe(at).ChangeMembersAsync(change, node, address, cancel);
                if (answer.Outcome == MembersOutcome.Agreed)
                {
                    return;
                }

                if (answer.Outcome == MembersOutcome.Refused)
                {
                    throw new NodeControlException(answer.Text);
                }

                last = answer.Outcome == MembersOutcome.AskLater ? answer.Text : last;
            }
        }

        throw new NodeControlException($"gave up after {WaitTimeout.TotalSeconds:F0} s: {last}");
    }

    /// <summary>
    /// Polls the leader's status until the condition holds, and returns that status. If <c>ask</c> is given, it is
    /// called immediately and then once per second.
    /// </summary>
    private async Task<NodeStatus> UntilAsync(
        Func<NodeStatus, bool> condition, string failure, CancellationToken cancel,
        Func<Task>? ask = null)
    {
        var asked = long.MinValue;
        await foreach (var _ in time.PollAsync(Poll, WaitTimeout, cancel))
        {
            if (ask is not null && (asked == long.MinValue || time.GetElapsedTime(asked) > AskAgain))
            {
                await ask();
                asked = time.GetTimestamp();
            }

            if (await LeaderAsync(cancel) is { } status && condition(status))
            {
                return status;
            }
        }

        throw new NodeControlException(Invariant($"{failure} within {WaitTimeout.TotalSeconds:F0} s"));
    }

    private async Task<NodeStatus?> LeaderAsync(CancellationToken cancel)
    {
        var statuses = await StatusesAsync(cancel);
        return NodeStatus.Leader(statuses) is { } leader ? statuses[leader] : null;
    }

    private Task<NodeStatus?[]> StatusesAsync(CancellationToken cancel) =>
        Task.WhenAll(addresses().Select(
            async a => NodeStatus.Of(await Probe(a).StatusAsync(cancel))));

    private NodeProbe Probe(string address)
    {
        if (!_probes.TryGetValue(address, out var probe))
        {
            _probes[address] = probe = new NodeProbe(address, certificates);
        }

        return probe;
    }
}

internal sealed record MemberVotes(int Node, TimeSpan Took) : FaultEvidence
{
    protected override FormattableString Words => $"n{Node} became a voter after {Took.TotalSeconds:F2} s";
}

internal sealed record MemberRemoved(int Node, TimeSpan Took) : FaultEvidence
{
    protected override FormattableString Words => $"n{Node} was removed from the cluster after {Took.TotalSeconds:F2} s";
}

internal sealed record MemberReplaced(int Node, long FormerLife, long Life) : FaultEvidence
{
    protected override FormattableString Words => $"n{Node}.{FormerLife} replaced by n{Node}.{Life}";
}

/// <summary>Evidence of a leadership transfer. The former leader and term are null if there was no leader.</summary>
internal sealed record LeaderChanged(string? Former, long? FormerTerm, int Node, long Term, TimeSpan Took)
    : FaultEvidence
{
    protected override FormattableString Words =>
        $"primary {Former} in term {FormerTerm}, then n{Node} in term {Term} after {Took.TotalSeconds:F2} s";
}
