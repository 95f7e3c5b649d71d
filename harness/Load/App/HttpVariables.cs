using System.Globalization;
using System.Text.RegularExpressions;

namespace Testbed.Harness.Load.App;

/// <summary>The values that change from one write to the next. Its read gets the same.</summary>
/// <param name="Returned">The id or the path that the application returned for the write.</param>
internal readonly record struct AppValues(Guid Id, DateTimeOffset Now, string Returned = "/")
{
    /// <summary>The values from the answers to a login and the like, or null before it.</summary>
    public IReadOnlyDictionary<string, string>? Session { get; init; }
}

internal delegate string AppText(AppValues values);

/// <summary>Replaces the <c>{{variables}}</c> of one request.</summary>
/// <param name="write">The write that this request reads back, or null.</param>
/// <param name="all">The requests of the file, whose answers this one may use.</param>
/// <param name="environment">Returns the value of an environment variable, or null.</param>
internal sealed partial class HttpVariables(
    WrittenRequest request, WrittenRequest? write, List<WrittenRequest> all, Func<string, string?> environment)
{
    private const int MaxDepth = 20;
    private const int MaxReferences = 1000;

    private int _references;

    /// <summary>The values that came from the environment.</summary>
    public List<string> FromEnvironment { get; } = [];

    /// <summary>The parts of other answers than the write's that are used.</summary>
    public List<(WrittenRequest Request, string Path)> FromAnswers { get; } = [];

    /// <summary>The part of the write's answer that is used, such as <c>body.order.id</c>, or null.</summary>
    public string? ReturnedPath { get; private set; }

    /// <summary>Returns the key of a value in <see cref="AppValues.Session"/>.</summary>
    public static string KeyOf(WrittenRequest source, string path) => $"{source.Url.Place} {path}";

    public AppText Compile(HttpLine line, int depth = 0)
    {
        // The split alternates between plain text and the names between braces.
        var parts = Reference().Split(line.Text)
            .Select((piece, i) => i % 2 == 0 ? Plain(piece, line) : Resolve(piece.Trim(), line, depth)).ToList();
        return values => string.Concat(parts.Select(part => part(values)));
    }

    private static AppText Plain(string text, HttpLine line) => text.Contains("{{", StringComparison.Ordinal)
        ? throw line.Wrong("a variable begins with {{, but does not end with }}") : _ => text;

    private static AppText RandomInt(long from, long until) => values =>
        FormattableString.Invariant($"{from + (BitConverter.ToUInt32(values.Id.ToByteArray()) % (until - from))}");

    private AppText Resolve(string name, HttpLine line, int depth)
    {
        if (depth > MaxDepth || ++_references > MaxReferences)
        {
            throw line.Wrong($"a variable refers to itself, or the request uses more than {MaxReferences} variables");
        }

        if (name.StartsWith('$'))
        {
            return Dynamic(name, line);
        }

        if (PathIn(write, name) is { } path)
        {
            ReturnedPath = ReturnedPath is null || ReturnedPath == path ? path
                : throw line.Wrong("the second request may use only one value of the first one's response");
            return values => values.Returned;
        }

        if (all.Find(other => other != request && PathIn(other, name) is not null) is { } source)
        {
            FromAnswers.Add((source, PathIn(source, name)!));
            var key = KeyOf(source, FromAnswers[^1].Path);
            return values => values.Session?.GetValueOrDefault(key) ?? "x";
        }

        if (request.Variables.TryGetValue(name, out var definition))
        {
            return Compile(definition, depth + 1);
        }

        return Variable(name, line, $"{name} is not defined; add a line @{name} = VALUE, or set that environment variable");
    }

    /// <summary>Returns the part of a request's answer that a variable stands for, or null.</summary>
    private static string? PathIn(WrittenRequest? source, string name) =>
        ResponsePart().Match(name) is { Success: true } part && part.Groups["request"].Value == source?.Name
            ? part.Groups["kind"].Value + part.Groups["path"].Value : source?.Saved.GetValueOrDefault(name);

    private AppText Dynamic(string name, HttpLine line)
    {
        var words = Separator().Split(name.TrimEnd(')'));
        switch (words.Select((word, i) => i == 0 ? word.ToLowerInvariant() : word).ToArray())
        {
            case ["$guid" or "$uuid" or "$random.uuid"]:
                return values => values.Id.ToString();
            case ["$randomint"]:
                return RandomInt(0, int.MaxValue);
            case ["$randomint" or "$random.integer", var from, var until]
                when int.TryParse(from, CultureInfo.InvariantCulture, out var least)
                    && int.TryParse(until, CultureInfo.InvariantCulture, out var most) && least < most:
                return RandomInt(least, most);
            case ["$timestamp"]:
                return values => values.Now.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
            case ["$isotimestamp"] or ["$datetime", "iso8601"]:
                return values => values.Now.UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
            case ["$processenv" or "$env", var variable]:
                return Variable(variable, line, $"the environment variable {variable} is not set");
            default:
                throw line.Wrong($"{words[0]} is not supported in this form; use $guid, $randomInt, $timestamp, "
                    + "$isoTimestamp or $processEnv NAME");
        }
    }

    private AppText Variable(string name, HttpLine line, string whyNot)
    {
        var value = environment(name)?.TrimEnd('\r', '\n') ?? throw line.Wrong(whyNot);
        FromEnvironment.Add(value);
        return _ => value;
    }

    [GeneratedRegex(@"\{\{([^{}]*)\}\}")]
    private static partial Regex Reference();

    [GeneratedRegex(@"(?<=^\$env)\.|[\s(,]+")]
    private static partial Regex Separator();

    [GeneratedRegex(
        @"^(?<request>[\w-]+)\.response\.(?:"
        + @"(?<kind>body)(?:\.\*|\.\$(?<path>[\w.\[\]-]*)|(?<path>\.\w[\w.\[\]-]*))"
        + @"|(?<kind>headers)(?<path>\.[\w-]+))$")]
    private static partial Regex ResponsePart();
}
