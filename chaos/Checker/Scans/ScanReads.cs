namespace Testbed.Checker;

/// <summary>
/// Turns a scan into a read of each key in the range that it covered. Each read lasts as long as the whole scan, so the
/// scan need not be a snapshot.
/// </summary>
/// <remarks>
/// A scan covered all keys from its start if it returned fewer records than its limit, or if it left the run's prefix
/// in byte order. Any other scan covered the keys up to the last one that is not foreign, because the place of a
/// foreign key is unknown.
/// </remarks>
public sealed class ScanReads
{
    public const int BytesPerKey = 32;

    // A store that has lost its data would otherwise cause a read of half of all keys for each scan.
    private const long InitialAbsences = 1_000_000;
    private const long AbsencesPerRecord = 10;

    private readonly IReadOnlyDictionary<long, long> _firstWriteNanos;
    private readonly Func<long, UInt128> _rankOf;
    private readonly long[] _keys;
    private readonly UInt128[] _ranks;

    // For each place, the first write of any key from there on. It keeps a scan from walking over all future inserts.
    private readonly long[] _earliestWriteFrom;
    private readonly List<HistoryOperation> _reads = [];
    private long _absencesLeft = InitialAbsences;

    /// <param name="loaded">The keys below this number existed before the history began.</param>
    /// <param name="firstWriteNanos">For each other key of the history, the start time of its first write.</param>
    /// <param name="rankOf">Gives each key a different number, which increases in the store's order.</param>
    public ScanReads(long loaded, IReadOnlyDictionary<long, long> firstWriteNanos, Func<long, UInt128> rankOf)
    {
        _firstWriteNanos = firstWriteNanos;
        _rankOf = rankOf;
        _keys = new long[loaded + firstWriteNanos.Count];
        var count = 0;
        for (; count < loaded; count++)
        {
            _keys[count] = count;
        }

        foreach (var key in firstWriteNanos.Keys)
        {
            _keys[count++] = key;
        }

        _ranks = Array.ConvertAll(_keys, key => rankOf(key));
        Array.Sort(_ranks, _keys);
        _earliestWriteFrom = new long[_keys.Length];
        var earliest = long.MaxValue;
        for (var place = _keys.Length - 1; place >= 0; place--)
        {
            earliest = Math.Min(earliest, firstWriteNanos.GetValueOrDefault(_keys[place], long.MinValue));
            _earliestWriteFrom[place] = earliest;
        }
    }

    /// <summary>True if keys are sorted by their bytes, so that no key with another prefix lies among ours.</summary>
    public bool IsByteOrder { get; init; }

    /// <summary>False if reads of absent keys were left out because there were too many.</summary>
    public bool IsComplete { get; private set; } = true;

    /// <summary>
    /// Returns the reads of a scan in which <see cref="ScanShape"/> found no flaw. The next call reuses the list.
    /// </summary>
    public IReadOnlyList<HistoryOperation> Of(in HistoryOperation scan, ScanResult result)
    {
        _reads.Clear();
        _absencesLeft += AbsencesPerRecord * result.Limit;
        var read = scan with { Kind = HistoryKind.Read, Value = 0, IsOfScan = true };
        var next = PlaceOf(scan.Key);
        foreach (var record in result.Records)
        {
            if (record.IsForeign)
            {
                continue;
            }

            var place = IsAt(next, record.Key) ? next : PlaceOf(record.Key);
            AddAbsences(read, next, place);
            next = place;

            // A record that the history never wrote belongs to somebody else, even if its name is like ours.
            if (IsAt(place, record.Key))
            {
                _reads.Add(read with { Key = record.Key, Value = record.Value });
                next++;
            }
        }

        if (result.Records.Length < result.Limit || (IsByteOrder && result.HasLeftPrefix))
        {
            AddAbsences(read, next, _keys.Length);
        }

        return _reads;
    }

    private bool IsAt(int place, long key) => place < _keys.Length && _keys[place] == key;

    private int PlaceOf(long key)
    {
        var place = Array.BinarySearch(_ranks, _rankOf(key));
        return place < 0 ? ~place : place;
    }

    private void AddAbsences(in HistoryOperation read, int from, int until)
    {
        for (var place = from; place < until && _earliestWriteFrom[place] <= read.CompleteNanos; place++)
        {
            // Before its first write a key is rightly absent, so such a read would prove nothing.
            var key = _keys[place];
            if (_firstWriteNanos.TryGetValue(key, out var written) && read.CompleteNanos < written)
            {
                continue;
            }

            if (_absencesLeft == 0)
            {
                IsComplete = false;
                return;
            }

            _absencesLeft--;
            _reads.Add(read with { Key = key });
        }
    }
}
