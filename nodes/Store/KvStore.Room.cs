namespace Testbed.Store;

/// <content>How much the store takes, and how room is won back that lies scattered.</content>
public sealed partial class KvStore
{
    /// <summary>
    /// References reach 32 GiB. The last two are left to what is under way when a write is refused, and to
    /// what lies between records.
    /// </summary>
    public const long DefaultLimitBytes = 30L * 1024 * 1024 * 1024;

    /// <summary>What records may occupy before writes are to be refused.</summary>
    public long LimitBytes { get; set; } = DefaultLimitBytes;

    /// <summary>
    /// What records occupy. It depends on their sizes alone, so stores that hold the same say the same.
    /// </summary>
    public long OccupiedBytes => _records.OccupiedBytes;

    /// <summary>Whether so many bytes more of keys and payloads may be taken.</summary>
    public bool HasRoomFor(long bytes) => OccupiedBytes + bytes <= LimitBytes;

    // All records move into new memory, one beside the other. That takes seconds for a full store, and 12
    // bytes for each key meanwhile; of the old memory 64 segments go as soon as they are copied. The caller's
    // key and payload may lie in it: their bytes stay as they are.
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
