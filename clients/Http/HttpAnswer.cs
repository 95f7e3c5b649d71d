using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Testbed.Clients.Http;

/// <summary>The answers that have a status, and meet all further conditions.</summary>
/// <param name="Matches">Must be found in the body.</param>
/// <param name="Lacks">The body must be JSON that has nothing, null or false at this path.</param>
public sealed record AnswerPattern(int Status, Regex? Matches = null, string? Lacks = null)
{
    public bool LooksAtBody => Matches is not null || Lacks is not null;
}

/// <summary>A response.</summary>
/// <param name="key">The key of its request, for which {key} stands in paths and patterns.</param>
internal sealed class HttpAnswer(int status, HttpBody body, Uri? location, byte[] key)
{
    private const string KeyPlaceholder = "{" + HttpTemplate.Key + "}";

    private readonly Lazy<JsonElement?> _json = new(() => Parse(body.Bytes), LazyThreadSafetyMode.None);

    public int Status => status;

    public HttpBody Body => body;

    /// <summary>The body is empty, or begins as JSON and does not end as such.</summary>
    public bool LooksUnfinished => Text.TrimStart() is "" or ['{' or '[', ..] && _json.Value is null;

    /// <summary>Null unless the answer is a redirect.</summary>
    public Uri? Location => status is 301 or 302 or 303 or 307 or 308 ? location : null;

    public string Text => Encoding.UTF8.GetString(body.Bytes);

    private string Key => Encoding.UTF8.GetString(key);

    public bool IsAny(IReadOnlyList<AnswerPattern> patterns) => patterns.Any(pattern => pattern.Status == status
        && (pattern.Matches is null || Matches(pattern.Matches))
        && (pattern.Lacks is null || Lacks(pattern.Lacks)));

    /// <summary>The string at a path, or without a path the whole body. Null: there is no string.</summary>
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
            // The string is no Unicode, so it is not what was written. The check will say so.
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

    /// <summary>Follows names and indexes, as in kvs.0.value or kvs[0].value.</summary>
    private JsonElement Find(string path)
    {
        var found = _json.Value ?? default;
        foreach (var written in path.Split(['.', '[', ']'], StringSplitOptions.RemoveEmptyEntries))
        {
            // After the path is split, since a key may have dots.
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
