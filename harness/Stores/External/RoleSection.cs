using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>The startup options that a store description can set for all nodes or for one role.</summary>
internal abstract record NodeSection : JsonSection
{
    [Key("Arguments for the program. A role's arguments come after the common ones.")]
    public IReadOnlyList<string> Arguments { get; init; } = [];

    [Key("Arguments for a node's first start only, such as --join. They come before its role's arguments.")]
    public IReadOnlyList<string> InitialArguments { get; init; } = [];

    [Key("Environment variables to set. A null value unsets a variable, or all matching variables if the name ends in '*'.", KeepsNull = true)]
    public IReadOnlyDictionary<string, string?> Environment { get; init; } = new Dictionary<string, string?>();

    [Key("Files to put into the data directory before the first start.", TakesLines = true)]
    public IReadOnlyDictionary<string, string> Files { get; init; } = new Dictionary<string, string>();

    [Key("Commands to run in the data directory before the first start, such as initdb.")]
    public IReadOnlyList<IReadOnlyList<string>> Prepare { get; init; } = [];

    public IEnumerable<string> Texts =>
    [
        .. Arguments, .. InitialArguments, .. Environment.Values.OfType<string>(), .. Files.Values,
        .. Prepare.SelectMany(words => words),
    ];

    public override void Check(JsonPart part)
    {
        part["prepare"]?.Refuse(Prepare.Any(command => command.Count == 0), "must not contain an empty command");
        foreach (var name in Files.Keys)
        {
            part["files"]![name]!.Refuse(Path.IsPathRooted(name) || name.Contains("..", StringComparison.Ordinal),
                "must be inside the node's data directory: use a relative path without '..'");
        }
    }
}

internal sealed record RoleSection : NodeSection
{
    [Key("How many nodes have the role. Default: all remaining nodes.", Min = 1, Max = NodesSection.Limit)]
    public int Count { get; init; } = NodesSection.Limit;

    [Key("An earlier role whose nodes must be ready before this role's nodes are prepared and started.")]
    public string? After { get; init; }

    [Key("How many nodes of this role must be up for the store to work. Default: unknown, so only 'tolerates' counts.", Min = 0, Max = NodesSection.Limit)]
    public int? Needed { get; init; }

    [Key("The minimum cluster size that uses this role.", Min = 1, Max = NodesSection.Limit)]
    public int MinNodes { get; init; }

    [Key("The maximum cluster size that uses this role.", Min = 1, Max = NodesSection.Limit)]
    public int MaxNodes { get; init; } = NodesSection.Limit;
}
