namespace Testbed.Checker;

/// <summary>
/// Assigns numbers to non-numeric names, such as string keys. The numbers come from a range that numeric keys do not
/// use and that every JSON parser represents exactly.
/// </summary>
public sealed class NameTable
{
    /// <summary>The start of the range reserved for names.</summary>
    public const long First = -(1L << 53) + 1;

    /// <summary>The exclusive end of the range reserved for names.</summary>
    public const long End = First + int.MaxValue;

    private readonly Dictionary<string, long> _numbers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _structures = new(StringComparer.Ordinal);
    private readonly List<string> _names = [];

    /// <summary>Returns a name's number, assigning one if needed.</summary>
    public long Of(string name) => Of(_numbers, name, name);

    /// <summary>
    /// Returns the number assigned to a non-string value. Values with the same <paramref name="canonical"/> form share
    /// a number, and the first text seen for them becomes their display name.
    /// </summary>
    public long Of(string spelling, string canonical) => Of(_structures, canonical, spelling);

    /// <summary>Returns the name for a number, or null if the number does not stand for a name.</summary>
    public string? NameOf(long number) =>
        number >= First && number - First < _names.Count ? _names[(int)(number - First)] : null;

    private long Of(Dictionary<string, long> numbers, string canonical, string name)
    {
        if (!numbers.TryGetValue(canonical, out var number))
        {
            number = First + _names.Count;
            _names.Add(name);
            numbers.Add(canonical, number);
        }

        return number;
    }
}
