using Testbed.Raft.Snapshots;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Starts snapshots of the applied state: members, node metadata, sessions and records. Only one snapshot can be in
/// progress, because the store supports one point-in-time view.
/// </summary>
internal sealed class SnapshotMaker(RaftOptions options, RaftProtocol raft, StateMachine machine)
{
    /// <summary>The approximate size of a snapshot, which excludes the store's unused capacity.</summary>
    public long Bytes => machine.Store.Bytes.KeyBytes + machine.Store.Bytes.PayloadBytes;

    public SnapshotSource Begin()
    {
        var roster = raft.Roster.ToRecord();
        var sessions = machine.Sessions;
        var bytes = SnapshotFormat.PrefixBytes + SnapshotFormat.Bytes(roster) + raft.Book.Bytes
            + sessions.SnapshotBytes;
        var head = new byte[bytes];
        var writer = new WireWriter(head.AsSpan(SnapshotFormat.PrefixBytes));
        SnapshotFormat.Write(ref writer, roster);
        raft.Book.Write(ref writer);
        sessions.Write(head.AsSpan(SnapshotFormat.PrefixBytes + writer.Position));
        return new SnapshotSource(
            machine.Store, raft.Applied, raft.Log.Term(raft.Applied), head, options.SnapshotChunkBytes,
            options.IsPlanted(RaftMutants.SnapshotLosesOverwritten));
    }
}
