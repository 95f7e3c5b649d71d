namespace Testbed.Harness.Systems.External;

/// <summary>What is said of all nodes, and what a role adds to that.</summary>
internal abstract record NodeSection : JsonSection
{
    [Key("Arguments of the program; those of a role follow those of all nodes.")]
    public IReadOnlyList<string> Arguments { get; init; } = [];

    [Key("Arguments of a node's first start only, such as --join. They stand before the arguments of its role.")]
    public IReadOnlyList<string> InitialArguments { get; init; } = [];

    [Key("Environment variables. null removes one, and NAME_* all with that prefix.", KeepsNull = true)]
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
        part["prepare"]?.Refuse(Prepare.Any(command => command.Count == 0), "needs a program in each command");
        foreach (var name in Files.Keys)
        {
            part["files"]![name]!.Refuse(Path.IsPathRooted(name) || name.Contains("..", StringComparison.Ordinal),
                "must lie in the node's data directory: a name without .. and / before it");
        }
    }
}

internal sealed record RoleSection : NodeSection
{
    [Key("How many nodes have the role. Default: all that are left.", Min = 1, Max = NodesSection.Limit)]
    public int Count { get; init; } = NodesSection.Limit;

    [Key("An earlier role whose nodes must be ready before these are prepared and started.")]
    public string? After { get; init; }

    [Key("Smaller clusters do not have the role.", Min = 1, Max = NodesSection.Limit)]
    public int MinNodes { get; init; }

    [Key("Larger clusters do not have the role.", Min = 1, Max = NodesSection.Limit)]
    public int MaxNodes { get; init; } = NodesSection.Limit;
}
