using Testbed.Erasure;
using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// The data of one node. For each key, the store holds the highest finalised version (fin) and its element. A separate
/// table holds newer pre-writes and old versions pinned by readers. Every change is one log record, so replaying the
/// log reproduces the state.
/// </summary>
internal sealed class Replica
{
    private const byte MissingFlag = 0x80;

    /// <summary>
    /// The delay before a missing element is repaired. The element often arrives just after its version is finalised,
    /// which makes the repair unnecessary.
    /// </summary>
    private const long FillDelayMicros = 50_000;
    private readonly EccCode _code;
    private readonly KvStore _store;
    private readonly EccOptions _options;
    private readonly byte[] _head = new byte[ReplicaRecords.MaxHeadBytes];
    private long _pinsDueMicros;

    internal Replica(EccCode code, KvStore store, EccOptions options)
    {
        _code = code;
        _store = store;
        _options = options;
        Pins = new PinTable(options.Distances.Fit(PinTable.PinMicros));
    }

    /// <summary>The write-ahead log, or null during log replay and at durability level <c>memory</c>.</summary>
    internal IReplicaLog? Log { get; set; }

    internal HeldTable Held { get; } = new();

    internal PinTable Pins { get; }

    internal DurabilityGate Gate { get; } = new();

    internal KvStore Store => _store;

    internal long NowMicros { get; set; }

    /// <summary>The number of keys whose finalised version is not a tombstone.</summary>
    internal long PresentKeys { get; private set; }

    /// <summary>The number of keys for which this node lacks its element of the finalised version.</summary>
    internal long MissingElements { get; private set; }

    /// <summary>
    /// The number of values encoded with fewer than k data elements, excluding values of at most <c>TinyValueBytes</c>.
    /// </summary>
    internal long NarrowKeys { get; private set; }

    internal long CorruptElements { get; private set; }

    /// <summary>The keys whose element must be restored.</summary>
    internal MissingQueue Missing { get; } = new();

    internal static bool IsMissing(in RecordHeader header) => (header.Flags & MissingFlag) != 0;

    internal static EccVersion VersionOf(in RecordHeader header) => new(header.Version);

    internal bool IsNarrow(in RecordHeader header) =>
        !IsMissing(header) && VersionOf(header).Width is var width && width > 0 && width < _code.DataElements
        && header.ValueBytes > _options.TinyValueBytes;

    /// <summary>Returns true if the store has capacity for this many bytes in addition to all held elements.</summary>
    internal bool HasRoomFor(int bytes) => _store.HasRoomFor(Held.TotalBytes + bytes);

    internal EccVersion FinOf(ReadOnlySpan<byte> key) =>
        _store.TryGet(key, out var header, out _) ? VersionOf(header) : EccVersion.None;

    /// <summary>
    /// Returns true if this node holds its element of the version, or holds the version as a tombstone.
    /// </summary>
    internal bool HasElement(ReadOnlySpan<byte> key, ulong hash, EccVersion version) =>
        Held.Find(key, hash, version) >= 0
        || (_store.TryGet(key, out var header, out _) && VersionOf(header) == version && !IsMissing(header));

    /// <summary>Removes old versions whose pins have expired.</summary>
    internal void Tick()
    {
        if (Held.PinnedCount > 0 && NowMicros >= _pinsDueMicros)
        {
            Held.Expire(NowMicros);
            _pinsDueMicros = NowMicros + (PinTable.PinMicros / 50);
        }
    }

    /// <summary>Discards all data when the operator resets the cluster.</summary>
    internal void Clear()
    {
        _store.Clear();
        Held.Clear();
        PresentKeys = MissingElements = NarrowKeys = 0;
    }

    /// <summary>
    /// Handles a pre-write. Unless the version is superseded, renames an existing element or stores the new one
    /// alongside the key's other versions. <c>isOwed</c> bypasses the capacity limits for an element that this node
    /// acknowledged earlier.
    /// </summary>
    internal EccStoreStatus PreWrite(ReadOnlySpan<byte> key, ulong hash, EccVersion from,
        in EccElement element, bool isOwed = false)
    {
        var version = element.Version;
        var known = _store.TryGet(key, out var header, out var present);
        if (known && version <= VersionOf(header))
        {
            // If the Finalize arrived before the pre-write, the element is missing. Store it now to avoid a repair.
            var fills = version == VersionOf(header) && IsMissing(header) && from.IsNone
                && (isOwed || HasRoomFor(element.Blob.Length)) && Fill(key, hash, element);
            return fills ? EccStoreStatus.Stored : EccStoreStatus.Superseded;
        }

        if (known && IsAbandoned(version, VersionOf(header)))
        {
            return EccStoreStatus.Superseded;
        }

        if (Held.Find(key, hash, version) >= 0)
        {
            return EccStoreStatus.Stored;
        }

        if (!from.IsNone)
        {
            return Rename(key, hash, from, version) ? EccStoreStatus.Stored : EccStoreStatus.NeedData;
        }

        if (version.Width > 0 && Checksum.Of(element.Blob.Span) != element.Checksum)
        {
            CorruptElements++;
            return EccStoreStatus.NeedData;
        }

        if (!isOwed && Held.TotalBytes + key.Length + element.Blob.Length > _options.PendingBytesLimit)
        {
            return EccStoreStatus.Refused;
        }

        // Deleting a key or re-encoding its value into smaller elements frees space, so allow both in a full store.
        var givesRoom = known && (version.Width == 0
            || (version.Tag == VersionOf(header).Tag && element.Blob.Length < present.Length));
        if (!isOwed && !givesRoom && !HasRoomFor(key.Length + element.Blob.Length))
        {
            return EccStoreStatus.Full;
        }

        Plant(key, hash, version);
        Held.Add(key, hash, element, element.Blob.Span, NowMicros, 0);
        Append(ReplicaRecords.PreWrite, hash, ReplicaRecords.WriteElement(_head, key, element),
            element.Blob.Span);
        return EccStoreStatus.Stored;
    }

    /// <summary>Applies the test-injected bugs that drop elements during a pre-write.</summary>
    private void Plant(ReadOnlySpan<byte> key, ulong hash, EccVersion version)
    {
        if ((_options.Mutants & EccMutants.WidthStepReplaces) != 0)
        {
            DropTag(key, hash, version.Tag);
        }

        if ((_options.Mutants & EccMutants.PreWriteDropsOld) != 0
            && _store.TryGet(key, out var header, out _) && VersionOf(header).Width > 0
                && !IsMissing(header))
        {
            MarkMissing(key);
        }
    }

    private bool Rename(ReadOnlySpan<byte> key, ulong hash, EccVersion from, EccVersion to)
    {
        var index = Held.Find(key, hash, from);
        if (index < 0 || Held.IsPinnedAt(index) || from.Width != to.Width)
        {
            return false;
        }

        // The writer will never use the old tag again, so drop any other elements stored under it.
        Held.Rename(index, to, NowMicros);
        DropTag(key, hash, from.Tag);
        Append(ReplicaRecords.Rename, hash, ReplicaRecords.WriteKey(_head, key, from, to), default);
        return true;
    }

    /// <summary>
    /// Advances the key's finalised version and drops older versions that are not pinned. Returns false if the version
    /// is not newer, so the finalised version never decreases (invariant E2).
    /// </summary>
    internal bool Finalize(ReadOnlySpan<byte> key, ulong hash, EccVersion version)
    {
        var known = _store.TryGet(key, out var old, out var oldBlob);
        if (known && version <= VersionOf(old))
        {
            return false;
        }

        if (known)
        {
            KeepForPinned(key, hash, old, oldBlob);
            Account(old, -1);
        }

        var index = Held.Find(key, hash, version);
        var header = index >= 0
            ? new RecordHeader(version.Value, Held.ChecksumAt(index), Held.ValueBytesAt(index),
                (byte)version.Width)
            : new RecordHeader(
                version.Value, 0, 0, (byte)(version.Width == 0 ? 0 : version.Width | MissingFlag));
        _store.Put(key, header, index >= 0 ? Held.BlobAt(index) : default);
        Account(header, 1);
        if (version.Width == 0 && (_options.Mutants & EccMutants.DeleteResurrects) != 0)
        {
            _store.Delete(key);
        }

        DropFinalised(key, hash, version);
        Append(ReplicaRecords.Finalize, hash, ReplicaRecords.WriteKey(_head, key, version, EccVersion.None),
            default);
        if (IsMissing(header))
        {
            Missing.Add(key.ToArray(), NowMicros + FillDelayMicros);
        }

        return true;
    }

    /// <summary>
    /// Returns true if the version can no longer be finalised. A writer may pre-write several encodings (generations)
    /// under one tag but finalises only one, which makes the others obsolete even if they are newer. Encodings written
    /// by a repairing node remain valid.
    /// </summary>
    private static bool IsAbandoned(EccVersion version, EccVersion fin) =>
        version.Tag == fin.Tag && version > fin && version.Rid == 0;

    private void KeepForPinned(ReadOnlySpan<byte> key, ulong hash, in RecordHeader old,
        ReadOnlySpan<byte> blob)
    {
        var version = VersionOf(old);
        var until = Pins.KeepUntil(hash, version, NowMicros);
        if (until != 0 && version.Width > 0 && !IsMissing(old)
            && Held.TotalBytes + key.Length + blob.Length <= _options.PendingBytesLimit)
        {
            Held.Add(key, hash, new EccElement(version, old.ValueBytes, old.Checksum, default), blob,
                NowMicros, until);
        }
    }

    /// <summary>
    /// Maintains invariant E3: every held version is either newer than the finalised one or pinned by a reader.
    /// </summary>
    private void DropFinalised(ReadOnlySpan<byte> key, ulong hash, EccVersion fin)
    {
        for (var i = Held.First(key, hash); i >= 0;)
        {
            var next = Held.Next(i, key, hash);
            var version = Held.VersionAt(i);
            if (version == fin || IsAbandoned(version, fin))
            {
                Held.Remove(i);
            }
            else if (version < fin && !Held.IsPinnedAt(i))
            {
                var until = Pins.KeepUntil(hash, version, NowMicros);
                if (until != 0)
                {
                    Held.KeepUntil(i, until);
                }
                else
                {
                    Held.Remove(i);
                }
            }

            i = next;
        }
    }

    private void DropTag(ReadOnlySpan<byte> key, ulong hash, UInt128 tag)
    {
        for (var i = Held.First(key, hash); i >= 0;)
        {
            var next = Held.Next(i, key, hash);
            if (!Held.IsPinnedAt(i) && Held.VersionAt(i).Tag == tag)
            {
                Held.Remove(i);
            }

            i = next;
        }
    }

    /// <summary>
    /// Stores the missing element of the finalised version. Returns false if the element is no longer needed or is
    /// corrupt.
    /// </summary>
    internal bool Fill(ReadOnlySpan<byte> key, ulong hash, in EccElement element)
    {
        if (!_store.TryGet(key, out var header, out _) || VersionOf(header) != element.Version
            || !IsMissing(header))
        {
            return false;
        }

        if (Checksum.Of(element.Blob.Span) != element.Checksum)
        {
            CorruptElements++;
            return false;
        }

        Account(header, -1);
        header = new RecordHeader(
            header.Version, element.Checksum, element.ValueBytes, (byte)element.Version.Width);
        _store.Put(key, header, element.Blob.Span);
        Account(header, 1);
        Append(ReplicaRecords.Fill, hash, ReplicaRecords.WriteElement(_head, key, element),
            element.Blob.Span);
        return true;
    }

    /// <summary>Drops the pre-writes of a put that its writer aborted before finalisation.</summary>
    internal void Retract(ReadOnlySpan<byte> key, ulong hash, EccVersion version)
    {
        var before = Held.Count;
        DropTag(key, hash, version.Tag);
        if (Held.Count != before)
        {
            var headBytes = ReplicaRecords.WriteKey(_head, key, version, EccVersion.None);
            Append(ReplicaRecords.Retract, hash, headBytes, default);
        }
    }

    /// <summary>
    /// Gets the element of <paramref name="wanted"/>, falling back to that of the finalised version. Always sets
    /// <c>fin</c>. A stored element that fails its checksum is marked as missing.
    /// </summary>
    internal bool TryGetElement(ReadOnlySpan<byte> key, ulong hash, EccVersion wanted,
        out EccVersion fin, out EccElement element, out ReadOnlySpan<byte> blob)
    {
        element = default;
        blob = default;
        var known = _store.TryGet(key, out var header, out var payload);
        fin = known ? VersionOf(header) : EccVersion.None;
        var index = wanted.IsNone || wanted == fin ? -1 : Held.Find(key, hash, wanted);
        if (index >= 0)
        {
            element = new EccElement(wanted, Held.ValueBytesAt(index), Held.ChecksumAt(index), default);
            blob = Held.BlobAt(index);
            return true;
        }

        if (fin.Width == 0 || IsMissing(header))
        {
            return false;
        }

        if (Checksum.Of(payload) != header.Checksum)
        {
            CorruptElements++;
            MarkMissing(key);
            Missing.Add(key.ToArray(), NowMicros + FillDelayMicros);
            return false;
        }

        element = new EccElement(fin, header.ValueBytes, header.Checksum, default);
        blob = payload;
        return true;
    }

    /// <summary>Test only: flips a bit in a stored element to simulate memory corruption.</summary>
    internal void Rot(ReadOnlySpan<byte> key)
    {
        if (_store.TryGet(key, out var header, out var payload) && payload.Length > 0)
        {
            var rotten = payload.ToArray();
            rotten[^1] ^= 1;
            _store.Put(key, header, rotten);
        }
    }

    private void MarkMissing(ReadOnlySpan<byte> key)
    {
        _store.TryGet(key, out var header, out _);
        Account(header, -1);
        header = new RecordHeader(header.Version, 0, 0, (byte)(header.Flags | MissingFlag));
        _store.Put(key, header, default);
        Account(header, 1);
    }

    private void Account(in RecordHeader header, int sign)
    {
        PresentKeys += VersionOf(header).Width > 0 ? sign : 0;
        MissingElements += IsMissing(header) ? sign : 0;
        NarrowKeys += IsNarrow(header) ? sign : 0;
    }

    private void Append(byte type, ulong hash, int headBytes, ReadOnlySpan<byte> body)
    {
        if (Log is { } log)
        {
            Gate.Appended(hash, log.Append(type, _head.AsSpan(0, headBytes), body));
        }
    }

    /// <summary>Applies one log record during replay.</summary>
    internal void Recover(byte type, ReadOnlyMemory<byte> payload)
    {
        if (type is ReplicaRecords.PreWrite or ReplicaRecords.Fill or ReplicaRecords.Fin
            && ReplicaRecords.TryReadElement(payload, out var key, out var element))
        {
            if (element.Version.Width > _code.DataElements)
            {
                throw new InvariantViolation(
                    $"it contains values with {element.Version.Width} data elements, but this node has "
                    + $"k = {_code.DataElements}; --data-elements cannot be changed for an existing cluster");
            }

            var hash = EccCode.HashOf(key.Span);
            if (type == ReplicaRecords.PreWrite)
            {
                PreWrite(key.Span, hash, EccVersion.None, element, isOwed: true);
            }
            else
            {
                if (type == ReplicaRecords.Fin)
                {
                    Finalize(key.Span, hash, element.Version);
                }

                if (!element.Blob.IsEmpty)
                {
                    Fill(key.Span, hash, element);
                }
            }
        }
        else if (ReplicaRecords.TryReadKey(payload, out key, out var first, out var second))
        {
            RecoverKey(type, key.Span, first, second);
        }
        else
        {
            throw Foreign(type);
        }
    }

    private static InvariantViolation Foreign(byte type) =>
        new($"record type {type} is not an ECC record; the data directory belongs to another kind of node");

    private void RecoverKey(byte type, ReadOnlySpan<byte> key, EccVersion first, EccVersion second)
    {
        var hash = EccCode.HashOf(key);
        switch (type)
        {
            case ReplicaRecords.Finalize:
                Finalize(key, hash, first);
                break;
            case ReplicaRecords.Rename:
                Rename(key, hash, first, second);
                break;
            case ReplicaRecords.Retract:
                Retract(key, hash, first);
                break;
            default:
                throw Foreign(type);
        }
    }

    internal void Report(IStatusSink sink)
    {
        var bytes = _store.Bytes;
        var heldOverhead = (long)Held.Count * HeldTable.EntryOverheadBytes;
        sink.Gauge("store_keys", PresentKeys);
        sink.Gauge("tombstone_keys", _store.Count - PresentKeys);
        sink.Gauge("store_payload_bytes", bytes.PayloadBytes + Held.BlobBytes);
        sink.Gauge("store_key_bytes", bytes.KeyBytes + Held.KeyBytes);
        sink.Gauge("store_metadata_bytes", bytes.MetadataBytes + heldOverhead);
        sink.Gauge("store_total_bytes", bytes.TotalBytes + Held.AllocatedBytes);
        sink.Gauge("store_used_bytes", _store.UsedBytes + Held.TotalBytes);
        sink.Gauge("held_prewrites", Held.Count);
        sink.Gauge("held_bytes", Held.TotalBytes);
    }
}
