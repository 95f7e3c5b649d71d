using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.Redaction;

/// <summary>
/// Finds the secrets in a store description, so that they can be kept out of a run's output. Secrets are the values of
/// referenced environment variables and of keys such as "password". Each is replaced with an environment variable
/// placeholder, so the saved store description still works once that variable is set.
/// </summary>
internal sealed partial class Secrets
{
    /// <summary>The pattern for the end of a secret's name.</summary>
    public const string Name =
        "(?:(?<!by)pass|password|passwd|passphrase|[-_]pwd?|secret|token|masterauth|(?:api|access|secret)[-_]?key)";

    // Shorter values are probably counts or flags, and redacting every "3" would garble messages and logs.
    private const int MinSecretLength = 4;

    // The minimum length at which an environment variable's value is considered a likely secret regardless of its name.
    // Shorter values are probably ordinary words that also occur in the store's files.
    private const int MinTokenLength = 16;

    /// <summary>
    /// Keys that are never redacted, because their values do not support placeholders or are needed to parse the file.
    /// </summary>
    private static readonly string[] Verbatim =
    [
        "like", "name", "title", "about", "notes", "install", "promises", "nodes", "image", "client", "kind",
        "program", "matches", "after", "count", "tolerates", "failures", "timeout",
    ];

    private readonly List<(string Value, string Name, Certainty Certainty)> _found = [];
    private readonly Redactor _likely;
    private readonly JsonPart _description;
    private readonly IReadOnlyDictionary<string, string> _variables;

    public Secrets(JsonPart description, IReadOnlyDictionary<string, string> variables)
    {
        _description = description;
        _variables = variables;
        var passwords = In("", description).Where(text => text.Length > 0).Distinct().ToList();
        var literals = passwords.FindAll(text => !Placeholders.Names(text).Any());
        foreach (var (index, value) in literals.Index())
        {
            var name = FormattableString.Invariant($"{Placeholders.Secret}{index + 1}");
            _found.Add((value, name, Certainty.Literal));
        }

        UsedAsPassword = passwords.SelectMany(Placeholders.Names).ToHashSet();
        foreach (var (name, value) in variables.Where(variable => variable.Value.Length > 0))
        {
            if (UsedAsPassword.Contains(name) || IsSecretName(name))
            {
                _found.Add((value, name, Certainty.Certain));
            }
            else if (value.Length >= MinSecretLength)
            {
                _found.Add((value, name, value.Length >= MinTokenLength ? Certainty.Likely : Certainty.Possible));
            }
        }

        if (BasicLogin(description["client"]?["settings"], variables) is { } login)
        {
            _found.Add((login, "login", Certainty.Certain));
        }

        Redactor = new(AtLeast(Certainty.Possible));
        _likely = new(AtLeast(Certainty.Likely));
    }

    /// <summary>How sure it is that a value is a secret. A literal one is written in the description itself.</summary>
    private enum Certainty { Possible, Likely, Certain, Literal }

    /// <summary>Hides every possible secret in a message or log.</summary>
    public Redactor Redactor { get; }

    /// <summary>The names of the placeholders that stand where the description has a password.</summary>
    public IReadOnlySet<string> UsedAsPassword { get; }

    /// <summary>The passwords with their placeholders, without the other variables' values.</summary>
    public IEnumerable<KeyValuePair<string, string>> Certain => AtLeast(Certainty.Certain);

    public static bool IsSecretName(string name) => EndsWithName().IsMatch(name);

    /// <summary>Adds the password among the client settings that a run's options give.</summary>
    public Secrets With(IReadOnlyDictionary<string, string> settings)
    {
        // Redacting a password that equals the user's name would reveal it, and garble the server's messages.
        var user = settings.GetValueOrDefault("user");
        if (settings.GetValueOrDefault("password") is not { Length: > 0 } password || password == user)
        {
            return this;
        }

        return new Secrets(_description, new Dictionary<string, string>(_variables)
        {
            [Passwords.Placeholder] = password, ["login_token"] = ClientSecurity.BasicLogin(user, password),
        });
    }

    /// <summary>
    /// Returns true if the text probably contains a secret. A user's file that contains one must not be shared, and
    /// cannot be redacted because that might break it.
    /// </summary>
    public bool AreIn(string text) => _likely.Redact(text) != text;

    /// <summary>Redacts secrets from the store description's JSON, preserving its formatting.</summary>
    public string RedactJson(string json)
    {
        var literals = new Redactor(AtLeast(Certainty.Literal));
        var bytes = Encoding.UTF8.GetBytes(json);
        var reader = new Utf8JsonReader(
            bytes, JsonPart.Reading with { CommentHandling = JsonCommentHandling.Allow });
        var (copy, copied, key) = (new StringBuilder(), 0, "");
        while (!literals.IsEmpty && reader.Read())
        {
            var (from, to) = ((int)reader.TokenStartIndex, (int)reader.BytesConsumed);
            var written = Encoding.UTF8.GetString(bytes, from, to - from);
            if (reader.TokenType == JsonTokenType.PropertyName)
            {
                key = JsonPart.Plain(reader.GetString()!);
            }
            else if (reader.TokenType == JsonTokenType.Comment)
            {
                written = literals.Redact(written);
            }
            else if (
                reader.TokenType is JsonTokenType.String or JsonTokenType.Number && !Verbatim.Contains(key))
            {
                var text = reader.TokenType == JsonTokenType.String ? reader.GetString()! : written;
                var redacted = literals.Redact(text);
                written = redacted == text ? written
                    : $"\"{JsonEncodedText.Encode(redacted, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
            }

            copy.Append(Encoding.UTF8.GetString(bytes, copied, from - copied)).Append(written);
            copied = to;
        }

        return copy.Append(Encoding.UTF8.GetString(bytes.AsSpan(copied))).ToString();
    }

    private IEnumerable<KeyValuePair<string, string>> AtLeast(Certainty certainty) => _found
        .Where(each => each.Certainty >= certainty).Select(each => KeyValuePair.Create(each.Value, $"{{{each.Name}}}"));

    /// <summary>
    /// Returns the client's credentials encoded for HTTP Basic authentication, or null if there are none.
    /// </summary>
    private static string? BasicLogin(JsonPart? settings, IReadOnlyDictionary<string, string> variables)
    {
        var user = settings?["user"]?.Text ?? "";
        var password = settings?["password"]?.Text ?? "";
        if (password.Length == 0 || !Placeholders.Names(user + password).All(variables.ContainsKey))
        {
            return null;
        }

        return ClientSecurity.BasicLogin(
            Placeholders.Expand(user, variables), Placeholders.Expand(password, variables));
    }

    private static IEnumerable<string> In(string key, JsonPart part) => part.Kind switch
    {
        JsonValueKind.Object => part.Members.SelectMany(member => In(member.Name, member.Value)),
        JsonValueKind.Array => part.Items.SelectMany((item, i) =>
            In(i > 0 && part.Items[i - 1].Text is ['-', ..] option ? option : "", item)),
        not (JsonValueKind.String or JsonValueKind.Number) => [],

        // Skip values that are not secrets: the next option after a flag, or a reference to a shell variable.
        _ when EndsWithName().IsMatch(key) => key[0] == '-' && part.Text is ['-', '-', ..] ? [] : [part.Text],
        _ when Verbatim.Contains(JsonPart.Plain(key)) => [],
        _ => Within().Matches(part.Text).Select(found => found.Groups["value"].Value)
            .Where(value => value is not (['-', '-', ..] or ['$', ..])),
    };

    [GeneratedRegex(Name + "$|^authorization$|^cookie$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex EndsWithName();

    // Matches a whole --password=... argument, the last word of Redis's AUTH and auth-pass commands, password=... or
    // requirepass ... within a string, and user:password@ in a URL.
    [GeneratedRegex(
        @"^-\S*" + Name + @"=(?<value>(?:(?! -).)+)$"
        + @"|(?:(?-i:\bAUTH)|\bauth-pass) +(?:\S+ +)?(?<value>[^\s""']+)(?=\r|\n|$)|" + Name
        + @"(?: *[=:] *| +)(?:""(?<value>[^""]+)""|'(?<value>[^']+)'|(?<value>[^\s;&]+))"
        + @"|://[^/\s:@]*:(?<value>[^\s/]+)@",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Within();
}
