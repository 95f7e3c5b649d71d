using System.Text.Json;
using System.Text.RegularExpressions;

namespace Testbed.Harness.Load.App;

/// <summary>
/// The traits of an answer that do not depend on its record: its status, its type and the structure of its body. Many
/// applications report errors with status 200, so only these traits distinguish an error from a success.
/// </summary>
internal sealed partial class AnswerForm
{
    private const string Body = "$";

    /// <summary>The value of the trait that marks the end of a text.</summary>
    private const string End = "";

    private const int MaxDepth = 4;
    private const int MaxTraits = 200;
    private const int MaxWords = 12;
    private const int MaxSearchedChars = 400;

    private readonly HashSet<(string Place, string Value)> _traits;

    private AnswerForm(IEnumerable<(string Place, string Value)> traits) => _traits = [.. traits];

    /// <summary>True if the body reports an error in one of the usual ways, as GraphQL's <c>errors</c> do.</summary>
    public bool ReportsError { get; private init; }

    /// <summary>True if the body is JSON, whose structure is the same for every record.</summary>
    public bool IsStructured { get; private init; }

    /// <summary>True if the form says something about the body, beyond the status and the headers.</summary>
    public bool CoversBody => _traits.Any(trait => IsOfBody(trait.Place) && trait.Value != End);

    private bool IsCut { get; init; }

    /// <param name="redirect">The place to which the request was redirected, or null.</param>
    /// <param name="isCut">True if only the beginning of the body was read, so that its structure is unknown.</param>
    public static AnswerForm Of(int status, string? type, Uri? redirect, string body, bool isCut)
    {
        List<(string, string)> traits =
        [
            ("status", FormattableString.Invariant($"{status}")), ("type", type ?? ""),
            .. WordsOf(redirect?.AbsolutePath ?? "", "redirect"),
        ];
        if (isCut)
        {
            return new AnswerForm(traits) { IsCut = true };
        }

        try
        {
            using var json = JsonDocument.Parse(body.TrimStart('\uFEFF'));
            var root = json.RootElement;
            traits.AddRange(TraitsOf(root, Body, isOutcome: true, depth: 0).Take(MaxTraits));
            return new AnswerForm(traits) { IsStructured = true, ReportsError = IsError(root) };
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return new AnswerForm(Gist(body) is { } gist ? [.. traits, .. WordsOf(gist, Body)] : traits);
        }
    }

    /// <summary>Returns the traits that all the forms share.</summary>
    public static AnswerForm CommonTo(IEnumerable<AnswerForm> forms) => forms.Aggregate((common, next) =>
        new(common._traits.Intersect(next._traits)) { IsStructured = common.IsStructured && next.IsStructured });

    /// <summary>Returns true if an answer has all the traits of this form. It may have more.</summary>
    public bool Fits(AnswerForm answer) =>
        _traits.All(trait => answer._traits.Contains(trait) || (answer.IsCut && IsOfBody(trait.Place)));

    private static bool IsOfBody(string place) => place.StartsWith(Body, StringComparison.Ordinal);

    /// <param name="isOutcome">True if the value itself may say whether the request succeeded.</param>
    private static IEnumerable<(string, string)> TraitsOf(JsonElement value, string place, bool isOutcome, int depth)
    {
        var isBoolean = value.ValueKind is JsonValueKind.True or JsonValueKind.False;
        yield return (place, isBoolean ? "Boolean" : value.ValueKind.ToString());
        if (value.ValueKind == JsonValueKind.Object && depth < MaxDepth)
        {
            var members = value.EnumerateObject().SelectMany(member =>
                TraitsOf(member.Value, $"{place}.{member.Name}", OutcomeName().IsMatch(member.Name), depth + 1));
            foreach (var trait in members)
            {
                yield return trait;
            }
        }
        else if (value.ValueKind == JsonValueKind.Array && value.GetArrayLength() > 0)
        {
            // A leading Boolean is an outcome. Other elements are usually records, so only their presence counts.
            var isFlag = value[0].ValueKind is JsonValueKind.True or JsonValueKind.False;
            yield return (place + "[0]", isFlag ? value[0].GetRawText() : "element");
        }
        else if (isOutcome && depth > 0 && value.ValueKind == JsonValueKind.Number)
        {
            // Only a named number is a code. One at the root is a count or an id, which may stay the same for a while.
            yield return (place + "=", value.GetRawText());
        }
        else if (isOutcome && value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
        {
            foreach (var trait in WordsOf(value.GetRawText(), place))
            {
                yield return trait;
            }
        }
    }

    private static bool IsError(JsonElement root) => root.ValueKind == JsonValueKind.Object
        && root.EnumerateObject().Any(member => member.Name.ToLowerInvariant() switch
        {
            "error" or "errors" => Spaces().Replace(member.Value.GetRawText(), "")
                is not ("null" or "false" or "0" or "\"\"" or "[]" or "{}"),
            "success" or "ok" => member.Value.ValueKind == JsonValueKind.False,
            _ => false,
        });

    /// <summary>Returns the title of a page, the first elements of other markup, or all of a plain text.</summary>
    private static string? Gist(string body)
    {
        var text = body.TrimStart();
        if (!text.StartsWith('<'))
        {
            return text;
        }

        if (Title().Match(text) is { Success: true } title)
        {
            return title.Groups[1].Value;
        }

        var names = Element().Matches(text).Take(2).Select(element => element.Value).ToList();
        return names is [] or ["<html", ..] ? null : string.Concat(names);
    }

    /// <summary>
    /// Returns a trait for each of the first words, and for the end of a short text. All numbers and GUIDs are alike.
    /// Any other word with a digit gives no trait, because it may be a random id, and the next one may have no digit.
    /// </summary>
    private static IEnumerable<(string, string)> WordsOf(string text, string place)
    {
        var start = text.TrimStart();
        start = start[..Math.Min(start.Length, MaxSearchedChars)];
        var words = Word().Matches(start).Select(word => Number().IsMatch(word.Value) ? "#" : word.Value);
        return
            from word in words.Append(End).Take(MaxWords).Index()
            where !word.Item.Any(char.IsDigit)
            select (FormattableString.Invariant($"{place} word {word.Index}"), word.Item);
    }

    [GeneratedRegex(
        "^(?:status|result|outcome|code|errno|(?:status|result|err|error)_?code|success|ok|acknowledged)$",
        RegexOptions.IgnoreCase)]
    private static partial Regex OutcomeName();

    [GeneratedRegex(@"[\w-]+|\S")]
    private static partial Regex Word();

    [GeneratedRegex(@"^(?:\d+|[\dA-Fa-f-]{16,})$")]
    private static partial Regex Number();

    [GeneratedRegex("<title>([^<]*)</title>", RegexOptions.IgnoreCase | RegexOptions.NonBacktracking)]
    private static partial Regex Title();

    [GeneratedRegex("<[A-Za-z][A-Za-z:]*")]
    private static partial Regex Element();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}
