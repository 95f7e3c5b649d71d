using System.Buffers.Binary;

namespace Testbed.Store;

/// <content>Bulk loading, which builds the ordered index once at the end.</content>
public sealed partial class KvStore
{
    /// <summary>
    /// Stops maintaining the ordered index until <see cref="EndLoad"/> or the first scan, which makes writes cheaper.
    /// </summary>
    public void BeginLoad() => _ordered = null;

    /// <summary>Rebuilds the ordered index if necessary. Temporarily uses 12 bytes per key.</summary>
    public void EndLoad() => _ordered ??= Order();

    /// <summary>Reserves capacity for about this many keys. Call it before adding keys in hash order.</summary>
    public void Reserve(int keys) => _index.Reserve(keys);

    private OrderedIndex Order()
    {
        var (references, beginnings) = (new uint[_index.Count], new ulong[_index.Count]);
        var count = 0;
        var shared = int.MaxValue;
        for (var place = _index.NextUsed(0); place >= 0; place = _index.NextUsed(place + 1))
        {
            references[count++] = _index[place];
            shared = Math.Min(
                shared, _records.Key(references[0]).CommonPrefixLength(_records.Key(_index[place])));
        }

        // Sort by the eight bytes after the common prefix. They almost always differ, so few full keys are read.
        Span<byte> beginning = stackalloc byte[sizeof(ulong)];
        for (var i = 0; i < count; i++)
        {
            var rest = _records.Key(references[i])[shared..];
            beginning.Clear();
            rest[..Math.Min(rest.Length, beginning.Length)].CopyTo(beginning);
            beginnings[i] = BinaryPrimitives.ReadUInt64BigEndian(beginning);
        }

        Array.Sort(beginnings, references);
        for (int first = 0, end; first < count; first = end)
        {
            for (end = first + 1; end < count && beginnings[end] == beginnings[first];)
            {
                end++;
            }

            if (end - first > 1)
            {
                references.AsSpan(first, end - first)
                    .Sort((a, b) => _records.Key(a).SequenceCompareTo(_records.Key(b)));
            }
        }

        var ordered = new OrderedIndex(_records);
        ordered.Fill(references);
        return ordered;
    }
}
