namespace Testbed.Harness.Machine.Usage;

/// <summary>Suggests corrections for misspelled names.</summary>
internal static class Suggestions
{
    /// <summary>
    /// Returns the candidate with the smallest edit distance, or null if that distance exceeds both 2 and a third of
    /// the text's length.
    /// </summary>
    public static string? Nearest(string text, IEnumerable<string> candidates) =>
        candidates.Order(StringComparer.Ordinal).MinBy(candidate => Distance(text, candidate)) is { } best
        && Distance(text, best) <= Math.Max(2, text.TrimStart('-').Length / 3) ? best : null;

    /// <summary>Returns "; did you mean X?", or an empty string if no candidate is close.</summary>
    public static string Hint(string text, IEnumerable<string> candidates) =>
        Nearest(text, candidates) is { } nearest ? $"; did you mean {nearest}?" : "";

    /// <summary>Computes the edit distance, counting a transposition of adjacent characters as one edit.</summary>
    internal static int Distance(string a, string b)
    {
        var table = new int[a.Length + 1, b.Length + 1];
        for (var i = 0; i <= a.Length; i++)
        {
            for (var j = 0; j <= b.Length; j++)
            {
                table[i, j] = i == 0 || j == 0 ? i + j : Math.Min(
                    table[i - 1, j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1),
                    1 + Math.Min(table[i - 1, j], table[i, j - 1]));
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                {
                    table[i, j] = Math.Min(table[i, j], table[i - 2, j - 2] + 1);
                }
            }
        }

        return table[a.Length, b.Length];
    }
}
