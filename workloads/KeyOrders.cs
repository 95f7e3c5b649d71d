namespace Testbed.Workloads;

/// <summary>
/// The orders in which stores sort the keys of one run. The keys differ only in their digits and a suffix, so case,
/// accents and language make no difference. An order gives each record number a rank.
/// </summary>
public static class KeyOrders
{
    private const int MaxDigits = 19;
    private const int MaxCharacters = MaxDigits + 6;
    private const int BitsPerCharacter = 5;

    /// <summary>Returns byte order, followed by the other orders that may differ from it.</summary>
    public static IReadOnlyList<Func<long, UInt128>> Of(bool ordered, int zeroPadding, OwnInserts? inserts)
    {
        // Further zeros would be common to all keys. Byte order can ignore the suffix, as '-' precedes all digits.
        var plain = new KeyFormat(ordered, Math.Clamp(zeroPadding, 0, MaxDigits));
        List<Func<long, UInt128>> orders = [key => Alphabetical(plain, key), Numerical];
        if (inserts is not null)
        {
            // With a suffix, two more collations differ: ignoring punctuation, and putting shorter keys first.
            var suffixed = new KeyFormat(ordered, Math.Clamp(zeroPadding, 0, MaxDigits)) { Inserts = inserts };
            orders.Add(key => Alphabetical(suffixed, key));
            orders.Add(key => new UInt128((ulong)suffixed.Text(key).Length, (ulong)Numerical(key)));
        }

        return orders;

        UInt128 Numerical(long key) => (ulong)(ordered ? key : Fnv.HashNumber(key));
    }

    /// <summary>Packs the digits of a key, and of its suffix, into a number that sorts as they do.</summary>
    private static UInt128 Alphabetical(KeyFormat format, long key)
    {
        Span<byte> name = stackalloc byte[64];
        var length = format.Write(key, name);
        UInt128 rank = 0;
        var unused = MaxCharacters;
        foreach (var character in name["user".Length..length])
        {
            if (character != '-')
            {
                var digit = character <= '9' ? character - '0' : character - 'a' + 10;
                rank = (rank << BitsPerCharacter) | (uint)(digit + 1);
                unused--;
            }
        }

        return rank << (BitsPerCharacter * unused);
    }
}
