using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Clusters.Providers;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Injectors;
using static System.FormattableString;

namespace Testbed.Harness.Runs.Persistent;

/// <summary>
/// Performs operator actions on a running cluster. <see cref="StepRule"/> rejects an action that would take out too
/// many nodes, and an action that starts a node waits for it to catch up. Failures throw
/// <see cref="NodeControlException"/>.
/// </summary>
internal sealed class PersistentCluster(Cluster cluster) : IAsyncDisposable
{
    // The time allowed for newly started or busy nodes to report that they have caught up.
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    // Recovering gigabytes can take arbitrarily long, so time out only when there is no progress.
    private static readonly TimeSpan StandstillTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ReapTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    private TimeProvider Time => cluster.Options.Time;

    public PersistentHost Host => (PersistentHost)cluster.Host;

    public ClusterState State => Host.State;

    private SystemDescription System => cluster.Options.System;

    /// <summary>True to skip the safety check of <c>StepRule</c>.</summary>
    public bool Force { get; set; }

    /// <summary>Receives progress messages for the user.</summary>
    public Action<string> Progress { get; set; } = _ => { };

    public static async Task<PersistentCluster> OpenAsync(PersistentHost host, CancellationToken cancel) =>
        new(await Cluster.OpenAsync(host.State.ForCluster(), host, cancel));

    /// <summary>
    /// Returns the node's state: up, paused, down (stopped on purpose) or gone (exited unexpectedly).
    /// </summary>
    public string StateOf(int node) => cluster[node].State == NodeState.Down && State.Members[node].Pid != 0
        ? "gone" : cluster[node].State.ToString().ToLowerInvariant();

    /// <summary>Queries each node's status and derives how much of its data the node holds.</summary>
    public async Task<(ClusterHealth Picture, IReadOnlyList<NodeStatus?> Statuses)> LookAsync(
        CancellationToken cancel)
    {
        var statuses = await Task.WhenAll(State.Members.Select((_, node) => cluster.StatusAsync(node, cancel)));
        return (ClusterHealth.Of(
            System, State.DataElements, State.IsVolatile, statuses, Runs,
            node => State.Members[node].Removed), statuses);
    }

    /// <summary>Throws if a running node is too old, because a change could start a new node beside it.</summary>
    public async Task RefuseOldNodesAsync(CancellationToken cancel)
    {
        var (_, statuses) = await LookAsync(cancel);
        if (statuses.FirstOrDefault(status => status is { IsTooOld: true }) is { } old)
        {
            throw new NodeControlException($"{old.Name}: {NodeStatus.TooOld}");
        }
    }

    public async Task<string> EndAsync(int node, bool orderly, CancellationToken cancel)
    {
        var done = orderly ? "stopped" : "killed";
        var where = cluster[node].Running?.Where;
        var outage = Runs(node) ? await AskRuleAsync(Step.End, node, done, cancel) : "";
        await DownAsync(node, orderly, cancel);
        return $"{cluster[node].Name} {done} ({where})" + (outage.Length == 0 ? "" : "; " + outage);
    }

    public Task<string> StartAsync(int node, CancellationToken cancel) =>
        CaughtUpAsync(node, Member(node).StartAsync(cancel), cancel);

    public async Task<string> RestartAsync(int node, CancellationToken cancel)
    {
        if (Member(node).Running is not null)
        {
            _ = await AskRuleAsync(Step.Restart, node, "restarted", cancel);
            await DownAsync(node, orderly: false, cancel);
        }

        return await StartAsync(node, cancel);
    }

    /// <summary>Kills a node and starts it without its data, as a new member.</summary>
    public async Task<string> ReplaceAsync(int node, CancellationToken cancel)
    {
        var name = Member(node).Name;
        _ = await AskRuleAsync(Step.Replace, node, "replaced", cancel);
        if (System.BuiltIn is { ChangesMembers: true }
            && await cluster.Members.Changes.VoterAsync(node, cancel) == 0)
        {
            throw new NodeControlException($"{name} is not a voting member, so it cannot be replaced");
        }

        _ = await cluster.Members.WipeAsync(node, cancel);
        return await CaughtUpAsync(node, cluster.Members.RejoinAsync(node, cancel), cancel);
    }

    /// <summary>
    /// Starts an additional node and returns once it is a voting member. If a node was removed earlier, the new node
    /// reuses its index and address, which peers and clients already know.
    /// </summary>
    public async Task<string> AddAsync(Action<string> note, CancellationToken cancel)
    {
        var described = Described("add", steps => steps.Add ?? steps.Join);
        var node = described is null ? await Changes().FreeNumberAsync(cancel)
            : State.Members.TakeWhile(member => !member.Removed).Count();
        var isNew = node == State.Members.Count;
        if (isNew)
        {
            UsageException.ThrowIf(node >= System.MaxNodes, $"{System.Cluster} supports at most {System.MaxNodes} nodes");
            var ports = new Queue<int>(Ports.Choose(State.Ports.Count + 2).Except(State.Ports));
            Host.Remember(State with
            {
                Founders = State.Founders > 0 ? State.Founders : node,
                Members = [.. State.Members, MemberState.New(System, ports.Dequeue) with { Joins = true }],
            });
        }

        await using var grown = await Cluster.OpenAsync(State.ForCluster(), Host, cancel);
        if (described is null)
        {
            return $"{await grown.Members.AddAsync(node, State.Members[node].Address, note, cancel)}";
        }

        _ = await grown[node].WipeAsync(cancel);
        var joined = await grown.Members.Described!.JoinAsync(node, cancel);
        await (isNew ? Host.StartSidecarsAsync(cancel) : Task.CompletedTask);
        return $"n{node} is {joined}";
    }

    /// <summary>Removes a node from the cluster and stops it. A later add reuses its index.</summary>
    public async Task<string> RemoveAsync(int node, CancellationToken cancel)
    {
        var described = Described("remove", steps => steps.Remove);
        var changes = described is null ? Changes() : null;
        _ = await AskRuleAsync(Step.Remove, node, "removed", cancel);
        var removed = await (changes?.RemoveAsync(node, cancel) ?? described!.RemoveAsync(node, cancel));
        Host.Remember(node, member => member with { Removed = true });
        try
        {
            return $"{removed}; {await EndAsync(node, orderly: true, cancel)}";
        }
        catch (NodeControlException) when (!Runs(node))
        {
            // The node was already down, or exited when it learned of its removal.
            Host.Remember(node, member => member.Down);
            return $"{removed}";
        }
    }

    public async Task<string> TransferAsync(int node, CancellationToken cancel)
    {
        UsageException.ThrowIf(!System.Facts.HasLeader, $"{System.Cluster} has no primary");
        return (await (Described("transfer", steps => steps.Transfer)?.TransferAsync(node, cancel)
            ?? Changes().TransferAsync(node, cancel))).ToString();
    }

    /// <summary>Waits until all members have caught up. Returns false on timeout.</summary>
    public async Task<bool> AllCaughtUpAsync(CancellationToken cancel)
    {
        await foreach (var _ in Time.PollAsync(Poll, WaitTimeout, cancel))
        {
            var (picture, _) = await LookAsync(cancel);
            if (picture.Nodes.All(n => n is NodeShare.Whole or NodeShare.Removed))
            {
                return true;
            }
        }

        return false;
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    private bool Runs(int node) => cluster[node].Running is not null;

    private ClusterNode Member(int node) => !State.Members[node].Removed ? cluster[node]
        : throw new NodeControlException(
            $"{cluster[node].Name} was removed from the cluster; add it again with: harness cluster add");

    /// <summary>
    /// Returns the membership commands from the store description, or null for a built-in store. Throws if the store
    /// description does not define the requested command.
    /// </summary>
    private DescribedMembers? Described(string key, Func<MembersSection, Probe?> step) =>
        cluster.Members.Described?.Defines(step) != false ? cluster.Members.Described
            : throw new UsageException($"the store description of {System.Name} does not define this operation; add members.{key}");

    private MemberChanges Changes() => System.BuiltIn is { ChangesMembers: true } ? cluster.Members.Changes
        : throw new UsageException(
            $"{System.Cluster} has fixed membership; use 'cluster replace' to replace a node");

    private async Task DownAsync(int node, bool orderly, CancellationToken cancel)
    {
        var pid = State.PidOf(node);
        _ = await (orderly ? cluster[node].StopAsync(cancel) : cluster[node].KillAsync(cancel));
        Host.Remember(node, member => member.Down);

        // Wait for init to reap the zombie. A store that checks a pid file would mistake it for a live process.
        await Time.PollAsync(Poll, ReapTimeout, cancel)
            .UntilAsync(() => System.BuiltIn is not null || ProcessStat.Read(pid) is not { IsAlive: false });
    }

    /// <summary>
    /// Throws if the action on the node is unsafe. Otherwise returns a warning if the action causes an outage, or an
    /// empty string.
    /// </summary>
    private async Task<string> AskRuleAsync(Step step, int node, string done, CancellationToken cancel)
    {
        for (var begun = Time.GetTimestamp(); !Force; await Task.Delay(Poll, Time, cancel))
        {
            var (picture, _) = await LookAsync(cancel);
            var (ruling, why) = StepRule.Judge(picture, step, node);
            if (ruling == Ruling.Allowed)
            {
                return why;
            }

            if (ruling == Ruling.Refused || Time.GetElapsedTime(begun) > WaitTimeout)
            {
                var consequence = step is Step.End or Step.Restart ? "would lose data" : "would leave too few nodes";
                throw new NodeControlException(
                    $"{cluster[node].Name} was not {done}, because that {consequence}: {why}; "
                    + (picture.Needed < picture.Members ? "bring others back first (harness node start), or " : "")
                    + "add --force to do it anyway");
            }

            Progress($"waiting for other nodes: {why}");
        }

        return "";
    }

    /// <summary>Waits until a starting node has caught up, and returns a message with the time that took.</summary>
    private async Task<string> CaughtUpAsync(int node, Task<FaultEvidence> starting, CancellationToken cancel)
    {
        var name = cluster[node].Name;
        var started = $"{name} is {await starting}";
        var begun = Time.GetTimestamp();
        for (var (moved, before) = (begun, ""); ; await Task.Delay(Poll, Time, cancel))
        {
            var (picture, statuses) = await LookAsync(cancel);
            if (picture.Nodes[node] == NodeShare.Whole)
            {
                var took = Time.GetElapsedTime(begun);
                return Invariant($"{started}; it has caught up after {took.TotalSeconds:F2} s");
            }

            if (!Runs(node))
            {
                throw new NodeControlException($"{name} exited again; see its log: {State.LogOf(node)}");
            }

            if (!StepRule.CanBecomeWhole(picture, node))
            {
                return $"{started}; it cannot catch up now: {StepRule.Missing(picture, node)}";
            }

            var now = CatchUpProgress.Of(node, statuses);
            Progress(now);
            if (CatchUpProgress.Mark(node, statuses) is var mark && mark != before)
            {
                (moved, before) = (Time.GetTimestamp(), mark);
            }
            else if (Time.GetElapsedTime(moved) > StandstillTimeout)
            {
                throw new NodeControlException(Invariant(
                    $"{now}, with no progress for {StandstillTimeout.TotalSeconds:F0} s; it is still running, see: harness cluster status"));
            }
        }
    }
}
