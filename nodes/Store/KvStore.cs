using System.IO.Hashing;

namespace Testbed.Store;

/// <summary>
/// An in-memory ordered key-value store. It is not thread-safe. Records are stored in slabs, with a hash index for
/// lookups and a B+-tree for scans. Reads and overwrites do not allocate. <see cref="Bytes"/> accounts for all memory
/// held.
/// </summary>
public sealed partial class KvStore
{
    // The maximum number of records that compaction moves per write. When a size class has too many free blocks, one of
    // its slabs is evacuated. One move per freed block is enough for a slab that is at most half full. Two moves are
    // allowed because the slab may be fuller than average.
    private const int MovesPerChange = 2;

    private readonly int _maxSegments;
    private RecordMemory _records;
    private HashIndex _index = new();

    // Null during a bulk load.
    private OrderedIndex? _ordered;
    private long _payloadBytes;
    private long _keyBytes;

    /// <summary>Creates an empty store.</summary>
    public KvStore()
        : this(SlabAllocator.MaxSegments)
    {
    }

    /// <summary>Creates an empty store with fewer segments, for tests.</summary>
    internal KvStore(int maxSegments)
    {
        _maxSegments = maxSegments;
        _records = new RecordMemory(maxSegments);
        _ordered = new OrderedIndex(_records);
    }

    public int Count => _index.Count;

    /// <summary>Exposes the internal structures to tests.</summary>
    internal (RecordMemory Records, OrderedIndex? Ordered) Parts => (_records, _ordered);

    public StoreBytes Bytes => new(_index.Count, _payloadBytes, _keyBytes,
        _records.AllocatedBytes + _index.AllocatedBytes
            + (_ordered?.AllocatedBytes ?? 0) - _payloadBytes - _keyBytes);

    /// <summary>
    /// The part of <see cref="Bytes"/> that records and indexes use. The hash table counts in full, because it needs
    /// its empty slots.
    /// </summary>
    public long UsedBytes => _records.UsedBytes + _index.AllocatedBytes + (_ordered?.UsedBytes ?? 0);

    /// <summary>Looks up a key. The payload span is valid until the store is next modified.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out RecordHeader header, out ReadOnlySpan<byte> payload)
    {
        var place = Find(key, Hash(key));
        if (place < 0)
        {
            header = default;
            payload = default;
            return false;
        }

        _records.Read(_index[place], out header, out payload);
        return true;
    }

    /// <summary>
    /// Inserts or replaces a record, copying the key and payload. It does not enforce the capacity limit, so callers
    /// must check <see cref="HasRoomFor"/> first.
    /// </summary>
    public void Put(ReadOnlySpan<byte> key, in RecordHeader header, ReadOnlySpan<byte> payload)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(key.Length, RecordMemory.MaxKeyBytes);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(payload.Length, RecordMemory.MaxPayloadBytes);
        if (_records.IsScattered)
        {
            Pack();
        }

        var hash = Hash(key);
        var place = Find(key, hash);
        if (place < 0)
        {
            var added = _records.Add(key, header, payload);
            _index.Add(hash, added);
            _ordered?.Add(key, added);
            _keyBytes += key.Length;
            _payloadBytes += payload.Length;
            return;
        }

        GiveBeforeChange(place);
        var old = _index[place];
        if (!_records.TryReplace(old, header, payload, out var oldPayloadBytes))
        {
            var moved = _records.Add(key, header, payload);
            _index[place] = moved;
            _ordered?.Replace(key, old, moved);
            _records.Remove(old);
            Compact();
        }

        _payloadBytes += payload.Length - oldPayloadBytes;
    }

    /// <summary>Removes a key. Returns false if it was absent.</summary>
    public bool Delete(ReadOnlySpan<byte> key)
    {
        var place = Find(key, Hash(key));
        if (place < 0)
        {
            return false;
        }

        GiveBeforeChange(place);
        var reference = _index[place];
        _records.Read(reference, out _, out var payload);
        _keyBytes -= key.Length;
        _payloadBytes -= payload.Length;
        _index.RemoveAt(place);
        _ordered?.Remove(key, reference);
        _records.Remove(reference);
        Compact();
        return true;
    }

    /// <summary>Removes all keys, releases their memory and cancels any snapshot.</summary>
    public void Clear()
    {
        _snapshotSink = null;
        _records = new RecordMemory(_maxSegments);
        _index = new HashIndex();
        _ordered = new OrderedIndex(_records);
        _payloadBytes = 0;
        _keyBytes = 0;
    }

    /// <summary>
    /// Visits the keys at or after <paramref name="start"/> in byte order, until the visitor returns false. The visitor
    /// must not modify the store.
    /// </summary>
    public void Scan(ReadOnlySpan<byte> start, ScanVisitor visitor)
    {
        EndLoad();
        _ordered!.Scan(start, visitor);
    }

    /// <summary>Returns the key's 31-bit hash for the index. Tests use it too.</summary>
    internal static uint Hash(ReadOnlySpan<byte> key) =>
        (uint)(XxHash3.HashToUInt64(key) >> (64 - HashIndex.HashBits));

    // Moves a few records out of sparsely used slabs.
    private void Compact()
    {
        for (var moves = 0; moves < MovesPerChange && _records.NextToMove() is var old && old != 0; moves++)
        {
            var copy = _records.CopyFrom(_records, old);
            var key = _records.Key(copy);
            var hash = Hash(key);
            var place = _index.Find(hash, _index.Home(hash));
            while (_index[place] != old)
            {
                place = _index.Find(hash, place + 1);
            }

            _index[place] = copy;
            _ordered?.Replace(key, old, copy);
            _records.Remove(old);
        }
    }

    private int Find(ReadOnlySpan<byte> key, uint hash)
    {
        var place = _index.Find(hash, _index.Home(hash));
        while (place >= 0 && !_records.Key(_index[place]).SequenceEqual(key))
        {
            place = _index.Find(hash, place + 1);
        }

        return place;
    }
}
