using Testbed.Clients;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

internal sealed record ClientSection : HttpSection
{
    [Key("The client protocol. Use 'exec' for your own client program, or 'embedded' if that program also contains the store.", IsShorthand = true)]
    public required ClientKind Kind { get; init; }

    [Key("For 'exec' clients: the program that talks to the store.")]
    public string? Program { get; init; }

    [Key("Arguments for the client program.")]
    public IReadOnlyList<string> Arguments { get; init; } = [];

    [Key("For 'exec' clients: a bundled example, such as zookeeper_kv.py, whose text is passed as the last argument.")]
    public string? Example { get; init; }

    [Key("Client-specific settings, such as 'user' and 'password'.")]
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    [Key("For 'exec' and 'embedded' clients: whether the program supports scans.")]
    public bool Scans { get; init; }

    public bool ReadsReplicas => bool.TryParse(ReplicaReads, out var isOn) && isOn;

    private string? ReplicaReads => Settings
        .FirstOrDefault(said => JsonPart.Plain(said.Key) == JsonPart.Plain(ExternalClientOptions.ReplicaReadsSetting))
        .Value;

    /// <summary>
    /// Returns the expanded settings under their canonical names, regardless of their spelling in the file.
    /// </summary>
    public Dictionary<string, string> Expand(NodeValues values, string beginning = "") => (
        from name in Kind.Settings
        join said in Settings on JsonPart.Plain(name) equals JsonPart.Plain(said.Key)
        where name.StartsWith(beginning, StringComparison.Ordinal)
        select (name, values.Expand(said.Value))).ToDictionary();

    public IReadOnlyList<string> ExpandArguments(NodeValues values) =>
        Example is null ? values.Expand(Arguments) : [.. values.Expand(Arguments), ExternalSystems.ExampleOf(Example)!];

    public override void Check(JsonPart part)
    {
        _ = part["settings"]?.Allowing([.. Kind.Settings]);
        part.Refuse(!bool.TryParse(ReplicaReads ?? "false", out _), "setting 'replica_reads' must be true or false");
        part["example"]?.Refuse(!Kind.NeedsProgram, "applies only to 'exec' clients");
        part["example"]?.Refuse(ExternalSystems.ExampleOf(Example!) is null, "must be one of " + string.Join(", ", ExternalSystems.Examples));
        CheckRequests(part, Kind.HasDescribedRequests);
        part.Refuse(Kind.HasDescribedRequests && ReadsReplicas && LocalRead is null, "requires 'local_read' when 'replica_reads' is true");
        part["scans"]?.Refuse(!Kind.NeedsProgram && !Kind.IsEmbedded, "applies only to 'exec' and 'embedded' clients");
        (part["program"] ?? part["arguments"])?.Refuse(Kind.IsEmbedded, "belongs in \"start\", because an embedded store has no separate client program");
        part.Refuse(Kind.NeedsProgram && Program is null,
            "requires 'program', the client executable; 'harness systems show dictionary.json' prints an example");
    }
}
