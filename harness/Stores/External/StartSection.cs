using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

internal sealed record StartSection : NodeSection
{
    [Key("The node executable, on the PATH or in the same directory as this file.")]
    public required string Program { get; init; }

    [Key("Extra directories to search for programs. If a '*' wildcard matches several, the highest version is searched first.")]
    public IReadOnlyList<string> Path { get; init; } = [];

    [Key("Other programs or files that must be installed. Give a file as an absolute path.")]
    public IReadOnlyList<string> Requires { get; init; } = [];

    [Key("The user that nodes run as if the harness is root.")]
    public string? User { get; init; }

    [Key("A shell command line that receives the program and its arguments as $@.")]
    public string? Shell { get; init; }

    [Key("Arguments that make the program print its version.")]
    public IReadOnlyList<string> Version { get; init; } = [];

    [Key("The format of {peers} and {others}.")]
    public PeersSection Peers { get; init; } = new();

    [Key("Node roles, by name. They are assigned in this order, starting with n0.")]
    public IReadOnlyDictionary<string, RoleSection> Roles { get; init; } = new Dictionary<string, RoleSection>();

    [Key("Helper processes to run alongside each node, as a map from name to command. Faults do not affect them.", Former = "beside")]
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Sidecars { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();

    [Key("A probe that succeeds once a node is serving and has caught up. By default, a node is ready when it accepts connections.")]
    public Probe Ready { get; init; } = new();

    [Key("Setup steps to run once all nodes are ready. Each is a probe that is retried until it succeeds.", Former = "once")]
    public IReadOnlyList<SetupStep> Setup { get; init; } = [];

    [Key("How to restart the cluster after all nodes were down, if the store cannot do that by itself.")]
    public BootstrapSection? Bootstrap { get; init; }

    [Key("The timeout in seconds for a node to become ready, and for each prepare and setup step.", Min = 1, Max = 3600)]
    public int Timeout { get; init; } = 30;

    /// <summary>The startup options common to all nodes, followed by the options of each role.</summary>
    public IEnumerable<NodeSection> Sections => Roles.Values.Prepend<NodeSection>(this);

    /// <summary>Returns a node's role, or an empty string if it has none.</summary>
    public string RoleOf(int node, int nodes) => Roles
        .Where(role => nodes >= role.Value.MinNodes && nodes <= role.Value.MaxNodes)
        .SelectMany(role => Enumerable.Repeat(role.Key, role.Value.Count)).ElementAtOrDefault(node) ?? "";

    /// <summary>Returns true if each role that loses nodes says how many it needs, and keeps that many.</summary>
    public bool RolesSurvive(IReadOnlyCollection<int> lost, int nodes) =>
        Enumerable.Range(0, nodes).GroupBy(node => RoleOf(node, nodes)).Where(role => role.Any(lost.Contains))
            .All(role => role.Except(lost).Count() >= Roles.GetValueOrDefault(role.Key)?.Needed);

    /// <summary>
    /// Returns a role's startup stage, which is the length of its chain of <c>after</c> dependencies.
    /// </summary>
    public int StageOf(string role) => Roles.GetValueOrDefault(role)?.After is { } before ? StageOf(before) + 1 : 0;

    public override void Check(JsonPart part)
    {
        base.Check(part);
        foreach (var (name, command) in Sidecars)
        {
            part["sidecars"]![name]!.Refuse(command.Count == 0, "must not be an empty command");
        }

        foreach (var (at, (name, role)) in Roles.Index())
        {
            part["roles"]![name]!["after"]?.Refuse(
                !Roles.Keys.Take(at).Contains(role.After), $"must name a role that is defined earlier, got '{role.After}'");
        }

        foreach (var step in part["setup"]?.AsList() ?? [])
        {
            step["nodes"]?.Refuse(
                !Roles.ContainsKey(step["nodes"]!.Text)
                && step["nodes"]!.Text.ToLowerInvariant() is not ("first" or "others" or "all"),
                $"must be 'first', 'others', 'all' or a role name; got '{step["nodes"]!.Text}'");
        }
    }
}

internal sealed record PeersSection : JsonSection
{
    [Key("The template for each entry in the peer list, such as {name}=http://{reach}. Default: {reach}.", IsShorthand = true)]
    public string Each { get; init; } = "{reach}";

    [Key("The template for a node's own entry in {peers}. Default: the same as 'each'.")]
    public string Self { get => field ?? Each; init; }

    [Key("The separator between nodes. Default: a comma.")]
    public string Separator { get; init; } = ",";
}

internal sealed record SetupStep : ClusterStep
{
    [Key("The nodes to run the step on: 'first' (default), 'others', 'all' or a role name.")]
    public string Nodes { get; init; } = "first";

    [Key("Runs the step as soon as all nodes are launched, for a store whose nodes are not ready without it.")]
    public bool BeforeReady { get; init; }

    [Key("The minimum cluster size for which this step runs.", Min = 1, Max = NodesSection.Limit)]
    public int MinNodes { get; init; }

    [Key("The maximum cluster size for which this step runs.", Min = 1, Max = NodesSection.Limit)]
    public int MaxNodes { get; init; } = NodesSection.Limit;

    [Key("With Docker's published ports, runs the command in the node's image and network, with the nodes' own addresses.")]
    public bool Inside { get; init; }

    public override void Check(JsonPart part)
    {
        base.Check(part);
        part.Refuse(Inside && Command.Count == 0, "must have a 'command' if it has 'inside'");
    }

    /// <summary>Returns the nodes as seen from where this step runs.</summary>
    public IReadOnlyList<NodePlace> ViewOf(IReadOnlyList<NodePlace> places) =>
        [.. places.Select(at => Inside && at.Forwarding?.Inside is { RunInContainer: not null } inside ? inside : at)];

    public IEnumerable<int> NodesOf(StartSection start, int nodes) =>
        Enumerable.Range(0, nodes >= MinNodes && nodes <= MaxNodes ? nodes : 0).Where(node =>
            start.Roles.ContainsKey(Nodes) ? start.RoleOf(node, nodes) == Nodes
            : Nodes.ToLowerInvariant() switch { "first" => node == 0, "others" => node > 0, _ => true });
}
