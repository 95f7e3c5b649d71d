using System.Runtime.InteropServices;

namespace Testbed.Checker;

/// <summary>
/// A history grouped by key, with keys in order of first appearance. Only indexes are sorted, so a long history is not
/// duplicated in memory. Safe for concurrent reads as long as the history does not change.
/// </summary>
public sealed class HistoryByKey
{
    private readonly IReadOnlyList<HistoryOperation> _history;
    private readonly long[] _keys;
    private readonly int[] _starts;
    private readonly int[] _places;

    private HistoryByKey(IReadOnlyList<HistoryOperation> history, long[] keys, int[] starts, int[] places)
    {
        _history = history;
        _keys = keys;
        _starts = starts;
        _places = places;
    }

    public int Count => _keys.Length;

    public long Key(int index) => _keys[index];

    /// <summary>Enumerates the operations on a key without copying them.</summary>
    public IEnumerable<HistoryOperation> Of(long key)
    {
        var index = Array.IndexOf(_keys, key);
        return _places.Take(_starts[index].._starts[index + 1]).Select(place => _history[place]);
    }

    /// <summary>
    /// Returns a key's operations in history order. They are copied into the buffer <paramref name="room"/>, which
    /// grows as needed and can be reused for the next key.
    /// </summary>
    public ReadOnlySpan<HistoryOperation> Operations(int index, ref HistoryOperation[] room)
    {
        var places = _places.AsSpan(_starts[index], _starts[index + 1] - _starts[index]);
        if (room.Length < places.Length)
        {
            room = new HistoryOperation[Math.Max(places.Length, room.Length * 2)];
        }

        if (_history is IOperationBlocks blocks)
        {
            blocks.CopyTo(room, places);
        }
        else
        {
            for (var i = 0; i < places.Length; i++)
            {
                room[i] = _history[places[i]];
            }
        }

        return room.AsSpan(0, places.Length);
    }

    /// <summary>Groups a history by key with a counting sort, in O(n) time.</summary>
    public static HistoryByKey Group(IReadOnlyList<HistoryOperation> history)
    {
        var keys = new KeyNumbers(history.Count);
        var numbers = new int[history.Count];
        for (var i = 0; i < numbers.Length; i++)
        {
            numbers[i] = keys.Of(history[i].Key);
        }

        var starts = new int[keys.Seen.Count + 1];
        foreach (var number in numbers)
        {
            starts[number + 1]++;
        }

        for (var i = 1; i < starts.Length; i++)
        {
            starts[i] += starts[i - 1];
        }

        var next = starts[..^1];
        var places = new int[numbers.Length];
        for (var i = 0; i < numbers.Length; i++)
        {
            places[next[numbers[i]]++] = i;
        }

        return new HistoryByKey(history, [.. keys.Seen], starts, places);
    }

    /// <summary>
    /// Numbers keys in order of appearance. In Testbed's own runs, keys are record numbers and mostly smaller than the
    /// operation count, so such keys use an array instead of a dictionary.
    /// </summary>
    private sealed class KeyNumbers(int operations)
    {
        private readonly Dictionary<long, int> _others = [];
        private int[] _small = new int[Math.Min(operations, 256)];

        public List<long> Seen { get; } = [];

        public int Of(long key)
        {
            if ((ulong)key >= (ulong)operations)
            {
                return Of(key, ref CollectionsMarshal.GetValueRefOrAddDefault(_others, key, out _));
            }

            if (key >= _small.Length)
            {
                Array.Resize(ref _small, (int)Math.Min(operations, Math.Max(key + 1, _small.Length * 2L)));
            }

            return Of(key, ref _small[key]);
        }

        /// <summary>Returns the key's number. The entry stores that number plus one, so 0 marks a new key.</summary>
        private int Of(long key, ref int entry)
        {
            if (entry == 0)
            {
                Seen.Add(key);
                entry = Seen.Count;
            }

            return entry - 1;
        }
    }
}
