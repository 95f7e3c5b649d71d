using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Implements the join protocol for both new nodes and existing members. A process without an incarnation broadcasts
/// Join messages until it either bootstraps a cluster with the other nodes or is admitted as a learner by the leader.
/// </summary>
internal sealed class Joining(
    RaftOptions options, ProtocolTime time, MemberTracker members, Election election, Reconfiguration changes,
    Founding founding, Accounts accounts, Mail mail)
{
    /// <summary>
    /// For each node, the process that last asked to join and the time of its first request. Only the leader uses it.
    /// Stale values from an earlier term cost at most one extra request.
    /// </summary>
    private readonly (ulong Nonce, long SinceMicros)[] _asking = new (ulong, long)[Limits.Nodes];

    /// <summary>The time of the next Join broadcast.</summary>
    public long DueMicros { get; private set; }

    /// <summary>Starts the join protocol after recovery, if this process has no incarnation.</summary>
    public void Start()
    {
        if (members.Incarnation == 0 && founding.Consider())
        {
            TakeFoundersPart();
        }
    }

    /// <summary>Broadcasts Join periodically. Called only while this process has no incarnation.</summary>
    public void Tick()
    {
        founding.Tick(time.Now);
        if (time.Now >= DueMicros)
        {
            TellAll();
        }
    }

    /// <summary>Sends this process's Join message to a node.</summary>
    public void Tell(int node) => mail.Send(node, founding.Join);

    /// <summary>Handles a Join message from a process that has no state.</summary>
    public void OnJoin(int from, in RaftMessage join)
    {
        if (members.Incarnation > 0)
        {
            Help(new NodeId((byte)from), join);
            return;
        }

        if (founding.Hear(from, join, time.Now))
        {
            TellAll();
        }

        if (founding.IsComplete)
        {
            TakeFoundersPart();
        }
    }

    /// <summary>
    /// Handles a member's reply to our Join. The reply confirms this process as an initial member, assigns it a new
    /// incarnation, or reports that a cluster already exists.
    /// </summary>
    public void OnWelcome(in RaftMessage welcome)
    {
        if (welcome.Nonce != founding.Nonce)
        {
            return;
        }

        if (welcome.Promise != 0)
        {
            if (founding.HearFounded(welcome))
            {
                TakeFoundersPart();
            }
        }
        else if (welcome.To == 0)
        {
            founding.Renounce(isFounders: welcome.From == 1);
        }
        else
        {
            members.TakePart(welcome.To);
            election.MarkDirty();
        }
    }

    /// <summary>
    /// Restarts the bootstrap after the cluster failed before its first election. Surviving members discard their
    /// unused incarnation, and all nodes bootstrap a new cluster.
    /// </summary>
    public void BeginAnew()
    {
        founding.BeginAnew();
        if (members.Incarnation > 0)
        {
            accounts.GiveUpPart();
            election.GiveUpPart();
            members.GiveUpPart();
            election.MarkDirty();
            TellAll();
        }
    }

    private void TellAll()
    {
        DueMicros = time.Now + options.HeartbeatMicros;
        for (var node = 0; node < Limits.Nodes; node++)
        {
            if (node != options.Self.Index)
            {
                Tell(node);
            }
        }

        accounts.Ask();
    }

    /// <summary>
    /// Handles a Join message on a node that is already a member. If the sender is an initial member, confirms that the
    /// bootstrap succeeded. Otherwise the leader admits the sender as a learner.
    /// </summary>
    private void Help(NodeId node, in RaftMessage join)
    {
        if (founding.IsFounder(node.Index, join.Nonce))
        {
            mail.Send(node.Index, new RaftMessage
            {
                Kind = RaftMessageKind.Welcome, Term = election.Term, Nonce = join.Nonce,
                Promise = founding.Promise,
            });
        }
        else if (election.Leads && changes.Book.MayJoin(node) && join.Nonce != 0)
        {
            var newest = new MemberId(node, changes.Book.Highest(node));
            if (changes.Book.Nonce(node) == join.Nonce && members.Roster.SlotOf(newest) >= 0)
            {
                mail.Send(node.Index, new RaftMessage
                {
                    Kind = RaftMessageKind.Welcome, Term = election.Term, To = newest.Incarnation,
                    Nonce = join.Nonce,
                });
            }
            else if (AsksStill(node, join.Nonce))
            {
                Admit(node, newest, join.Nonce);
            }
        }
        else if (join.MayFound)
        {
            // Tell the sender that a cluster exists, so that it does not bootstrap a second one with other empty nodes.
            mail.Send(
                node.Index,
                new RaftMessage { Kind = RaftMessageKind.Welcome, Term = election.Term, Nonce = join.Nonce });
        }
    }

    /// <summary>
    /// Returns true once the node's Join messages have carried the same nonce for half a heartbeat interval. The delay
    /// prevents a late burst of requests from a dead process from displacing the live process.
    /// </summary>
    private bool AsksStill(NodeId node, ulong nonce)
    {
        ref var asking = ref _asking[node.Index];
        if (asking.Nonce != nonce)
        {
            asking = (nonce, time.Now);
        }

        return time.Now - asking.SinceMicros >= options.HeartbeatMicros / 2;
    }

    /// <summary>
    /// Proposes adding the process as a learner with a new incarnation, which is at least 2 because initial members use
    /// 1. If the node's previous incarnation is a learner, the same change removes it. A previous incarnation that is a
    /// voter counts toward quorums, so it stays until the new learner has caught up. A process that was removed and is
    /// added again keeps its incarnation: the request may be old, and the process may already be using that
    /// incarnation.
    /// </summary>
    private void Admit(NodeId node, MemberId former, ulong nonce)
    {
        var learner = changes.Book.Nonce(node) == nonce
            ? former : new MemberId(node, uint.Max(1, changes.Book.Highest(node)) + 1);
        var slot = members.Roster.SlotOf(former);
        var leaves = slot >= 0 && members.Roster.Configuration.Learners.Contains(slot);
        MemberChange[] entering = leaves
            ? [new MemberChange(MemberChangeKind.Remove, former),
                new MemberChange(MemberChangeKind.Learner, learner)]
            : [new MemberChange(MemberChangeKind.Learner, learner)];
        changes.TryPropose(new MembershipEntry(
            new ConfigurationChange(Transition.Automatic, entering),
            new NodeNote(node, nonce, MayJoin: true, default)));
    }

    private void TakeFoundersPart()
    {
        accounts.BeginPart();
        members.TakePart(1);
        members.Found(options.Nodes);
        election.MarkDirty();
        TellAll();
        election.Hurry();
    }
}
