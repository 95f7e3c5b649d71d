using System.Text.RegularExpressions;

namespace Testbed.Harness.Systems.Foreign;

/// <summary>
/// Texts with blanks such as <c>{port}</c>, which every node fills with values of its own. What shall stay as
/// it is has its braces twice: <c>{{port}}</c>.
/// </summary>
internal static partial class Blanks
{
    /// <summary>Before a name: the first node's value.</summary>
    public const string First = "first_";

    /// <summary>Before the name of a further port: the addresses of all nodes there.</summary>
    public const string All = "all_";

    private const string PortEnding = "_port";
    private const string Reach = "reach";

    /// <summary>What can be filled in, besides any name that ends with <c>_port</c>.</summary>
    private static readonly string[] Known =
    [
        "id", "name", "host", "listen", "port", "data", Reach, "reach_host", "reach_port", "peers", "nodes", "count",
        "majority", "cluster", "seed", "here", "program",
    ];

    /// <summary>The text with its blanks filled.</summary>
    public static string Fill(string text, IReadOnlyDictionary<string, string> values) => Blank().Replace(
        text, blank => blank.Groups["text"] is { Success: true } plain ? $"{{{plain.Value}}}"
            : values.GetValueOrDefault(blank.Groups["name"].Value, blank.Value));

    /// <summary>The blanks of a text that nobody can fill, with what may have been meant.</summary>
    public static IEnumerable<string> Unknown(string text) => Names(text)
        .Where(name => !Known.Contains(name) && !name.EndsWith(PortEnding, StringComparison.Ordinal)
            && !name.StartsWith(All, StringComparison.Ordinal))
        .Select(name => $"has a blank {{{name}}} that nobody fills" + Suggestions.Hint(name, Known));

    /// <summary>The names of further ports in some texts: <c>peer</c> where one says {peer_port}.</summary>
    public static IReadOnlyList<string> Ports(IEnumerable<string> texts) =>
    [
        .. texts.SelectMany(Names).Where(name => name.EndsWith(PortEnding, StringComparison.Ordinal))
            .Select(name => name[..^PortEnding.Length]).Where(name => name != Reach)
            .Distinct(StringComparer.Ordinal),
    ];

    /// <summary>True when a text says how another node is reached.</summary>
    public static bool SaysReach(string text) =>
        Names(text).Any(name => name.StartsWith(Reach, StringComparison.Ordinal));

    private static IEnumerable<string> Names(string text) => Blank().Matches(text)
        .Select(blank => blank.Groups["name"]).Where(name => name.Success)
        .Select(name => name.Value.StartsWith(First, StringComparison.Ordinal)
            ? name.Value[First.Length..] : name.Value);

    [GeneratedRegex(@"\{\{(?<text>[a-z][a-z0-9_]*)\}\}|\{(?<name>[a-z][a-z0-9_]*)\}")]
    private static partial Regex Blank();
}
