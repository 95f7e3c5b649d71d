using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>Types of the records in an ECC node's log.</summary>
internal static class ReplicaRecords
{
    /// <summary>A process start. Starts are counted so that each process gets a different client ID.</summary>
    internal const byte Life = 1;

    /// <summary>An element was stored but not finalised. Contains the key and the element.</summary>
    internal const byte PreWrite = 2;

    /// <summary>A pre-write was retagged. Contains the key and the old and new versions.</summary>
    internal const byte Rename = 3;

    /// <summary>A version was finalised. Contains the key and the version.</summary>
    internal const byte Finalize = 4;

    /// <summary>A missing element of the finalised version was restored. Contains the key and the element.</summary>
    internal const byte Fill = 5;

    /// <summary>A writer aborted its pre-write. Contains the key and the version.</summary>
    internal const byte Retract = 6;

    /// <summary>A full snapshot of the node's start count, incarnation, recovered slots and crash vector.</summary>
    internal const byte Identity = 7;

    /// <summary>A crash vector entry. Contains a peer's index, incarnation and process.</summary>
    internal const byte Known = 8;

    /// <summary>A hash slot was rebuilt, so the node can serve its keys again. Contains the slot number.</summary>
    internal const byte SlotReady = 9;

    /// <summary>
    /// A checkpoint entry. Contains the key and the element of its finalised version. The blob is omitted if the
    /// element is missing.
    /// </summary>
    internal const byte Fin = 10;

    /// <summary>The operator reset the node, discarding all data.</summary>
    internal const byte Reset = 11;

    /// <summary>A writer was fenced up to a timestamp. Contains the client ID and the timestamp.</summary>
    internal const byte Fence = 12;

    internal const int MaxHeadBytes = 2 + Limits.KeyBytes + 16 + 16;

    /// <summary>Writes the head of a record that contains a key and one or two versions.</summary>
    internal static int WriteKey(Span<byte> destination, ReadOnlySpan<byte> key, EccVersion first,
        EccVersion second)
    {
        var writer = new WireWriter(destination);
        writer.Short(key);
        writer.U128(first.Value);
        if (!second.IsNone)
        {
            writer.U128(second.Value);
        }

        return writer.Position;
    }

    /// <summary>Writes the head of a record that contains an element. The blob is the record's body.</summary>
    internal static int WriteElement(Span<byte> destination, ReadOnlySpan<byte> key, in EccElement element)
    {
        var writer = new WireWriter(destination);
        writer.Short(key);
        writer.U128(element.Version.Value);
        writer.U32((uint)element.ValueBytes);
        writer.U64(element.Checksum);
        return writer.Position;
    }

    internal static bool TryReadElement(ReadOnlyMemory<byte> payload, out ReadOnlyMemory<byte> key,
        out EccElement element)
    {
        var reader = new WireReader(payload);
        key = reader.Short(Limits.KeyBytes);
        var version = new EccVersion(reader.U128());
        var valueBytes = (int)reader.U32();
        var checksum = reader.U64();
        element = new EccElement(version, valueBytes, checksum, reader.Raw(reader.Remaining));
        return reader.Complete;
    }

    internal static bool TryReadKey(ReadOnlyMemory<byte> payload, out ReadOnlyMemory<byte> key,
        out EccVersion first,
        out EccVersion second)
    {
        var reader = new WireReader(payload);
        key = reader.Short(Limits.KeyBytes);
        first = new EccVersion(reader.U128());
        second = reader.Remaining > 0 ? new EccVersion(reader.U128()) : EccVersion.None;
        return reader.Complete;
    }
}
