using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using Testbed.Clients;

namespace Testbed.Harness.Systems.External;

/// <summary>
/// What a description knows and its run must not tell: the values of its environment variables, and what
/// stands in it under a name such as "password". Each is replaced by a placeholder, so that the copy of the
/// description still works for whoever sets that variable.
/// </summary>
internal sealed partial class Secrets
{
    private const string Name =
        "(?:(?<!by)pass|password|passwd|passphrase|[-_]pwd?|secret|token|masterauth|(?:api|access|secret)[-_]?key)";

    // A shorter value is a count or a switch, and hiding each "3" would garble messages and logs.
    private const int MinSecretLength = 4;

    // A shorter value of a variable with a harmless name is likely a word that the store's own files know.
    private const int MinTokenLength = 16;

    /// <summary>
    /// Keys whose values are not expanded, or must stay what they are for the file to be read.
    /// </summary>
    private static readonly string[] Verbatim =
    [
        "like", "name", "title", "about", "notes", "install", "promises", "nodes", "image", "client", "kind",
        "program", "matches", "after", "count", "tolerates", "failures", "timeout",
    ];

    private readonly Dictionary<string, string> _placeholders = new(StringComparer.Ordinal);
    private readonly Redactor _literals;
    private readonly Redactor _all;
    private readonly Redactor _likely;

    public Secrets(JsonPart description, IReadOnlyDictionary<string, string> variables)
    {
        var passwords = In("", description).Where(text => text.Length > 0).Distinct().ToList();
        var literals = passwords.FindAll(text => !Placeholders.Names(text).Any());
        foreach (var (index, value) in literals.Index())
        {
            Hide(value, FormattableString.Invariant($"{Placeholders.Secret}{index + 1}"));
        }

        var usedAsPassword = passwords.SelectMany(Placeholders.Names).ToHashSet();
        List<string> likely = [.. literals];
        foreach (var (name, value) in variables.Where(variable => variable.Value.Length > 0))
        {
            var isSecret = usedAsPassword.Contains(name) || EndsWithName().IsMatch(name);
            if (isSecret || value.Length >= MinSecretLength)
            {
                Hide(value, name);
            }

            if (isSecret || value.Length >= MinTokenLength)
            {
                likely.Add(value);
            }
        }

        if (BasicLogin(description["client"]?["settings"], variables) is { } login)
        {
            Hide(login, "login");
            likely.Add(login);
        }

        _literals = new Redactor(_placeholders.IntersectBy(literals, each => each.Key));
        _all = new Redactor(_placeholders);
        _likely = new Redactor(_placeholders.IntersectBy(likely, each => each.Key));
    }

    /// <summary>There is something to hide.</summary>
    public bool Exist => !_all.IsEmpty;

    /// <summary>A message or a line of a log without them.</summary>
    public string Redact(string text) => _all.Redact(text);

    public IReadOnlyList<string> RedactLogs(string directory) => LogRedaction.Apply(_all, directory);

    /// <summary>True where a file of the user's, which redacting might break, cannot be handed on.</summary>
    public bool AreIn(string text) => _likely.Redact(text) != text;

    /// <summary>The text of the description without them, and otherwise as it was written.</summary>
    public string RedactJson(string json)
    {
        var bytes = Encoding.UTF8.GetBytes(json);
        var reader = new Utf8JsonReader(
            bytes, JsonPart.Reading with { CommentHandling = JsonCommentHandling.Allow });
        var (copy, copied, key) = (new StringBuilder(), 0, "");
        while (!_literals.IsEmpty && reader.Read())
        {
            var (from, to) = ((int)reader.TokenStartIndex, (int)reader.BytesConsumed);
            var written = Encoding.UTF8.GetString(bytes, from, to - from);
            if (reader.TokenType == JsonTokenType.PropertyName)
            {
                key = JsonPart.Plain(reader.GetString()!);
            }
            else if (reader.TokenType == JsonTokenType.Comment)
            {
                written = _literals.Redact(written);
            }
            else if (
                reader.TokenType is JsonTokenType.String or JsonTokenType.Number && !Verbatim.Contains(key))
            {
                var text = reader.TokenType == JsonTokenType.String ? reader.GetString()! : written;
                var redacted = _literals.Redact(text);
                written = redacted == text ? written
                    : $"\"{JsonEncodedText.Encode(redacted, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
            }

            copy.Append(Encoding.UTF8.GetString(bytes, copied, from - copied)).Append(written);
            copied = to;
        }

        return copy.Append(Encoding.UTF8.GetString(bytes.AsSpan(copied))).ToString();
    }

    private void Hide(string value, string name) => _placeholders.TryAdd(value, $"{{{name}}}");

    /// <summary>The client's password as HTTP's basic authentication sends it; null where there is none.</summary>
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

        // Behind a switch comes the next option, and a shell's variable names a secret without being one.
        _ when EndsWithName().IsMatch(key) => key[0] == '-' && part.Text is ['-', '-', ..] ? [] : [part.Text],
        _ when Verbatim.Contains(JsonPart.Plain(key)) => [],
        _ => Within().Matches(part.Text).Select(found => found.Groups["value"].Value)
            .Where(value => value is not (['-', '-', ..] or ['$', ..])),
    };

    [GeneratedRegex(Name + "$|^authorization$|^cookie$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex EndsWithName();

    // A whole argument --password=...; Redis's AUTH and auth-pass, whose last word is the secret; password=... or
    // requirepass ... within a text; user:password@ of a URL.
    [GeneratedRegex(
        @"^-\S*" + Name + @"=(?<value>(?:(?! -).)+)$"
        + @"|(?:(?-i:\bAUTH)|\bauth-pass) +(?:\S+ +)?(?<value>[^\s""']+)(?=\r|\n|$)|" + Name
        + @"(?: *[=:] *| +)(?:""(?<value>[^""]+)""|'(?<value>[^']+)'|(?<value>[^\s;&]+))"
        + @"|://[^/\s:@]*:(?<value>[^\s/]+)@",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Within();
}
