using System.Text.RegularExpressions;

namespace Testbed.Harness.Load.App;

/// <summary>A request as it stands in the file, before its variables are replaced.</summary>
internal sealed partial class WrittenRequest(string method, HttpLine url, Dictionary<string, HttpLine> variables)
{
    public string Method => method;

    public HttpLine Url { get; set; } = url;

    /// <summary>The variables of the file. A definition before the request takes precedence.</summary>
    public Dictionary<string, HttpLine> Variables => variables;

    public string? Name { get; init; }

    /// <summary>The text after the <c>###</c> above it, or null.</summary>
    public string? Title { get; set; }

    /// <summary>Why the request cannot be sent, or null. That matters only if a run uses it.</summary>
    public UsageException? Error { get; set; }

    public Version Version { get; set; } = new(1, 1);

    public List<(string Name, HttpLine Value)> Headers { get; } = [];

    public List<HttpLine> Body { get; } = [];

    /// <summary>The variables that its response handler sets, each with a path such as <c>body.order.id</c>.</summary>
    public Dictionary<string, string> Saved { get; } = [];

    public WrittenRequest OrThrow() => Error is null ? this : throw Error;

    /// <summary>Replaces the file's own variables in a text, as far as a search in it needs.</summary>
    public string Expand(string text)
    {
        const int MaxDepth = 3;
        const int MaxChars = 4096;
        for (var depth = 0; depth < MaxDepth; depth++)
        {
            text = Reference().Replace(text[..Math.Min(text.Length, MaxChars)], Definition, count: 50);
        }

        return text;

        string Definition(Match found) => variables.GetValueOrDefault(found.Groups[1].Value)?.Text ?? found.Value;
    }

    /// <summary>Returns true if a text of this request refers to the answer of another.</summary>
    public bool Uses(WrittenRequest other, string text) => Reference().Matches(Expand(text) + text)
        .Select(found => found.Groups[1].Value)
        .Any(name => other.Saved.ContainsKey(name)
            || name.StartsWith($"{other.Name}.response.", StringComparison.Ordinal));

    [GeneratedRegex(@"\{\{\s*([^{}\s]+)\s*\}\}")]
    private static partial Regex Reference();
}
