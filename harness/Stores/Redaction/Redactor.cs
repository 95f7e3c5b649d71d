using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Testbed.Harness.Stores.Redaction;

/// <summary>Replaces secrets with placeholders, even if they are escaped for a URL, JSON or a shell.</summary>
internal sealed class Redactor
{
    /// <summary>
    /// The approximate chunk size, in characters, for redacting a log. It is independent of line length.
    /// </summary>
    public const int PieceLength = 32 * 1024;

    // Secrets shorter than this are matched only as whole words. Text inside placeholders is never matched, so that the
    // password "data" does not corrupt {data}.
    private const int MinLengthWithinWords = 8;
    private const string Placeholder = @"\{(?:env:)?\w+\}";

    // A word also starts after a URL escape, JSON escape or ANSI color code, although these end in a letter or digit.
    private const string WordStart = @"(?:(?<![^\W_])|(?<=%[0-9A-Fa-f]{2}|\\[nrt]|\\u[0-9A-Fa-f]{4}|\e\[[\d;]{0,20}m))";
    private const string WordEnd = @"(?![^\W_])";

    // The maximum length of one escaped character: three UTF-8 bytes, each percent-encoded.
    private const int MaxEscapedLength = 9;

    // The number of characters that the pattern may examine before and after a secret.
    private const int ContextLength = 256;

    private readonly string[] _placeholders;
    private readonly Regex _pattern;
    private readonly int _overlap;

    /// <param name="placeholders">Maps each secret to its replacement text.</param>
    /// <param name="onlyAsPassword">True to replace a secret only after a name such as "password", or in a URL.</param>
    public Redactor(IEnumerable<KeyValuePair<string, string>> placeholders, bool onlyAsPassword = false)
    {
        var longestFirst = placeholders.OrderByDescending(each => each.Key.Length).ToList();
        var groups = longestFirst.Select(each => onlyAsPassword ? AsPassword(each.Key) : GroupOf(each.Key));
        _placeholders = [.. longestFirst.Select(each => each.Value)];
        _pattern = new Regex(string.Join('|', groups.Prepend(Placeholder)), RegexOptions.CultureInvariant);
        _overlap = IsEmpty ? 0 : (longestFirst[0].Key.Length * MaxEscapedLength) + ContextLength;
    }

    public bool IsEmpty => _placeholders.Length == 0;

    public string Redact(string text) => IsEmpty ? text : _pattern.Replace(text, ReplacementOf);

    /// <summary>Copies text of any length, redacting secrets. Returns true if any were found.</summary>
    public bool Copy(TextReader source, TextWriter target)
    {
        var piece = new char[PieceLength + _overlap];
        var text = "";
        var copied = 0;
        var hadSecrets = false;
        var isLast = false;
        while (!isLast)
        {
            var read = source.ReadBlock(piece);
            isLast = read < piece.Length;
            var context = Math.Min(copied, ContextLength);
            text = string.Concat(text.AsSpan(copied - context), piece.AsSpan(0, read));
            copied = context;

            // Leave the end of the buffer for the next iteration, because a secret may span two chunks.
            var end = isLast ? text.Length : text.Length - _overlap;
            foreach (var found in _pattern.Matches(text, copied).TakeWhile(found => found.Index < end))
            {
                var replacement = ReplacementOf(found);
                hadSecrets |= replacement != found.Value;
                target.Write(text.AsSpan(copied..found.Index));
                target.Write(replacement);
                copied = found.Index + found.Length;
            }

            if (copied < end)
            {
                target.Write(text.AsSpan(copied..end));
                copied = end;
            }
        }

        return hadSecrets;
    }

    private string ReplacementOf(Match found) =>
        _placeholders.Where((_, index) => found.Groups[index + 1].Success).FirstOrDefault(found.Value);

    private static string GroupOf(string secret)
    {
        var group = $"({string.Concat(secret.EnumerateRunes().Select(FormsOf))})";
        return secret.Length < MinLengthWithinWords ? WordStart + group + WordEnd : group;
    }

    private static string AsPassword(string secret) =>
        $@"(?:(?<=(?i:{Secrets.Name}|\bpwd)(?:=|:? '|: )|requirepass |\bAUTH )|(?<=://[^\s/@:]*:)(?=\S+@))"
        + GroupOf(secret) + WordEnd;

    /// <summary>
    /// Returns a pattern for every encoding of a character, since encoders differ in which characters they escape.
    /// </summary>
    private static string FormsOf(Rune character)
    {
        var plain = character.ToString();
        if (char.IsAsciiLetterOrDigit(plain[0]))
        {
            return plain;
        }

        var percent = string.Concat(Encoding.UTF8.GetBytes(plain).Select(each => $"%{each:X2}"));
        var unicode = string.Concat(plain.Select(each => $@"\u{(int)each:X4}"));
        var json = JsonEncodedText.Encode(plain, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).Value;
        var shell = plain == "'" ? @"'\''" : plain;
        var form = plain == " " ? "+" : plain;
        string[] forms = [percent, unicode, json, shell, form, @"\" + plain, plain];
        var longestFirst = forms.Distinct().OrderByDescending(each => each.Length);
        return $"(?i:{string.Join('|', longestFirst.Select(Regex.Escape))})";
    }
}
