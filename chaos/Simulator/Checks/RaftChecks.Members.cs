using Testbed.Erasure;
using Testbed.Raft;
using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// Tracks members and incarnations, and determines which nodes can lose their state without making the cluster
/// unrecoverable.
/// </summary>
internal sealed partial class RaftChecks
{
    /// <summary>The number of snapshots that each node's process had installed at the last check.</summary>
    private readonly long[] _installed;

    /// <summary>The index of the latest membership change in each node's log at the last check.</summary>
    private readonly ulong[] _configurations;

    /// <summary>Each node's active configuration at the last check.</summary>
    private readonly Roster?[] _inForce;

    /// <summary>
    /// The configuration that each node would recover after a crash. The simulated operator waits until a membership
    /// change appears here.
    /// </summary>
    private readonly Roster?[] _durable;

    /// <summary>
    /// The membership changes that were uncommitted when they were seen in some node's log, by index.
    /// </summary>
    private readonly Dictionary<ulong, List<MembershipEntry>> _open = [];

    /// <summary>
    /// Maps each incarnation to the disk that uses it or, at durability level <c>memory</c>, to the process that uses
    /// it.
    /// </summary>
    private readonly Dictionary<MemberId, long> _users = [];

    /// <summary>
    /// The ID that the initial members agreed on when they bootstrapped the cluster, or 0 until a node has learned it.
    /// </summary>
    private ulong _founded;

    public bool SurvivesLoss(int node, bool all, bool ofDisk) => Survives(node, all)
        && (_founded != 0 || !_cluster.Shape.Volatile || CanBeFounded(node, all, ofDisk));

    // A node that restarts without any state can bootstrap a cluster only if enough other initial members confirm that
    // no cluster existed before.
    private bool CanBeFounded(int node, bool all, bool ofDisk)
    {
        var know = 0;
        for (var founder = 0; founder < _cluster.Shape.Founders; founder++)
        {
            var dies = founder == node || all;
            var knows = dies ? !ofDisk && _cluster.Nodes[founder].NextMayFound
                : _cluster.Nodes[founder].Raft?.Protocol.MayFound ?? _cluster.Nodes[founder].NextMayFound;
            know += knows ? 1 : 0;
        }

        return know > (_cluster.Shape.Founders - 1) / 2;
    }

    /// <summary>
    /// Returns true if, after the given nodes lose their state, the remaining nodes still form a quorum in every
    /// current or pending configuration. Before the cluster is bootstrapped, there is no state to lose.
    /// </summary>
    public bool Survives(int node, bool all, MembershipEntry? change = null)
    {
        if (_cluster.Shape.Volatile && _founded == 0)
        {
            return true;
        }

        if (!Remain(_truth.Members, node, all)
            || (change is { } asked && !Remain(RaftReferenceModel.After(_truth.Members, asked), node, all)))
        {
            return false;
        }

        // The next leader may not know yet that a change was committed, and then needs a quorum of the old members.
        foreach (var slot in _truth.Members.Configuration.Voters)
        {
            var voter = _truth.Members[slot];
            if (!all && voter.Node.Index != node && Remembers(voter)
                && (Needs(_inForce[voter.Node.Index]) || Needs(_durable[voter.Node.Index])))
            {
                return false;
            }
        }

        foreach (var (index, changes) in _open)
        {
            foreach (var open in changes)
            {
                var next = RaftReferenceModel.After(_truth.Members, open);
                if (index > _truth.Count && (!Remain(next, node, all)
                    || (change is { } more && !Remain(RaftReferenceModel.After(next, more), node, all))))
                {
                    return false;
                }
            }
        }

        return true;

        bool Needs(Roster? known) =>
            known is { Configuration.Members.IsEmpty: false } && !Remain(known, node, all);
    }

    public bool StartsAnew(int node, bool all)
    {
        for (var founder = 0; founder < _cluster.Shape.Founders && _founded != 0 && !all; founder++)
        {
            if (founder != node && _cluster.Nodes[founder].Raft is { Protocol.Incarnation: > 0 })
            {
                return false;
            }
        }

        return _founded != 0 && !_cluster.Shape.KeepsSigns;
    }

    /// <summary>
    /// Checks R16: no node reports the cluster as lost while a quorum of members still has its state.
    /// </summary>
    private void SeeLoss(int node, RaftProtocol raft)
    {
        if (raft.IsLost && Remain(_truth.Members, -1, all: false))
        {
            throw new SimulationViolation(
                $"R16: n{node} reports the cluster as LOST, but a quorum still has its state; {Describe()}");
        }
    }

    /// <summary>
    /// Returns true if the cluster may have permanently lost its quorum. If nodes persist membership markers and no
    /// membership change was in progress, at least one node must report that loss. In other cases the cluster may
    /// simply stop responding.
    /// </summary>
    public bool IsLost()
    {
        var protocols = _cluster.Nodes.Select(node => node.Raft?.Protocol).OfType<RaftProtocol>().ToList();
        if (protocols.Any(raft => raft.IsLost))
        {
            _cluster.Note("lost", "the cluster reports LOST");
        }
        else if (_cluster.Shape.KeepsSigns && _founded != 0 && !Remain(_truth.Members, -1, all: false))
        {
            var newest = protocols.Max(raft => raft.Note?.AsOf ?? 0);
            if (protocols.All(raft => raft.Note is not null && raft.Note.Logged <= newest))
            {
                throw new SimulationViolation($"the cluster is lost, but no node reports it: {Describe()}");
            }

            _cluster.Note("lost_in_silence", "the cluster was lost during a membership change");
        }

        return _cluster.MayBeLost;
    }

    /// <summary>
    /// Returns true if so many initial members restarted during the bootstrap that the rest cannot form a quorum.
    /// Nothing has been or can be committed, so an operator must restart all nodes.
    /// </summary>
    public bool IsUnborn()
    {
        var parts = _cluster.Nodes.Count(node => node.Raft is { Protocol.Incarnation: 1 });
        return _cluster.Shape.Volatile && _truth.Count == 0 && parts > 0
            && !Remain(_truth.Members, -1, all: false);
    }

    /// <summary>Returns true if any incarnation of the node is a member of the cluster.</summary>
    public bool IsMember(int node) => NewestOf(node) != MemberId.None;

    /// <summary>Returns true if the node's process runs as an incarnation that was removed from the cluster.</summary>
    public bool IsStale(int node) =>
        !IsMember(node) && _cluster.Nodes[node].Raft is { Protocol.Incarnation: > 0 };

    public MembershipEntry Removal(int node) => new(
        new ConfigurationChange(
            Transition.Automatic,
            _truth.Members.Of(_truth.Members.Configuration.Members).Where(member => member.Node.Index == node)
                .Select(member => new MemberChange(MemberChangeKind.Remove, member)).ToArray()),
        null);

    /// <summary>Returns the change that promotes the node's newest incarnation to voter.</summary>
    public MembershipEntry Promotion(int node) => new(
        new ConfigurationChange(
            Transition.Automatic, new[] { new MemberChange(MemberChangeKind.Voter, NewestOf(node)) }),
        null);

    /// <summary>Returns true if the node is a learner and none of its incarnations is a voter.</summary>
    public bool IsLearner(int node) =>
        _truth.Members.Of(_truth.Members.Configuration.Learners).Any(IsOf(node))
        && !_truth.Members.Of(_truth.Members.Configuration.Voters).Any(IsOf(node));

    /// <summary>
    /// Returns true if all members are up and have applied every entry, no node is joining or leaving, and each member
    /// appears only with the incarnation that its process is running.
    /// </summary>
    public bool IsAtRest()
    {
        var configuration = _truth.Members.Configuration;
        if (configuration.IsJoint)
        {
            return false;
        }

        foreach (var slot in configuration.Members)
        {
            var member = _truth.Members[slot];
            var isOnly = _truth.Members.Of(configuration.Members)
                .Count(other => other.Node == member.Node) == 1;
            if (!isOnly || _cluster.Nodes[member.Node.Index].Raft?.Protocol is not { } raft
                || raft.Incarnation != member.Incarnation || raft.Applied != _truth.Count
                || raft.Leader == RaftProtocol.None || raft.Log.LastIndex != raft.Applied
                || raft.Durable != raft.Applied)
            {
                return false;
            }
        }

        foreach (var node in _cluster.Nodes)
        {
            // A node that is allowed to join but has no incarnation yet is still joining.
            if (node.Raft?.Protocol is not { } raft
                || (raft.Incarnation == 0 && _truth.Book.MayJoin(new NodeId((byte)node.Index))))
            {
                return false;
            }
        }

        return true;
    }

    private static Func<MemberId, bool> IsOf(int node) => member => member.Node.Index == node;

    private MemberId NewestOf(int node) =>
        _truth.Members.Of(_truth.Members.Configuration.Members).LastOrDefault(IsOf(node));

    private bool Remain(Roster members, int node, bool all)
    {
        var remembering = default(PeerSet);
        foreach (var slot in members.Configuration.Voters)
        {
            var member = members[slot];
            remembering |= !all && member.Node.Index != node && Remembers(member)
                ? PeerSet.Of(slot) : default;
        }

        return members.Configuration.Quorum.Result(remembering, ~remembering) == VoteResult.Won;
    }

    private bool Remembers(MemberId member)
    {
        if (!_cluster.Shape.Volatile)
        {
            return _views[member.Node.Index].Incarnation == member.Incarnation;
        }

        return _cluster.Nodes[member.Node.Index].Raft?.Protocol is { } raft
            && (raft.Incarnation == member.Incarnation
                || (raft.Incarnation == 0 && member.Incarnation == 1 && raft.FoundersPromise == _founded));
    }

    private bool IsQuorum(Roster members, Func<LogView, bool> holds, out int held)
    {
        var holders = default(PeerSet);
        foreach (var slot in members.Configuration.Voters)
        {
            holders |= _lives.GetValueOrDefault(members[slot]) is { } view && holds(view)
                ? PeerSet.Of(slot) : default;
        }

        held = holders.Count;
        return members.Configuration.Quorum.Result(holders, ~holders) == VoteResult.Won;
    }

    // Records the incarnation that the node's disk or process has been assigned.
    private void Live(int node, uint incarnation)
    {
        if (incarnation > 0 && _views[node].Incarnation != incarnation)
        {
            if (_views[node].Incarnation != 0)
            {
                throw new SimulationViolation(
                    $"R15: n{node} has incarnation {incarnation}, but had {_views[node].Incarnation} before");
            }

            _views[node].Incarnation = incarnation;
            _lives[new MemberId(new NodeId((byte)node), incarnation)] = _views[node];
        }
    }

    private void SeeLife(SimNode node, RaftProtocol raft)
    {
        SeeLoss(node.Index, raft);
        if (raft.Incarnation == 0)
        {
            if (_cluster.Shape.Volatile)
            {
                SeeGivenUp(node.Index);
            }

            return;
        }

        SeeFounding(node.Index, raft);
        _inForce[node.Index] = raft.Roster;
        if (raft.Changes.IsDurable || _cluster.Shape.Volatile)
        {
            _durable[node.Index] = raft.Roster;
        }

        var me = new MemberId(new NodeId((byte)node.Index), raft.Incarnation);
        if (!_users.TryAdd(me, node.Memory) && _users[me] != node.Memory)
        {
            throw new SimulationViolation(
                $"R15: n{node.Index} reuses incarnation {raft.Incarnation} after losing its state");
        }

        if (!_cluster.Shape.Volatile)
        {
            return;
        }

        Live(node.Index, raft.Incarnation);
        SeeVote(node.Index, raft.Term, raft.Vote);
        SeeMemory(_views[node.Index], raft);
    }

    // If the bootstrap cannot complete, an initial member may abandon its incarnation, provided that it has not voted
    // or logged any entries.
    private void SeeGivenUp(int node)
    {
        if (_views[node] is { Incarnation: > 0 } view)
        {
            if (view.Votes.Count > 0 || view.Last > 0)
            {
                throw new SimulationViolation($"R15: n{node} abandons an incarnation in which it has voted");
            }

            _views[node] = new LogView { Record = view.Record };
        }
    }

    // If the initial members restart before the first election, they bootstrap the cluster again. This reuses their
    // incarnation numbers, which is safe only if nothing has been committed yet.
    private void SeeFounding(int node, RaftProtocol raft)
    {
        // A process that has its incarnation from the log has cast no bootstrap vote.
        if (raft.Incarnation != 1 || raft.FoundersPromise == 0 || raft.FoundersPromise == _founded)
        {
            return;
        }

        if (_founded != 0 && _truth.Count > 0)
        {
            throw new SimulationViolation(
                $"R15: n{node} bootstraps a second cluster, although the first committed {_truth.Count} entries");
        }

        _founded = raft.FoundersPromise;
        _users.Clear();
        _leaders.Clear();
        if (_cluster.Shape.Volatile)
        {
            _lives.Clear();
        }
    }

    // At durability level "memory", a node acknowledges entries as soon as they are in its in-memory log. Copy that log
    // into the checker's view before the acknowledgements are sent.
    private static void SeeMemory(LogView view, RaftProtocol raft)
    {
        if (raft.Log.BaseIndex > view.Base
            && (raft.Log.BaseIndex > view.Last || view.Term(raft.Log.BaseIndex) != raft.Log.BaseTerm))
        {
            view.TakeSnapshot(raft.Log.BaseIndex, raft.Log.BaseTerm);
        }

        var last = ulong.Min(view.Last, raft.Log.LastIndex);
        while (last > ulong.Max(view.Base, raft.Log.BaseIndex) && view.Term(last) != raft.Log.Term(last))
        {
            last--;
        }

        view.CutAfter(last);
        while (last < raft.Log.LastIndex)
        {
            last++;
            view.Add(last, raft.Log.Term(last), Checksum.Of(raft.Log.Entry(last)), isFirst: false);
        }
    }

    // Raft paper, section 6: only one membership change may be pending at a time, even across leaders.
    private void SeeConfiguration(int node, RaftProtocol raft)
    {
        var (before, now) = (_configurations[node], raft.LastConfiguration);
        if (now == before)
        {
            return;
        }

        _configurations[node] = now;
        if (now <= _truth.Count || now > raft.Log.LastIndex || !TryRead(raft, now, out var change))
        {
            return;
        }

        if (raft.Role == RaftRole.Leader && raft.Log.Term(now) == raft.Term && now > before
            && before > raft.Applied
            && TryRead(raft, before, out _))
        {
            throw new SimulationViolation(
                $"R11: n{node} proposes membership change {now} before change {before} is applied");
        }

        if (!_open.TryGetValue(now, out var changes))
        {
            _open.Add(now, changes = []);
        }

        changes.Add(change);
    }

    private static bool TryRead(RaftProtocol raft, ulong index, out MembershipEntry change)
    {
        change = default;
        return index > raft.Log.BaseIndex && index <= raft.Log.LastIndex
            && RaftEntryCodec.TryRead(raft.Log.Entry(index), out var entry)
            && entry.Kind == RaftEntryKind.Configuration && MembershipEntry.TryRead(entry.Value, out change);
    }
}
