using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Writes and replays the log records for a node's start count, incarnation, recovered slots and crash vector.
/// </summary>
/// <param name="log">The write-ahead log, or null if the durability level is <c>memory</c>.</param>
internal sealed class IncarnationLog(
    EccCode code, IReplicaLog? log, CrashVector known, Readiness readiness)
{
    /// <summary>The number of times a process has started with this log.</summary>
    internal ulong Lives { get; private set; }

    /// <summary>True if the log records the node's incarnation or the start of a registration.</summary>
    internal bool HasIdentity { get; private set; }

    /// <summary>True if the replayed log was empty, as on a new or replaced disk, or at level <c>memory</c>.</summary>
    internal bool IsEmpty => Lives == 0 && !HasIdentity;

    /// <summary>The nonce in the log's last identity record.</summary>
    internal ulong Nonce { get; private set; }

    /// <summary>
    /// True if the node must register again, because the log ends with an unfinished registration or a reset.
    /// </summary>
    internal bool MustRegister { get; private set; }

    /// <summary>True if the node has lost its data before. Such a node must never bootstrap a new cluster.</summary>
    internal bool Rejoins { get; set; }

    /// <summary>
    /// Applies a record during log replay. Returns false if this class does not handle the record type.
    /// </summary>
    internal bool TryRecover(byte type, ReadOnlyMemory<byte> payload)
    {
        switch (type)
        {
            case ReplicaRecords.Life:
                Lives++;
                return true;
            case ReplicaRecords.Identity:
                RecoverIdentity(payload);
                return true;
            case ReplicaRecords.Known:
                var reader = new WireReader(payload);
                RecoverKnown(Math.Min(reader.U8(), code.Nodes - 1), ref reader);
                return true;
            case ReplicaRecords.SlotReady:
                // If the registration record has been compacted away, a later identity record includes this slot.
                if (!readiness.IsStarting)
                {
                    readiness.SlotRecovered(payload.Span[0]);
                }

                return true;
            default:
                return false;
        }
    }

    private void RecoverIdentity(ReadOnlyMemory<byte> payload)
    {
        HasIdentity = true;
        var reader = new WireReader(payload);
        Lives = reader.U64();
        MustRegister = (EccStanding)reader.U8() == EccStanding.Starting;
        Rejoins = reader.U8() != 0;
        var incarnation = reader.U32();
        Nonce = reader.U64();
        Span<ulong> slots = stackalloc ulong[Readiness.Slots / 64];
        for (var i = 0; i < slots.Length; i++)
        {
            slots[i] = reader.U64();
        }

        for (var node = 0; node < code.Nodes; node++)
        {
            RecoverKnown(node, ref reader);
        }

        if (!reader.Complete)
        {
            throw new InvariantViolation(
                $"it was not written by a cluster of {code.Nodes} nodes; the number of nodes in an ecc cluster "
                + "cannot be changed");
        }

        if (!MustRegister)
        {
            readiness.Registered(incarnation, Nonce);
            readiness.Restore(slots);
        }
    }

    private void RecoverKnown(int node, ref WireReader reader)
    {
        known.Hear(node, reader.U32());
        known.Learn(node, EccProcess.Read(ref reader));
    }

    private void WriteKnown(int node, ref WireWriter writer)
    {
        writer.U32(known[node]);
        known.ProcessOf(node).Write(ref writer);
    }

    internal void AppendLife() => log?.Append(ReplicaRecords.Life, default, default);

    /// <summary>Logs a reset, which discards the data in all earlier records.</summary>
    internal void AppendReset() => log?.Append(ReplicaRecords.Reset, default, default);

    /// <summary>Logs that a slot has been recovered.</summary>
    internal void AppendSlot(int slot) => log?.Append(ReplicaRecords.SlotReady, [(byte)slot], default);

    /// <summary>Logs the current crash vector entry of one node.</summary>
    internal void AppendKnown(int node)
    {
        if (log is not null)
        {
            Span<byte> record = stackalloc byte[5 + EccProcess.Bytes];
            var writer = new WireWriter(record);
            writer.U8((byte)node);
            WriteKnown(node, ref writer);
            log.Append(ReplicaRecords.Known, record, default);
        }
    }

    /// <summary>Logs a full snapshot of the node's identity, recovered slots and crash vector.</summary>
    internal void AppendIdentity()
    {
        if (log is null)
        {
            return;
        }

        Span<byte> record = stackalloc byte[22 + (Readiness.Slots / 8)
            + ((4 + EccProcess.Bytes) * Limits.Nodes)];
        var writer = new WireWriter(record);
        writer.U64(Lives);
        writer.U8((byte)readiness.Standing);
        writer.U8(Rejoins ? (byte)1 : (byte)0);
        writer.U32(readiness.Incarnation);
        writer.U64(readiness.Nonce);
        foreach (var word in readiness.SlotBits)
        {
            writer.U64(word);
        }

        for (var node = 0; node < code.Nodes; node++)
        {
            WriteKnown(node, ref writer);
        }

        log.Append(ReplicaRecords.Identity, record[..writer.Position], default);
    }
}
