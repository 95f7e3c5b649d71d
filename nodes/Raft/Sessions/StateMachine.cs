using System.Buffers.Binary;
using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// The replicated state machine: the store, and the session table that deduplicates retried writes. Its state depends
/// only on the committed entries, so it is the same on every node (invariant R5).
/// </summary>
internal sealed class StateMachine(KvStore store, SessionTable sessions, RaftMutants mutants)
{
    /// <summary>The key-value store. It is replaced when a snapshot is installed.</summary>
    public KvStore Store { get; set; } = store;

    /// <summary>The session table. It is replaced when a snapshot is installed.</summary>
    public SessionTable Sessions { get; set; } = sessions;

    /// <summary>The id of the most recently opened session.</summary>
    public ulong Opened { get; private set; }

    /// <summary>The number of duplicate writes that were skipped.</summary>
    public long Deduplicated { get; private set; }

    /// <summary>The number of writes rejected because their session is unknown.</summary>
    public long Expired { get; private set; }

    /// <summary>Applies an entry and returns the status for the client.</summary>
    public KvStatus Apply(in RaftEntryView entry)
    {
        if (entry.Kind == RaftEntryKind.OpenSession)
        {
            Opened = Sessions.Open(BinaryPrimitives.ReadUInt64LittleEndian(entry.Value), entry.Index);
            return KvStatus.Ok;
        }

        var stamp = entry.Command.Stamp;
        if (stamp.IsNone)
        {
            return CarryOut(entry);
        }

        var again = (mutants & RaftMutants.RetryAppliedTwice) != 0;

        switch (Sessions.Look(stamp, entry.Index, out var status))
        {
            case SessionVerdict.New:
                status = CarryOut(entry);
                Sessions.Keep(stamp, status);
                return status;
            case SessionVerdict.Expired:
                Expired++;
                return status;
            case SessionVerdict.Applied or SessionVerdict.Answered when again:
                return CarryOut(entry);
            default:
                Deduplicated++;
                return status;
        }
    }

    private KvStatus CarryOut(in RaftEntryView entry)
    {
        switch (entry.Kind)
        {
            case RaftEntryKind.CompareAndSet when !IsAsExpected(entry.Command):
                return KvStatus.PreconditionFailed;
            case RaftEntryKind.Put or RaftEntryKind.CompareAndSet:
                // No checksum is stored: the log's CRC already protects the value, and nothing would verify it later.
                Store.Put(entry.Key, new RecordHeader(entry.Index, 0, entry.Value.Length, 0), entry.Value);
                return KvStatus.Ok;
            case RaftEntryKind.Delete:
                Store.Delete(entry.Key);
                return KvStatus.Ok;
            default:
                return KvStatus.Ok;
        }
    }

    private bool IsAsExpected(in RaftCommand command) => Store.TryGet(command.Key, out _, out var value)
        ? command.ExpectsValue && value.SequenceEqual(command.Expected)
        : !command.ExpectsValue;
}
