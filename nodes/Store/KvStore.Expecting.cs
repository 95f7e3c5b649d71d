namespace Testbed.Store;

/// <content>Prefetches records into the CPU cache. Each lookup incurs at least two dependent cache misses. Prefetching
/// many keys together lets their misses overlap.</content>
public sealed partial class KvStore
{
    private const int MaxExpected = 64;
    private const int LineBytes = 64;

    // The hardware prefetcher handles the rest of a longer record.
    private const int MaxFetchedBytes = 8 * LineBytes;

    // The hashes of the queued keys. FetchExpected overwrites them with record references.
    private readonly uint[] _expected = new uint[MaxExpected];
    private int _expectedCount;

    /// <summary>A sum of the prefetched data, which stops the compiler from optimising the reads away.</summary>
    internal uint Fetched { get; private set; }

    /// <summary>Queues a key for prefetching. This affects only performance.</summary>
    public void Expect(ReadOnlySpan<byte> key)
    {
        _expected[_expectedCount++] = Hash(key);
        if (_expectedCount == MaxExpected)
        {
            FetchExpected();
        }
    }

    /// <summary>Prefetches the records of the queued keys.</summary>
    public void FetchExpected()
    {
        var expected = _expected.AsSpan(0, _expectedCount);
        _expectedCount = 0;
        if (expected.Length < 2 || Count == 0)
        {
            return;
        }

        // The first and last loops do not branch on the loaded data, so their cache misses overlap.
        var (index, sum) = (_index, 0u);
        foreach (var hash in expected)
        {
            sum += index[index.Home(hash)];
        }

        var found = 0;
        foreach (var hash in expected)
        {
            if (index.Find(hash, index.Home(hash)) is >= 0 and var place)
            {
                expected[found++] = index[place];
            }
        }

        var defaultBytes = (int)Math.Min(((_keyBytes + _payloadBytes) / Count) + LineBytes, MaxFetchedBytes);
        foreach (var reference in expected[..found])
        {
            var memory = _records.From(reference);
            for (var at = 0; at < Math.Min(defaultBytes, memory.Length); at += LineBytes)
            {
                sum += memory[at];
            }
        }

        Fetched = sum;
    }
}
