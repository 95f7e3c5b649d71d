using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>
/// A tunable store setting. Users set it with <c>--setting</c>, and <c>harness hunt</c> tries different values.
/// </summary>
internal sealed record SettingSection : JsonSection
{
    [Key("Extra arguments for each node. {value} is replaced with the setting's value.")]
    public required IReadOnlyList<string> Arguments { get; init; }

    [Key("The values that 'harness hunt' tries besides the default. Choose values that trigger rare operations, such as snapshots, more often.")]
    public required IReadOnlyList<string> Values { get; init; }

    public IEnumerable<string> ArgumentsFor(string value)
    {
        var values = new Dictionary<string, string> { [Placeholders.Value] = value };
        return Arguments.Select(word => Placeholders.Expand(word, values));
    }

    public override void Check(JsonPart part)
    {
        var names = Arguments.SelectMany(Placeholders.Names).Distinct();
        part.Refuse(!names.SequenceEqual([Placeholders.Value]), "must use {value}, and no other placeholder, in 'arguments'");
        part.Refuse(Values.Count == 0, "must have at least one entry in 'values'");
    }
}
