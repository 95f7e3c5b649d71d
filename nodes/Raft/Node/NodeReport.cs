using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Reports the node's metrics without modifying any component. The status output, metrics and tests depend on these
/// names.
/// </summary>
internal sealed class NodeReport(
    RaftOptions options, RaftProtocol raft, StateMachine machine, Replies replies, ClientWrites writes,
    ClientReads reads, SnapshotSender sender, SnapshotReceiver receiver, Checkpoints checkpoints,
    Traffic traffic)
{
    /// <summary>
    /// The number of entries by which a node may lag the known commit index and still count as caught up.
    /// </summary>
    private const ulong CaughtUpEntries = 256;

    private int _lastLeader = RaftProtocol.None;
    private long _leaderChanges;

    /// <summary>
    /// True if this node is an up-to-date voter and the configuration is not joint. While a member is being replaced,
    /// the outgoing voter set still includes the dead member, so the cluster cannot yet tolerate another node losing
    /// its state.
    /// </summary>
    private bool HasCaughtUp => IsVoter && !raft.Roster.Configuration.IsJoint
        && raft.KnownCommit - raft.Applied <= CaughtUpEntries;

    private bool IsVoter => raft.Roster.SlotOf(Me) is >= 0 and var slot
        && raft.Roster.Configuration.Voters.Contains(slot);

    private MemberId Me => new(options.Self, raft.Incarnation);

    /// <summary>Increments the count of leader changes if the leader has changed.</summary>
    public void NoticeLeader()
    {
        if (raft.Leader != RaftProtocol.None && raft.Leader != _lastLeader)
        {
            _leaderChanges++;
            _lastLeader = raft.Leader;
        }
    }

    public void Write(IStatusSink sink)
    {
        WriteStanding(sink);
        WritePositions(sink);
        WriteStore(sink);
        WriteSessions(sink);
        WriteCounts(sink);
        WriteMembers(sink);
    }

    private void WriteStanding(IStatusSink sink)
    {
        var known = raft.Leader != RaftProtocol.None;
        sink.Text("role", raft.Role switch
        {
            RaftRole.Leader => "leader",
            RaftRole.Follower => "follower",
            _ => "candidate",
        });
        sink.Text("leader", known ? new NodeId((byte)raft.Leader).ToString() : "");
        sink.Gauge("incarnation", raft.Incarnation);
        sink.Text("part", Part());
        sink.Gauge("lost", raft.IsLost ? 1 : 0);
        if (raft.IsLost && !IsVoter)
        {
            // Report "lost", as erasure-coded nodes do. Voters still have their data, so they do not report this state.
            sink.Text("standing", "lost");
        }

        sink.Gauge(
            "ready", known && IsVoter && (raft.Role != RaftRole.Leader || raft.CanServeReads) ? 1 : 0);
        sink.Gauge("caught_up", known && HasCaughtUp ? 1 : 0);
    }

    private string Part() => raft.Incarnation == 0 ? "joining"
        : raft.Roster.SlotOf(Me) is not (>= 0 and var slot) ? raft.Applied == 0 ? "joining" : "removed"
        : raft.Roster.Configuration.Learners.Contains(slot) ? "learner" : "voter";

    private void WritePositions(IStatusSink sink)
    {
        sink.Gauge("term", (long)raft.Term);
        sink.Gauge("commit_index", (long)raft.Commit);
        sink.Gauge("applied_index", (long)raft.Applied);
        sink.Gauge("last_index", (long)raft.Log.LastIndex);
        sink.Gauge("durable_index", (long)raft.Durable);
        sink.Gauge("trim_index", (long)raft.Trim);
        sink.Gauge("known_commit_index", (long)raft.KnownCommit);
        sink.Gauge("log_memory_bytes", raft.Log.Bytes);
        sink.Gauge("log_allocated_bytes", raft.Log.AllocatedBytes);
        sink.Gauge("uncommitted_bytes", raft.Role == RaftRole.Leader ? raft.UncommittedBytes : 0);
        sink.Gauge("pending_writes", writes.Count);
        sink.Gauge("pending_reads", reads.Count);
        sink.Gauge("peers_behind_log", raft.Snapshots.MembersBehind());
    }

    private void WriteStore(IStatusSink sink)
    {
        var bytes = machine.Store.Bytes;
        sink.Gauge("store_keys", bytes.Keys);
        sink.Gauge("store_payload_bytes", bytes.PayloadBytes);
        sink.Gauge("store_key_bytes", bytes.KeyBytes);
        sink.Gauge("store_metadata_bytes", bytes.MetadataBytes);
        sink.Gauge("store_total_bytes", bytes.TotalBytes);
        sink.Gauge("store_used_bytes", machine.Store.UsedBytes);
    }

    private void WriteSessions(IStatusSink sink)
    {
        sink.Gauge("sessions", machine.Sessions.Count);
        sink.Gauge("session_results", machine.Sessions.Results);
        sink.Counter("sessions_evicted", machine.Sessions.Evictions);
        sink.Counter("retries_deduplicated", machine.Deduplicated);
        sink.Counter("session_expired_replies", machine.Expired);
    }

    private void WriteCounts(IStatusSink sink)
    {
        sink.Counter("puts", writes.Puts);
        sink.Counter("gets", reads.Gets);
        sink.Counter("deletes", writes.Deletes);
        sink.Counter("compare_and_sets", writes.CompareAndSets);
        sink.Counter("scans", reads.Scans);
        sink.Counter("not_leader_replies", replies.NotLeader);
        sink.Counter("busy_replies", replies.Busy);
        sink.Counter("unknown_replies", replies.Unknown);
        sink.Counter("elections", raft.Election.Elections);
        sink.Counter("pre_votes", raft.Election.PreVotes);
        sink.Counter("leader_changes", _leaderChanges);
        sink.Counter("read_rounds", reads.Rounds);
        sink.Text("reads", options.LeaseReads ? "lease" : "index");
        sink.Counter("lease_reads", reads.Leased);
        sink.Counter("log_records", traffic.Records);
        sink.Counter("messages_sent", traffic.MessagesSent);
        sink.Counter("messages_received", traffic.MessagesReceived);
        sink.Counter("appends_sent", traffic.AppendsSent);
        sink.Counter("append_bytes_sent", traffic.AppendBytesSent);
    }

    private void WriteMembers(IStatusSink sink)
    {
        var configuration = raft.Roster.Configuration;
        sink.Text("voters", Names(configuration.Incoming));
        sink.Text("voters_outgoing", Names(configuration.Outgoing));
        sink.Text("learners", Names(configuration.Learners | configuration.LearnersNext));
        sink.Gauge("membership_changing", raft.Changes.IsUnderWay || !raft.Changes.IsDurable ? 1 : 0);
        sink.Counter("members_replaced", raft.Changes.Replacements);
        sink.Counter("leader_transfers", raft.Election.Transfers);
        sink.Counter("stuck_disks", raft.Replication.StuckDisks);
        sink.Counter("snapshots_sent", sender.Sent);
        sink.Counter("snapshot_bytes_sent", sender.BytesSent);
        sink.Counter("snapshots_installed", receiver.Installed);
        sink.Counter("snapshots_damaged", receiver.Damaged);
        sink.Counter("checkpoints", checkpoints.Completed);
        sink.Counter("checkpoint_bytes", checkpoints.BytesWritten);
        foreach (var slot in configuration.Members)
        {
            if (raft.Role == RaftRole.Leader && raft.Roster[slot] != Me)
            {
                var behind = raft.Log.LastIndex - ulong.Min(raft.Log.LastIndex, raft.Progress(slot).Match);
                sink.Gauge($"lag_entries_{raft.Roster[slot].Node}", (long)behind);
            }
        }
    }

    private string Names(PeerSet slots) =>
        string.Join(' ', raft.Roster.Of(slots).Select(member => $"{member.Node}.{member.Incarnation}"));
}
