using Testbed.Results;

namespace Testbed.Harness.Stores.Redaction;

/// <summary>
/// Hides every password that a command has been given, in all that it prints and in its JSON, CSV, text and HTML files.
/// </summary>
/// <remarks>
/// A password such as "postgres" or "1000" is also an ordinary part of the output. Replacing it everywhere would damage
/// results and give it away, so it is hidden only where it stands as a password. Code that quotes a store's messages or
/// logs, or that shortens a text, therefore still calls <see cref="SystemDescription.Redact"/> first.
/// </remarks>
internal sealed class PasswordFilter : OutputFilter
{
    private const int MinDistinctLength = 6;
    private const int MinLengthOfOneKind = 16;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, string> _placeholders = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _arguments = new(StringComparer.Ordinal);
    private readonly HashSet<string> _ordinaryTexts = [Environment.CurrentDirectory];
    private Func<string, string>? _rewrite;

    /// <summary>Gives the calling asynchronous method, and all that it calls, a new filter.</summary>
    public static void Begin() => Current = new PasswordFilter();

    /// <summary>Learns the passwords in an argument or in the value of an option.</summary>
    public static void LearnFrom(string argument, bool isCommand = false) =>
        (Current as PasswordFilter)?.Change(filter => filter.Add(argument, isCommand));

    /// <summary>Learns secrets, each with the text that replaces it.</summary>
    public static void Learn(IEnumerable<KeyValuePair<string, string>> placeholders) =>
        (Current as PasswordFilter)?.Change(filter =>
        {
            foreach (var (secret, placeholder) in placeholders)
            {
                filter._placeholders.TryAdd(secret, placeholder);
            }
        });

    protected override string Rewrite(string text)
    {
        Func<string, string> rewrite;
        lock (_lock)
        {
            rewrite = _rewrite ??= Compile();
        }

        return rewrite(text);
    }

    private void Add(string argument, bool isCommand)
    {
        var hidden = isCommand ? ShellPasswords.Hide(argument) : Passwords.Hide(argument);
        _ordinaryTexts.Add(hidden);
        if (hidden != argument)
        {
            _arguments[argument] = hidden;
        }

        foreach (var password in isCommand ? ShellPasswords.In(argument) : Passwords.In(argument))
        {
            _placeholders.TryAdd(password, $"{{{Passwords.Placeholder}}}");
        }
    }

    private void Change(Action<PasswordFilter> change)
    {
        lock (_lock)
        {
            change(this);
            _rewrite = null;
        }
    }

    private Func<string, string> Compile()
    {
        if (_placeholders.Count == 0)
        {
            return text => text;
        }

        var anywhere = new Redactor(_placeholders.Where(each => IsDistinct(each.Key)));
        var afterName = new Redactor(_placeholders.Where(each => !IsDistinct(each.Key)), onlyAsPassword: true);
        var arguments = _arguments.OrderByDescending(argument => argument.Key.Length).ToList();
        return text =>
        {
            foreach (var (argument, hidden) in arguments)
            {
                text = text.Replace(argument, hidden, StringComparison.Ordinal);
            }

            return afterName.Redact(anywhere.Redact(text));
        };
    }

    /// <summary>Returns false for a word, a number, or a part of a path or of another option.</summary>
    private bool IsDistinct(string secret)
    {
        var isWord = secret.All(c => char.IsAsciiLetterLower(c) || c == '_')
            || (char.IsAsciiLetterUpper(secret[0]) && secret.Skip(1).All(char.IsAsciiLetterLower));
        var isNumber = secret.All(c => char.IsAsciiDigit(c) || c is '.' or ',');
        return secret.Length >= (isWord || isNumber ? MinLengthOfOneKind : MinDistinctLength)
            && !_ordinaryTexts.Any(text => text.Contains(secret, StringComparison.Ordinal));
    }
}
