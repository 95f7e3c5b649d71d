using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>Applies committed entries in order to the store, the session table and the membership.</summary>
internal sealed class Applier(
    RaftOptions options, RaftProtocol raft, StateMachine machine, ClientWrites writes)
{
    /// <summary>
    /// Applies committed entries up to the batch limit, and replies to the clients that proposed them.
    /// </summary>
    public void Apply(ICoreOutput output)
    {
        // A committed membership change must be applied before any later entry is acknowledged, even beyond the batch
        // limit. Otherwise the persisted voter set could be two changes out of date (invariant R16).
        for (var bytes = 0; raft.Applied < raft.Commit
            && (bytes < options.ApplyBytes || raft.Applied < raft.LastConfiguration);)
        {
            bytes += ApplyNext(out var status, out var opensSession);
            writes.Applied(raft.Applied, status, opensSession, output);
        }
    }

    /// <summary>Applies the recovered entries that are known to be committed.</summary>
    public void CatchUp()
    {
        while (raft.IsAnchored && raft.Applied < raft.Commit)
        {
            ApplyNext(out _, out _);
        }
    }

    /// <summary>Applies the next committed entry; returns its size.</summary>
    private int ApplyNext(out KvStatus status, out bool opensSession)
    {
        var index = raft.Applied + 1;
        var readable = RaftEntryCodec.TryRead(raft.Log.Entry(index), out var entry);
        Invariant.Holds(readable && entry.Index == index, "R5 state machine safety");
        status = machine.Apply(entry);
        if (entry.Kind == RaftEntryKind.Configuration)
        {
            raft.Changes.Apply(entry.Value);
        }

        opensSession = entry.Kind == RaftEntryKind.OpenSession;
        raft.AppliedNext();
        return entry.Bytes;
    }
}
