namespace Testbed.Store;

/// <content>Scans in hash order, for callers that partition the keys by hash.</content>
public sealed partial class KvStore
{
    /// <summary>
    /// Visits records in order of the top 31 bits of their key's XXH3 hash, starting at the top 31 bits of
    /// <paramref name="firstHash"/>, until the visitor returns false. Ties are visited in arbitrary order. The visitor
    /// must not modify the store.
    /// </summary>
    public void ScanHashes(ulong firstHash, ScanVisitor visitor)
    {
        ArgumentNullException.ThrowIfNull(visitor);
        var first = (uint)(firstHash >> (64 - HashIndex.HashBits));
        Span<uint> batch = stackalloc uint[16];
        var place = _index.NextUsed(_index.Home(first));
        while (place >= 0)
        {
            var count = 0;
            for (; place >= 0 && count < batch.Length; place = _index.NextUsed(place + 1))
            {
                if (_index.HashAt(place) >= first)
                {
                    batch[count++] = _index[place];
                }
            }

            _records.Fetch(batch[..count]);
            foreach (var reference in batch[..count])
            {
                var key = _records.Read(reference, out var header, out var payload);
                if (!visitor(key, in header, payload))
                {
                    return;
                }
            }
        }
    }
}
