namespace Testbed.Store;

/// <content>
/// Gets records into the CPU's cache before they are needed. Each search waits for memory twice or
/// more, one wait after the other; for many keys at once the CPU waits for all of them together.
/// </content>
public sealed partial class KvStore
{
    private const int MaxExpected = 64;
    private const int LineBytes = 64;

    // Further on in a record the CPU reads ahead by itself.
    private const int MaxFetchedBytes = 8 * LineBytes;

    // Hashes; while they are fetched, references.
    private readonly uint[] _expected = new uint[MaxExpected];
    private int _expectedCount;

    /// <summary>A sum of what was fetched, so that the compiler does not leave the reading out.</summary>
    internal uint Fetched { get; private set; }

    /// <summary>Notes that a key will be needed soon. Nothing but speed depends on it.</summary>
    public void Expect(ReadOnlySpan<byte> key)
    {
        _expected[_expectedCount++] = Hash(key);
        if (_expectedCount == MaxExpected)
        {
            FetchExpected();
        }
    }

    /// <summary>Fetches the records of the keys that were noted.</summary>
    public void FetchExpected()
    {
        var expected = _expected.AsSpan(0, _expectedCount);
        _expectedCount = 0;
        if (expected.Length < 2 || Count == 0)
        {
            return;
        }

        // No branch of the first and the last loop depends on what they read.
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
