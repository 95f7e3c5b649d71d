using System.Text;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>Discovers and tracks the leader.</summary>
public sealed partial class RaftClientCore
{
    private const int NoTarget = -1;

    /// <summary>The minimum and maximum interval between rounds of leader queries.</summary>
    private const long SearchMinMicros = 5_000, SearchMaxMicros = 50_000;

    /// <summary>The presumed leader, which receives new operations, or <c>NoTarget</c>.</summary>
    private int _target = NoTarget;

    /// <summary>
    /// The term in which the target claimed leadership, or 0 if the target came from another node's hint.
    /// </summary>
    private ulong _targetTerm;

    /// <summary>True if the target has been silent for too long. It gets no new operations until it responds.</summary>
    private bool _suspected;

    /// <summary>
    /// The start of the presumed leader's current silence: the time of its last message, or of the first request sent
    /// to it after an idle period.
    /// </summary>
    private long _heardMicros;

    private int _hops;
    private long _searchDue;
    private long _searchInterval;
    private ulong _question;

    private bool Searching => _target == NoTarget || _suspected;

    /// <summary>
    /// The time at which the presumed leader is suspected to have failed if its requests remain unanswered.
    /// </summary>
    private long SuspicionDue =>
        _nodes[_target].Outstanding > 0 ? _heardMicros + _options.SuspicionMicros : long.MaxValue;

    /// <summary>
    /// Returns true if the reply says that the cluster is LOST and can never elect a leader again. The other nodes
    /// report the same in response to a leader query.
    /// </summary>
    private static bool IsLost(in KvReply reply) => reply is { Status: KvStatus.Busy, Value.IsEmpty: false };

    private void Suspect()
    {
        if (!Searching && _now >= SuspicionDue)
        {
            _suspected = true;
            _counters.Suspicions++;
        }
    }

    /// <summary>Sends a leader query to every connected node if the next round is due.</summary>
    private void Search(IClientOutput output)
    {
        if (!Searching || _now < _searchDue)
        {
            return;
        }

        _searchInterval = long.Clamp(2 * _searchInterval, SearchMinMicros, SearchMaxMicros);
        _searchDue = _now + _searchInterval / 2 + _random.Below(_searchInterval / 2 + 1);
        for (var node = 0; node < _nodes.Length; node++)
        {
            if (_nodes[node].Up)
            {
                Ask(node, output);
            }
        }
    }

    private void Ask(int node, IClientOutput output)
    {
        _counters.Queries++;
        var question = new RaftMessage { Kind = RaftMessageKind.LeaderQuery, Question = ++_question };
        output.End(question.Write(output.Begin(new NodeId((byte)node), RaftMessage.HeadBytes)));
    }

    private void OnLeaderInfo(int from, in RaftMessage info, IClientOutput output)
    {
        Heard(from);
        if (info is { Leader: KvReply.NoLeader, Payload.IsEmpty: false } && Searching)
        {
            GiveUp(Encoding.UTF8.GetString(info.Payload.Span), output);
        }

        if (info.Leader < _nodes.Length && !_nodes[info.Leader].Known && !info.Payload.IsEmpty)
        {
            _nodes[info.Leader].Known = true;
            output.Node(new NodeId(info.Leader), info.Payload.Span);
        }

        if (info.Leads && Searching && from != _target && _nodes[from].Up
            && (_target == NoTarget || info.Term > _targetTerm))
        {
            _hops = 0;
            Adopt(from, info.Term);
        }

        Search(output);
    }

    /// <summary>
    /// Handles a refusal by the target: follows its leader hint, or falls back to querying all nodes.
    /// </summary>
    private void FollowHint(int from, byte hint)
    {
        if (from != _target)
        {
            return;
        }

        if (hint < _nodes.Length && hint != from && _nodes[hint].Up && _hops < Hops)
        {
            _hops++;
            Adopt(hint, 0);
        }
        else
        {
            ForgetLeader();
        }
    }

    private void Adopt(int node, ulong term)
    {
        (_target, _targetTerm, _suspected, _heardMicros, _searchInterval) = (node, term, false, _now, 0);
        _counters.LeaderChanges++;

        if (_openingAt != node)
        {
            StopOpening();
        }

        // Resend to the new target the operations that are outstanding on other nodes.
        for (var slot = 0; slot < _slots.Length; slot++)
        {
            if (_slots[slot].State == SlotState.Sent && _slots[slot].SentTo != node)
            {
                SendAgain(slot);
            }
        }
    }

    private void ForgetLeader() => (_target, _targetTerm, _suspected, _hops) = (NoTarget, 0, false, 0);

    /// <summary>Records a message from a node. Any message shows that the node is alive.</summary>
    private void Heard(int node)
    {
        if (node == _target)
        {
            (_heardMicros, _suspected) = (_now, false);
        }
    }

    /// <summary>Resets the redirect count after the target has served a request as leader.</summary>
    private void Trust(int node)
    {
        if (node == _target)
        {
            _hops = 0;
        }
    }
}
