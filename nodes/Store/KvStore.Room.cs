namespace Testbed.Store;

/// <content>Capacity limits and defragmentation.</content>
public sealed partial class KvStore
{
    /// <summary>
    /// The default capacity. References can address 32 GiB, of which 2 GiB are reserved for fragmentation and for
    /// writes in flight when the limit is reached.
    /// </summary>
    public const long DefaultLimitBytes = 30L * 1024 * 1024 * 1024;

    /// <summary>The space that records may occupy before callers should reject writes.</summary>
    public long LimitBytes { get; set; } = DefaultLimitBytes;

    /// <summary>
    /// The space that records occupy. It depends only on their sizes, so stores with the same contents report the same
    /// value.
    /// </summary>
    public long OccupiedBytes => _records.OccupiedBytes;

    /// <summary>Returns true if this many more bytes of keys and payloads fit within the limit.</summary>
    public bool HasRoomFor(long bytes) => OccupiedBytes + bytes <= LimitBytes;

    // Copies all records into new, densely packed memory. For a full store this takes seconds, and it temporarily uses
    // 12 bytes per key. Old memory is released 64 segments at a time but never overwritten, because the caller's key
    // and payload may point into it.
    private void Pack()
    {
        var (order, places) = (new ulong[_index.Count], new int[_index.Count]);
        var count = 0;
        for (var place = _index.NextUsed(0); place >= 0; place = _index.NextUsed(place + 1))
        {
            (order[count], places[count]) = (_records.PackingOrder(_index[place]), place);
            count++;
        }

        Array.Sort(order, places);
        var packed = new RecordMemory(_maxSegments);
        for (var i = 0; i < count; i++)
        {
            _index[places[i]] = packed.CopyFrom(_records, _index[places[i]]);
            _records.Forget((uint)(order[Math.Max(0, i - 1)] >> 32), (uint)(order[i] >> 32));
        }

        _records = packed;
        _ordered = _ordered is null ? null : Order();
    }
}
