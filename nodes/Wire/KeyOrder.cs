namespace Testbed.Wire;

/// <summary>The lexicographic byte order in which scans return keys.</summary>
public static class KeyOrder
{
    /// <summary>
    /// Computes the smallest key greater than the given one, to resume a truncated scan. Returns false if there is no
    /// such key.
    /// </summary>
    public static bool TryGetNext(ReadOnlySpan<byte> key, out byte[] next)
    {
        if (key.Length < Limits.KeyBytes)
        {
            next = [.. key, 0];
            return true;
        }

        // The key has the maximum length, so increment its last byte below 0xFF and drop the rest.
        var last = key.LastIndexOfAnyExcept(byte.MaxValue);
        next = [.. key[..(last + 1)]];
        if (last >= 0)
        {
            next[last]++;
        }

        return last >= 0;
    }
}
