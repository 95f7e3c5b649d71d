using System.Globalization;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

internal sealed record NodesSection : JsonSection
{
    public const int Limit = 32;

    [Key("The minimum cluster size.", Min = 1, Max = Limit)]
    public int Min { get; init; } = 1;

    [Key("The cluster size if --nodes is not given. Default: 5, or the nearest allowed size.", Min = 1, Max = Limit)]
    public int? Default { get; init; }

    [Key("The maximum cluster size.", Min = 1, Max = Limit, IsShorthand = true)]
    public int Max { get; init; } = Limit;

    public override void Check(JsonPart part) =>
        part.Refuse(Min > Max || Default < Min || Default > Max, "must have min <= default <= max");
}

internal sealed record ToleranceSection : JsonSection
{
    [Key("The number of node failures tolerated: a node count, 'minority' or 'all-but-one'.", IsShorthand = true)]
    public required string Failures { get; init; }

    [Key("The minimum cluster size to which this rule applies.", Min = 1, Max = NodesSection.Limit)]
    public int MinNodes { get; init; }

    /// <summary>
    /// Returns the failures tolerated at a cluster size, or null if <see cref="Failures"/> is invalid.
    /// </summary>
    public int? Of(int nodes) => JsonPart.Plain(Failures) switch
    {
        "minority" => (nodes - 1) / 2,
        "allbutone" => nodes - 1,
        _ => byte.TryParse(Failures, CultureInfo.InvariantCulture, out var count) ? Math.Min(count, nodes - 1) : null,
    };

    public override void Check(JsonPart part) =>
        part.Refuse(Of(1) is null, $"must be a node count, 'minority' or 'all-but-one'; got '{Failures}'");
}
