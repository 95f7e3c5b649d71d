using System.Text.RegularExpressions;
using Testbed.Clients.Http;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Harness.Stores.Syntax;

/// <summary>
/// Expands placeholders such as <c>{port}</c> and <c>{env:PASSWORD}</c> for each node. Double braces, as in
/// <c>{{port}}</c>, produce literal braces.
/// </summary>
internal static partial class Placeholders
{
    /// <summary>The placeholder prefix that refers to the first node, as in <c>{first_port}</c>.</summary>
    public const string First = "first_";

    /// <summary>
    /// The placeholder prefix that refers to the node being added or removed, as in <c>{member_name}</c>. See
    /// <c>MembersSection</c>.
    /// </summary>
    public const string Member = "member_";

    /// <summary>The placeholder for text captured by an earlier step, such as a member's ID in the store.</summary>
    public const string Found = "found";

    /// <summary>The placeholder for a setting's value in <c>SettingSection</c>.</summary>
    public const string Value = "value";

    /// <summary>
    /// The placeholder prefix that lists every node's address for an extra port, as in <c>{all_peer}</c>.
    /// </summary>
    public const string All = "all_";

    /// <summary>The placeholder prefix for environment variables, as in <c>{env:PASSWORD}</c>.</summary>
    public const string Variable = "env:";

    /// <summary>The prefix of the numbered placeholders that replace secrets in a saved store description.</summary>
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
    /// Expands placeholders. Throws <see cref="UsageException"/> if one has no value, since it would otherwise be
    /// mistaken for a host name or path.
    /// </summary>
    public static string Expand(string text, IReadOnlyDictionary<string, string> values) =>
        Pattern().Replace(text, found => found.Groups["text"] is { Success: true } plain ? $"{{{plain.Value}}}"
            : values.GetValueOrDefault(found.Groups["name"].Value) ?? throw new UsageException(
                $"the placeholder {found.Value} is not available in this part of the store description; " + (Spread(found.Value) is null
                    ? "extra ports, for example, are known only for nodes that the harness starts. Use a literal value"
                    : "'...' is allowed only in arguments, with one list per argument. Remove the '...'")));

    /// <summary>Returns a template that expands to exactly this text.</summary>
    public static string Escape(string text) => Pattern().Replace(text, "{$0}");

    /// <summary>Splits a template into literals and placeholders, to be filled in for each request.</summary>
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

    /// <summary>
    /// Returns the name of the list placeholder in an argument, such as <c>nodes</c> for <c>{nodes...}</c>, or null if
    /// there is none.
    /// </summary>
    public static string? Spread(string word) => Names(word).FirstOrDefault(name => name.EndsWith('.'))?.TrimEnd('.');

    /// <summary>
    /// Returns the environment variables that a store description uses, keyed by placeholder name. Throws
    /// <see cref="UsageException"/> for an unset variable or an unknown placeholder.
    /// </summary>
    /// <param name="given">The values of further placeholders, which are returned with the variables.</param>
    /// <param name="requests">The section of the client whose keys hold HTTP requests.</param>
    public static Dictionary<string, string> Variables(
        JsonPart description, IReadOnlyDictionary<string, string>? given, Type requests)
    {
        var variables = given?.ToDictionary() ?? [];

        // Settings and HTTP requests have their own placeholders, which they validate themselves.
        var checkedElsewhere = JsonSection.KeysOf(requests)
            .SelectMany(key => description["client"]?[key.Name]?.All ?? [])
            .Concat(description["settings"]?.All ?? []).ToHashSet();
        foreach (var (part, name) in description.All.SelectMany(each => Names(each.Text), (each, name) => (each, name)))
        {
            if (name.StartsWith(Variable, StringComparison.Ordinal) && name[Variable.Length..] is var variable)
            {
                variables[name] = Environment.GetEnvironmentVariable(variable) ?? throw part.Wrong(
                    name.StartsWith(Secret, StringComparison.Ordinal)
                        ? $"is a secret, which the run did not save; set it in the environment variable {variable}"
                        : $"uses the environment variable {variable}, which is not set");
            }
            else if (PortReachedBy(name) is { } port)
            {
                part.Refuse(
                    port != NodePlace.ClientPort && !Ports(description.All.Select(each => each.Text)).Contains(port),
                    $"uses {{{name}}}, but no node listens on {{{port}{PortEnding}}}; pass that port to the node");
            }
            else if (!Known.Contains(OfMember(name).TrimEnd('.')) && PortReachedBy(OfMember(name)) is null
                && !name.EndsWith(PortEnding, StringComparison.Ordinal) && !variables.ContainsKey(name)
                && !name.StartsWith(All, StringComparison.Ordinal) && !checkedElsewhere.Contains(part))
            {
                throw part.Wrong($"has an unknown placeholder {{{name}}}"
                    + (Suggestions.Hint(name, Known) is [_, ..] hint ? hint : $"; for literal text write {{{{{name}}}}}"));
            }
        }

        return variables;
    }

    /// <summary>
    /// Returns the names of the extra ports that the templates use, such as <c>peer</c> for {peer_port}.
    /// </summary>
    public static IReadOnlyList<string> Ports(IEnumerable<string> texts) =>
    [
        .. texts.SelectMany(Names).Where(name => name.EndsWith(PortEnding, StringComparison.Ordinal)
                && !name.StartsWith(Variable, StringComparison.Ordinal))
            .Where(name => name != Reach + PortEnding && PortReachedBy(name) is null)
            .Select(name => name[..^PortEnding.Length]).Distinct(),
    ];

    /// <summary>
    /// Returns the names of the ports that peers connect to, such as <c>bus</c> for {reach_bus} or {reach_bus_port}.
    /// </summary>
    public static IEnumerable<string> Reached(IEnumerable<string> texts) =>
        texts.SelectMany(Names).Select(PortReachedBy).OfType<string>();

    /// <summary>Returns a node's values for {reach_NAME} and {reach_NAME_port}.</summary>
    public static IEnumerable<KeyValuePair<string, string>> ReachValues(NodePlace place) =>
        from port in place.Proxies.UnionBy(place.Listeners, port => port.Key)
        from value in new[] { (Ending: "", Text: port.Value), (Ending: PortEnding, Text: NodePlace.PortOf(port.Value)) }
        select KeyValuePair.Create($"{Reach}_{port.Key}{value.Ending}", value.Text);

    /// <summary>Returns true if the text contains a placeholder that starts with <c>reach</c>.</summary>
    public static bool SaysReach(string text) =>
        Names(text).Any(name => name.StartsWith(Reach, StringComparison.Ordinal));

    /// <summary>Returns the placeholder names in the text, with the <see cref="First"/> prefix removed.</summary>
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
