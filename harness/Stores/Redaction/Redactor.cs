using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using Testbed.Results;

namespace Testbed.Harness.Stores.Redaction;

/// <summary>
/// Replaces secrets with placeholders in texts and logs, even if they are escaped for a URL, JSON or a shell.
/// </summary>
/// <remarks>
/// Each command has a redactor that learns its passwords, and filters all that it prints and its JSON, CSV, text and
/// HTML files. A password such as "postgres" or "1000" is also an ordinary part of that output. Replacing it everywhere
/// would damage results and give it away, so there it is hidden only where it stands as a password. Code that quotes a
/// store's messages or logs, or that shortens a text, therefore calls <see cref="SystemDescription.Redact"/> first.
/// </remarks>
internal sealed class Redactor : OutputFilter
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

    // A password follows a name such as "password", or the user in a URL.
    private const string PasswordStart =
        $@"(?:(?<=(?i:{Secrets.Name}|\bpwd)(?:=|:? '|: )|requirepass |\bAUTH )|(?<=://[^\s/@:]*:)(?=\S+@))";

    // The maximum length of one escaped character: three UTF-8 bytes, each percent-encoded.
    private const int MaxEscapedLength = 9;

    // The number of characters that the pattern may examine before and after a secret.
    private const int ContextLength = 256;

    // A shorter password may be an ordinary part of a command's output. Words and numbers have the higher limit.
    private const int MinDistinctLength = 6;
    private const int MinLengthOfOneKind = 16;

    private readonly Lock _lock = new();

    /// <summary>The secrets with their placeholders, longest first.</summary>
    private List<KeyValuePair<string, string>> _secrets = [];

    /// <summary>The command's arguments that have passwords, each with its hidden form.</summary>
    private readonly Dictionary<string, string> _arguments = [];

    /// <summary>Texts that the command may print, such as its other arguments. Null unless it filters one.</summary>
    private HashSet<string>? _ordinaryTexts;

    private Regex? _pattern;

    /// <param name="placeholders">Pairs each secret with its replacement. A secret's first pair counts.</param>
    public Redactor(IEnumerable<KeyValuePair<string, string>> placeholders) => Add(placeholders);

    public Redactor(IEnumerable<string> secrets, string placeholder) => Add(Pair(secrets, placeholder));

    public bool IsEmpty => _secrets.Count == 0;

    private Regex Pattern => _pattern ??= new Regex(
        string.Join('|', _secrets.Select(each => PatternOf(each.Key)).Prepend(Placeholder)),
        RegexOptions.CultureInvariant);

    /// <summary>Gives the calling asynchronous method, and all that it calls, a new filter for its output.</summary>
    public static void Begin(IReadOnlyList<string> commandLine)
    {
        Current = new Redactor([]) { _ordinaryTexts = [Environment.CurrentDirectory] };
        foreach (var (argument, option) in Passwords.WithOptions(commandLine))
        {
            LearnFrom(argument, option);
        }
    }

    /// <summary>Keeps the passwords in an option's value out of the command's output.</summary>
    public static void LearnFrom(string argument, string? option)
    {
        // A command is never put into a result, and one such as "true" must not be replaced wherever it occurs.
        if (Current is not Redactor filter || option == Passwords.CommandOption)
        {
            return;
        }

        // The script of --app hides the other secrets of its requests.
        var syntax = option == Passwords.RequestOption ? null : option;
        var hidden = Passwords.Hide(argument, syntax);
        lock (filter._lock)
        {
            filter._ordinaryTexts!.Add(hidden);
            if (hidden != argument)
            {
                filter._arguments[argument] = hidden;
            }

            Learn(Passwords.In(argument, syntax));
        }
    }

    /// <summary>Keeps passwords out of the command's output.</summary>
    public static void Learn(IEnumerable<string> passwords) => Learn(Pair(passwords, Passwords.Hidden));

    /// <summary>Keeps secrets out of the command's output, each with the text that replaces it.</summary>
    public static void Learn(IEnumerable<KeyValuePair<string, string>> placeholders) =>
        (Current as Redactor)?.Add(placeholders);

    public override string Redact(string text)
    {
        if (IsEmpty)
        {
            return text;
        }

        lock (_lock)
        {
            foreach (var (argument, hidden) in _arguments.OrderByDescending(each => each.Key.Length))
            {
                text = text.Replace(argument, hidden, StringComparison.Ordinal);
            }

            return Pattern.Replace(text, ReplacementOf);
        }
    }

    /// <summary>
    /// Redacts all logs in the directory, whose writers must have stopped. Returns a warning for each log that could
    /// not be redacted, for example because the disk is full.
    /// </summary>
    public IReadOnlyList<string> RedactLogs(string directory)
    {
        if (IsEmpty || !Directory.Exists(directory))
        {
            return [];
        }

        List<string> warnings = [];
        foreach (var log in Directory.GetFiles(directory))
        {
            var copy = log + ".new";
            try
            {
                Rewrite(log, copy);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                _ = TryDelete(copy);
                var consequence = TryDelete(log) ? "so it was removed" : "so do not publish it";
                warnings.Add($"WARNING: secrets could not be redacted from {Path.GetFileName(log)}, {consequence}: {e.Message}");
            }
        }

        return warnings;
    }

    /// <summary>Copies text of any length, redacting secrets. Returns true if any were found.</summary>
    public bool Copy(TextReader source, TextWriter target)
    {
        var overlap = (_secrets[0].Key.Length * MaxEscapedLength) + ContextLength;
        var piece = new char[PieceLength + overlap];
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
            var end = isLast ? text.Length : text.Length - overlap;
            foreach (var found in Pattern.Matches(text, copied).TakeWhile(found => found.Index < end))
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

    private void Rewrite(string log, string copy)
    {
        // Scan first: most logs contain no secrets, so they need no disk space for a copy.
        if (!CopyTo(TextWriter.Null))
        {
            return;
        }

        using (var target = File.CreateText(copy))
        {
            CopyTo(target);
        }

        File.Move(copy, log, overwrite: true);

        bool CopyTo(TextWriter target)
        {
            using var source = File.OpenText(log);
            return Copy(source, target);
        }
    }

    private static bool TryDelete(string path)
    {
        try
        {
            File.Delete(path);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static IEnumerable<KeyValuePair<string, string>> Pair(IEnumerable<string> secrets, string placeholder) =>
        secrets.Select(secret => KeyValuePair.Create(secret, placeholder));

    private void Add(IEnumerable<KeyValuePair<string, string>> placeholders)
    {
        lock (_lock)
        {
            _secrets = [.. _secrets.UnionBy(placeholders, each => each.Key).OrderByDescending(each => each.Key.Length)];
            _pattern = null;
        }
    }

    private string ReplacementOf(Match found) =>
        _secrets.Where((_, index) => found.Groups[index + 1].Success).Select(each => each.Value)
            .FirstOrDefault(found.Value);

    private string PatternOf(string secret)
    {
        var group = $"({string.Concat(secret.EnumerateRunes().Select(FormsOf))})";
        var pattern = secret.Length < MinLengthWithinWords ? WordStart + group + WordEnd : group;
        return IsDistinct(secret) ? pattern : PasswordStart + pattern + WordEnd;
    }

    /// <summary>Returns false for a word, a number, or a part of a path or option in a command's output.</summary>
    private bool IsDistinct(string secret)
    {
        if (_ordinaryTexts is null)
        {
            return true;
        }

        var isWord = secret.All(c => char.IsAsciiLetterLower(c) || c == '_')
            || (char.IsAsciiLetterUpper(secret[0]) && secret.Skip(1).All(char.IsAsciiLetterLower));
        var isNumber = secret.All(c => char.IsAsciiDigit(c) || c is '.' or ',');
        return secret.Length >= (isWord || isNumber ? MinLengthOfOneKind : MinDistinctLength)
            && !_ordinaryTexts.Any(text => text.Contains(secret, StringComparison.Ordinal));
    }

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
