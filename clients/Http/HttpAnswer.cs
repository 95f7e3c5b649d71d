using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Testbed.Clients.Http;

/// <summary>Matches responses by status code and, optionally, by their body.</summary>
/// <param name="Matches">A regular expression that must match somewhere in the body.</param>
/// <param name="Lacks">A JSON path whose value in the body must be missing, null or false.</param>
public sealed record AnswerPattern(int Status, Regex? Matches = null, string? Lacks = null)
{
    public bool LooksAtBody => Matches is not null || Lacks is not null;
}

/// <summary>An HTTP response from the store.</summary>
/// <param name="key">The request's key, which replaces {key} in paths and patterns.</param>
internal sealed class HttpAnswer(int status, HttpBody body, Uri? location, byte[] key)
{
    private const string KeyPlaceholder = "{" + HttpTemplate.Key + "}";

    private readonly Lazy<JsonElement?> _json = new(() => Parse(body.Bytes), LazyThreadSafetyMode.None);

    public int Status => status;

    public HttpBody Body => body;

    /// <summary>True if the body is empty, or starts like JSON but cannot be parsed.</summary>
    public bool LooksUnfinished => Text.TrimStart() is "" or ['{' or '[', ..] && _json.Value is null;

    /// <summary>The redirect target, or null if the response is not a redirect.</summary>
    public Uri? Location => status is 301 or 302 or 303 or 307 or 308 ? location : null;

    public string Text => Encoding.UTF8.GetString(body.Bytes);

    private string Key => Encoding.UTF8.GetString(key);

    public bool IsAny(IReadOnlyList<AnswerPattern> patterns) => patterns.Any(pattern => pattern.Status == status
        && (pattern.Matches is null || Matches(pattern.Matches))
        && (pattern.Lacks is null || Lacks(pattern.Lacks)));

    /// <summary>
    /// Returns the string at a JSON path, or the whole body if the path is null. Returns null if the path has no
    /// string.
    /// </summary>
    public byte[]? ValueAt(string? path)
    {
        if (path is null)
        {
            return body.Bytes;
        }

        var value = Find(path);
        try
        {
            return value.ValueKind == JsonValueKind.String ? Encoding.UTF8.GetBytes(value.GetString()!) : null;
        }
        catch (InvalidOperationException)
        {
            // The string is invalid Unicode, so the workload cannot have written it. Return the raw body, which the
            // checker will report as corrupt.
            return body.Bytes;
        }
    }

    private bool Matches(Regex pattern)
    {
        var written = pattern.ToString();
        var expanded = written.Replace(KeyPlaceholder, Regex.Escape(Key), StringComparison.Ordinal);
        return expanded == written ? pattern.IsMatch(Text)
            : Regex.IsMatch(Text, expanded, pattern.Options, pattern.MatchTimeout);
    }

    private bool Lacks(string path) => _json.Value is not null
        && Find(path).ValueKind is JsonValueKind.Undefined or JsonValueKind.Null or JsonValueKind.False;

    /// <summary>Evaluates a path of property names and indexes, such as kvs.0.value or kvs[0].value.</summary>
    private JsonElement Find(string path)
    {
        var found = _json.Value ?? default;
        foreach (var written in path.Split(['.', '[', ']'], StringSplitOptions.RemoveEmptyEntries))
        {
            // Substitute the key after splitting the path, because the key may contain dots.
            var step = written.Replace(KeyPlaceholder, Key, StringComparison.Ordinal);
            if (found.ValueKind == JsonValueKind.Array && int.TryParse(step, CultureInfo.InvariantCulture, out var at))
            {
                found = found.EnumerateArray().ElementAtOrDefault(at);
            }
            else if (found.ValueKind == JsonValueKind.Object && found.TryGetProperty(step, out var member))
            {
                found = member;
            }
            else
            {
                return default;
            }
        }

        return found;
    }

    private static JsonElement? Parse(byte[] text)
    {
        try
        {
            return JsonElement.Parse(text);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
