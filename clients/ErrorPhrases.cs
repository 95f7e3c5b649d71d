using System.Collections.Concurrent;
using System.Globalization;

namespace Testbed.Clients;

/// <summary>
/// Joins an error's code and the server's own words into one line. Reports count errors by that line, and the words may
/// name a key or a connection, so the first words seen with a code stand for all later ones. Thread-safe.
/// </summary>
internal sealed class ErrorPhrases(Func<string, string> redact)
{
    private const int MaxPhrases = 100;
    private const int MaxLength = 200;

    private readonly ConcurrentDictionary<string, string> _phrases = new();

    /// <summary>Replaces the characters that could end a line or control a terminal.</summary>
    public static string Printable(string text) => string.Concat(text.Select(letter =>
        char.GetUnicodeCategory(letter) is UnicodeCategory.Control or UnicodeCategory.Format
            or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator ? ' ' : letter)).Trim();

    public string Of(string reason, string? words)
    {
        if (string.IsNullOrWhiteSpace(words))
        {
            return reason;
        }

        if (_phrases.TryGetValue(reason, out var phrase))
        {
            return phrase;
        }

        if (_phrases.Count >= MaxPhrases)
        {
            return reason;
        }

        // Redact before truncating, because a partial secret would not be recognized.
        var line = Printable(redact(words)).TrimEnd('.');
        if (line.Length > MaxLength)
        {
            line = line[..(char.IsLowSurrogate(line[MaxLength]) ? MaxLength - 1 : MaxLength)] + "...";
        }

        return _phrases.GetOrAdd(reason, $"{reason}: {line}");
    }
}
