using System.Globalization;
using System.Text;
using Testbed.Erasure;
using Testbed.Raft;
using Testbed.Raft.Membership;
using Testbed.Raft.Snapshots;
using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// Checks Raft's safety properties from outside the cluster. It tracks the leader of each term, the committed entries,
/// and the votes and entries that each disk (or process, at durability level memory) holds. Every election and commit
/// must be backed by a quorum, and each node's state must match a reference state machine that applies the committed
/// entries.
/// </summary>
internal sealed partial class RaftChecks : IClusterChecks
{
    /// <summary>The number of batches between comparisons of a node's state with the reference state.</summary>
    private const int CompareEvery = 64;

    private readonly SimCluster _cluster;
    private readonly RaftReferenceModel _truth;

    /// <summary>Each node's current log and votes, as stored on disk or, for diskless nodes, in memory.</summary>
    private readonly LogView[] _views;

    /// <summary>The log and votes of each incarnation, including past incarnations.</summary>
    private readonly Dictionary<MemberId, LogView> _lives = [];
    private readonly ulong[] _seen;
    private readonly ulong[] _leaderTerm;
    private readonly int[] _batches;
    private readonly Dictionary<ulong, int> _leaders = [];

    public RaftChecks(SimCluster cluster, RaftOptions options)
    {
        _cluster = cluster;
        _truth = new RaftReferenceModel(cluster, options);
        var nodes = cluster.Shape.Nodes;
        _views = [.. Enumerable.Range(0, nodes).Select(_ => new LogView())];
        (_seen, _leaderTerm, _batches) = (new ulong[nodes], new ulong[nodes], new int[nodes]);
        (_installed, _configurations, _inForce) = (new long[nodes], new ulong[nodes], new Roster?[nodes]);
        _durable = new Roster?[nodes];
    }

    public void Forget(int node, ulong firstSequence)
    {
        _views[node].Clear();
        _views[node].Record = firstSequence - 1;
    }

    // Check immediately that a complete snapshot covers the discarded records. Otherwise the bug would show only if the
    // node crashed before finishing the snapshot, which is rare.
    public void Released(int node, ulong upTo)
    {
        if (upTo >= _views[node].SnapshotRecord)
        {
            throw new SimulationViolation(
                $"R3: n{node} discarded log records up to {upTo} without a complete snapshot that covers them");
        }
    }

    public void Wiped(int node) => _views[node] = new LogView();

    public void Durable(int node, byte type, ReadOnlyMemory<byte> payload)
    {
        _views[node].Record++;
        switch (type)
        {
            case RaftRecords.HardState:
                var reader = new WireReader(payload);
                var term = reader.U64();
                var vote = new MemberId(new NodeId(reader.U8()), reader.U32());
                var incarnation = reader.U32();
                if (incarnation == 0)
                {
                    SeeGivenUp(node);
                }

                Live(node, incarnation);
                SeeVote(node, term, vote);
                break;
            case RaftRecords.Snapshot:
                RaftRecords.TryReadSnapshot(
                    type, payload, out var index, out var at, out var number, out var piece);
                _views[node].AddPiece(
                    index, at, number, SnapshotFormat.Open(piece, out _, out _) == SnapshotFormat.Foot);
                break;
            case RaftRecords.Entries:
                SeeEntries(node, payload.Span[16..]);
                break;
            default:
                throw new SimulationViolation($"unexpected record type {type} on the disk of n{node}");
        }
    }

    public void Recovered(SimNode node)
    {
        (_seen[node.Index], _leaderTerm[node.Index], _installed[node.Index]) = (0, 0, 0);
        _configurations[node.Index] = 0;
        var raft = node.Raft!.Protocol;
        if (_cluster.Shape.Volatile)
        {
            _views[node.Index] = new LogView();
        }

        SeeCommitted(node.Index, raft);
        Compare(node);
    }

    public void Batch(SimNode node)
    {
        if (node.Raft is not { } core)
        {
            return;
        }

        var raft = core.Protocol;
        SeeLife(node, raft);
        SeeConfiguration(node.Index, raft);
        if (raft.Commit > _seen[node.Index])
        {
            // Skip a newly elected leader, which may have learned this commit index as a follower.
            if (raft.Role == RaftRole.Leader && _leaderTerm[node.Index] == raft.Term
                && raft.Log.Term(raft.Commit) != raft.Term)
            {
                throw new SimulationViolation(
                    $"R13: n{node.Index} leads term {raft.Term} and commits entry {raft.Commit} of term "
                    + $"{raft.Log.Term(raft.Commit)} by counting replicas");
            }

            SeeCommitted(node.Index, raft);
        }

        if (raft.Role == RaftRole.Leader && _leaderTerm[node.Index] != raft.Term)
        {
            _leaderTerm[node.Index] = raft.Term;
            SeeLeader(node.Index, raft);
            _cluster.Elected();
        }

        if (core.SnapshotsInstalled != _installed[node.Index] || ++_batches[node.Index] % CompareEvery == 0)
        {
            _installed[node.Index] = core.SnapshotsInstalled;
            Compare(node);
        }
    }

    public void Completed(KvKind kind, int key, ulong identity, EccVersion version)
    {
        if (kind is KvKind.Put or KvKind.CompareAndSet && !_truth.HasWritten(identity))
        {
            throw new SimulationViolation(
                $"R6: a {kind} of key {key} was acknowledged, but no committed entry wrote its value");
        }
    }

    public void AtRest()
    {
        foreach (var node in _cluster.Nodes)
        {
            if (!IsMember(node.Index))
            {
                continue;
            }

            Compare(node);
            for (var index = 1UL; index <= _truth.Count; index++)
            {
                if (!_views[node.Index].Holds(index, _truth.Hash(index)))
                {
                    throw new SimulationViolation(
                        $"R3: after quiescence, n{node.Index} does not hold committed entry {index}");
                }
            }
        }
    }

    public string Describe()
    {
        var text = new StringBuilder();
        text.Append(
            CultureInfo.InvariantCulture, $"{_truth.Count} entries committed, {Text(_truth.Members)}");
        foreach (var node in _cluster.Nodes)
        {
            text.Append(CultureInfo.InvariantCulture, $"; n{node.Index} ");
            text.Append(node.Raft?.Protocol is { } raft
                ? $"incarnation {raft.Incarnation} {raft.Role} in term {raft.Term}, leader {raft.Leader}, "
                    + $"log {raft.Log.BaseIndex}..{raft.Log.LastIndex}, "
                    + $"durable {raft.Durable}, commit {raft.Commit}, applied {raft.Applied}, {Text(raft.Roster)}"
                : "down");
        }

        return text.ToString();
    }

    public void GiveBack() => _truth.GiveBack();

    public void Collect()
    {
        _cluster.Count("terms_with_leader", _leaders.Count);
        _cluster.Count("entries_committed", (long)_truth.Count);
        foreach (var node in _cluster.Nodes)
        {
            if (node.Raft is { } core)
            {
                core.Report(new CountSink(_cluster));
            }
        }
    }

    private static string Text(Roster roster)
    {
        var record = roster.ToRecord();
        return $"voters {Names(record.Voters)}"
            + (record.VotersOutgoing.Length > 0 ? $" outgoing {Names(record.VotersOutgoing)}" : "")
            + (record.Learners.Length > 0 ? $" learners {Names(record.Learners)}" : "");
    }

    private static string Names(MemberId[] members) =>
        string.Join(' ', members.Select(member => $"{member.Node}.{member.Incarnation}"));

    private void SeeEntries(int node, ReadOnlySpan<byte> rest)
    {
        for (var isFirst = true; !rest.IsEmpty; isFirst = false)
        {
            if (!RaftEntryCodec.TryRead(rest, out var entry))
            {
                throw new SimulationViolation($"R3: the disk of n{node} holds a malformed entry");
            }

            _views[node].Add(entry.Index, entry.Term, Checksum.Of(rest[..entry.Bytes]), isFirst);
            rest = rest[entry.Bytes..];
        }
    }

    private void SeeVote(int node, ulong term, MemberId vote)
    {
        if (vote != MemberId.None && !_views[node].TryVote(term, vote))
        {
            throw new SimulationViolation(
                $"R8: n{node} voted for both {_views[node].Votes[term]} and {vote} in term {term}");
        }
    }

    // Raft paper, section 5.2: each term has at most one leader, whose votes are held by a quorum of its configuration.
    // Section 5.4: its log contains all previously committed entries.
    private void SeeLeader(int node, RaftProtocol raft)
    {
        if (!_leaders.TryAdd(raft.Term, node) && _leaders[raft.Term] != node)
        {
            throw new SimulationViolation(
                $"R1: term {raft.Term} has two leaders, n{_leaders[raft.Term]} and n{node}");
        }

        var me = new MemberId(new NodeId((byte)node), raft.Incarnation);
        if (!IsQuorum(raft.Roster, view => view.Votes.GetValueOrDefault(raft.Term) == me, out var votes))
        {
            throw new SimulationViolation(
                $"R6: n{node} is the leader of term {raft.Term}, but only {votes} members have recorded a vote for it");
        }

        // A delayed vote can elect a leader for a past term. It need not have entries committed in later terms.
        for (var index = raft.Log.BaseIndex + 1; index <= _truth.Count
            && _truth.Term(index) < raft.Term; index++)
        {
            if (index > raft.Log.LastIndex || !raft.Log.Entry(index).SequenceEqual(_truth.Entry(index)))
            {
                throw new SimulationViolation(
                    $"R4: n{node} is the leader of term {raft.Term}, but its log lacks committed entry {index}");
            }
        }
    }

    // Raft paper, sections 5.3 and 5.4: all nodes agree on a committed entry forever, and a quorum holds the entry when
    // the first node commits it.
    private void SeeCommitted(int node, RaftProtocol raft)
    {
        var seen = Math.Max(_seen[node], raft.Log.BaseIndex);
        while (seen < raft.Commit && seen < raft.Log.LastIndex)
        {
            seen++;
            var entry = raft.Log.Entry(seen);
            if (seen <= _truth.Count)
            {
                if (!entry.SequenceEqual(_truth.Entry(seen)))
                {
                    throw new SimulationViolation(
                        $"R5: n{node} commits an entry {seen} that differs from the one already committed");
                }

                continue;
            }

            SeeFirst(node, seen, entry, raft);
        }

        _seen[node] = seen;
    }

    private void SeeFirst(int node, ulong index, ReadOnlySpan<byte> entry, RaftProtocol raft)
    {
        if (index != _truth.Count + 1)
        {
            throw new SimulationViolation(
                $"R5: n{node} commits entry {index} before any node committed the preceding entries");
        }

        var hash = Checksum.Of(entry);
        if (!IsQuorum(raft.Roster, view => view.Holds(index, hash), out var held))
        {
            throw new SimulationViolation(
                $"R6: n{node} considers entry {index} committed, but only {held} members hold it");
        }

        _truth.Add(entry, hash, raft.Term);
    }

    // State machine safety (Raft paper, section 5.4.3): a node's data, sessions and membership must equal the result of
    // applying the committed entries in order.
    private void Compare(SimNode node)
    {
        var applied = node.Raft!.Protocol.Applied;
        if (applied == 0)
        {
            return;
        }

        if (applied > _truth.Count)
        {
            throw new SimulationViolation(
                $"R5: n{node.Index} has applied {applied} entries, but only {_truth.Count} are committed");
        }

        var (is_, should) = (_truth.StateOf(node.Raft!), _truth.State(applied));
        if (is_ != should)
        {
            var what = is_.Records != should.Records
                ? "records" : is_.Sessions != should.Sessions ? "sessions" : "members";
            throw new SimulationViolation($"R5: the {what} on n{node.Index} differ from the result of applying {applied} entries");
        }
    }

    private sealed class CountSink(SimCluster cluster) : IStatusSink
    {
        private static readonly string[] Names =
        [
            "members_replaced", "leader_transfers", "snapshots_sent", "snapshots_installed", "checkpoints",
            "snapshots_damaged", "sessions_evicted", "retries_deduplicated",
        ];

        public void Gauge(string name, long value)
        {
            // Only counters are collected.
        }

        public void Counter(string name, long value)
        {
            if (Names.Contains(name))
            {
                cluster.Count(name, value);
            }
        }

        public void Text(string name, string value)
        {
            // Only counters are collected.
        }
    }
}
