using System.Text.RegularExpressions;
using Testbed.Clients.Http;

namespace Testbed.Harness.Systems.External;

/// <summary>
/// Placeholders such as <c>{port}</c> and <c>{env:PASSWORD}</c>, which are expanded for each node. Text that
/// shall keep its braces has them twice: <c>{{port}}</c>.
/// </summary>
internal static partial class Placeholders
{
    /// <summary>Before a name: the first node's value.</summary>
    public const string First = "first_";

    /// <summary>Before a name, in <see cref="MembersSection"/>: the value of the node that comes or goes.</summary>
    public const string Member = "member_";

    /// <summary>There, too: that node's id in the store.</summary>
    public const string Found = "found";

    /// <summary>In <see cref="SettingSection"/>: the value that the setting gets.</summary>
    public const string Value = "value";

    /// <summary>Before the name of a further port: the addresses of all nodes there.</summary>
    public const string All = "all_";

    /// <summary>Before the name of an environment variable.</summary>
    public const string Variable = "env:";

    /// <summary>Before the number of a secret that was taken out of a copy.</summary>
    public const string Secret = Variable + "TESTBED_SECRET_";

    private const string PortEnding = "_port";
    private const string Reach = "reach";
    private const string Name = @"(?:(?:nodes|peers|others)\.\.\.|[a-z][a-z0-9_]*|env:[A-Za-z_][A-Za-z0-9_]*)";

    private static readonly string[] Known =
    [
        "id", "name", "host", "listen", "port", "data", Reach, "reach_host", "reach_port", "peers", "nodes",
        "count", "majority", "cluster", "seed", "here", "program", "role", "others", Found,
    ];

    /// <summary>
    /// Throws <see cref="UsageException"/> for a placeholder without a value, which would otherwise be taken
    /// for a host name or a path.
    /// </summary>
    public static string Expand(string text, IReadOnlyDictionary<string, string> values) =>
        Pattern().Replace(text, found => found.Groups["text"] is { Success: true } plain ? $"{{{plain.Value}}}"
            : values.GetValueOrDefault(found.Groups["name"].Value) ?? throw new UsageException(
                $"the placeholder {found.Value} has no value where the description uses it; " + (Spread(found.Value) is null
                    ? "extra ports, for example, are known only for nodes that the harness starts. Use a literal value"
                    : "the dots work only in an argument, and only for one list. Remove the dots")));

    /// <summary>Splits a text whose placeholders get their values later, for each request.</summary>
    public static IEnumerable<TemplatePart> Parts(string text)
    {
        var end = 0;
        foreach (Match found in Pattern().Matches(text))
        {
            yield return new TemplatePart(text[end..found.Index], IsPlaceholder: false);
            yield return new TemplatePart(found.Value[1..^1], found.Groups["name"].Success);
            end = found.Index + found.Length;
        }

        yield return new TemplatePart(text[end..], IsPlaceholder: false);
    }

    /// <summary>The list for whose entries a word is repeated: <c>nodes</c> where it has {nodes...}.</summary>
    public static string? Spread(string word) => Names(word).FirstOrDefault(name => name.EndsWith('.'))?.TrimEnd('.');

    /// <summary>
    /// The environment variables that a description uses, by the names of their placeholders. Throws
    /// <see cref="UsageException"/> for one that is not set, and for a placeholder that is unknown.
    /// </summary>
    public static Dictionary<string, string> Variables(JsonPart description)
    {
        var variables = new Dictionary<string, string>();

        // Settings and the requests of an http client have placeholders of their own, and check them.
        var checkedElsewhere = JsonSection.KeysOf(typeof(HttpSection))
            .SelectMany(key => description["client"]?[key.Name]?.All ?? [])
            .Concat(description["settings"]?.All ?? []).ToHashSet();
        foreach (var (part, name) in description.All.SelectMany(each => Names(each.Text), (each, name) => (each, name)))
        {
            if (name.StartsWith(Variable, StringComparison.Ordinal) && name[Variable.Length..] is var variable)
            {
                variables[name] = Environment.GetEnvironmentVariable(variable) ?? throw part.Wrong(
                    name.StartsWith(Secret, StringComparison.Ordinal)
                        ? $"is a secret, which the run did not save; set it in the environment variable {variable}"
                        : $"needs the environment variable {variable}; set it");
            }
            else if (PortReachedBy(name) is { } port)
            {
                part.Refuse(
                    port != NodePlace.ClientPort && !Ports(description.All.Select(each => each.Text)).Contains(port),
                    $"has {{{name}}}, but no node listens on {{{port}{PortEnding}}}; pass that port to the node");
            }
            else if (!Known.Contains(OfMember(name).TrimEnd('.')) && PortReachedBy(OfMember(name)) is null
                && !name.EndsWith(PortEnding, StringComparison.Ordinal)
                && !name.StartsWith(All, StringComparison.Ordinal) && !checkedElsewhere.Contains(part))
            {
                throw part.Wrong($"has an unknown placeholder {{{name}}}"
                    + (Suggestions.Hint(name, Known) is [_, ..] hint ? hint : $"; for literal text write {{{{{name}}}}}"));
            }
        }

        return variables;
    }

    /// <summary>The names of further ports in some texts: <c>peer</c> where one says {peer_port}.</summary>
    public static IReadOnlyList<string> Ports(IEnumerable<string> texts) =>
    [
        .. texts.SelectMany(Names).Where(name => name.EndsWith(PortEnding, StringComparison.Ordinal)
                && !name.StartsWith(Variable, StringComparison.Ordinal))
            .Where(name => name != Reach + PortEnding && PortReachedBy(name) is null)
            .Select(name => name[..^PortEnding.Length]).Distinct(),
    ];

    /// <summary>The names of the ports that are dialled: <c>bus</c> for {reach_bus} and {reach_bus_port}.</summary>
    public static IEnumerable<string> Reached(IEnumerable<string> texts) =>
        texts.SelectMany(Names).Select(PortReachedBy).OfType<string>();

    /// <summary>The values of those placeholders.</summary>
    public static IEnumerable<KeyValuePair<string, string>> ReachValues(NodePlace place) =>
        from port in place.Doors.UnionBy(place.Listeners, port => port.Key)
        from value in new[] { (Ending: "", Text: port.Value), (Ending: PortEnding, Text: NodePlace.PortOf(port.Value)) }
        select KeyValuePair.Create($"{Reach}_{port.Key}{value.Ending}", value.Text);

    /// <summary>True when a text says how another node is reached.</summary>
    public static bool SaysReach(string text) =>
        Names(text).Any(name => name.StartsWith(Reach, StringComparison.Ordinal));

    /// <summary>The placeholders of a text, without <see cref="First"/>.</summary>
    public static IEnumerable<string> Names(string text) => Pattern().Matches(text)
        .Select(found => found.Groups["name"]).Where(name => name.Success)
        .Select(name => name.Value.StartsWith(First, StringComparison.Ordinal)
            ? name.Value[First.Length..] : name.Value);

    private static string OfMember(string name) =>
        name.StartsWith(Member, StringComparison.Ordinal) ? name[Member.Length..] : name;

    private static string? PortReachedBy(string name) =>
        ReachedPort().Match(name) is { Success: true } found ? found.Groups[1].Value : null;

    [GeneratedRegex("^reach_(?!host$|port$)(.+?)(?:_port)?$")]
    private static partial Regex ReachedPort();

    [GeneratedRegex(@"\{\{(?<text>" + Name + @")\}\}|\{(?<name>" + Name + @")\}")]
    private static partial Regex Pattern();
}
