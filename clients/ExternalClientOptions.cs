using Testbed.Clients.Http;

namespace Testbed.Clients;

/// <summary>How to reach an external store. Placeholders are already expanded.</summary>
public sealed record ExternalClientOptions
{
    /// <summary>The environment variable that identifies the processes of a client program.</summary>
    public const string ProgramVariable = "TESTBED_CLIENT_PROCESS";

    /// <summary>The setting that has the engine give gets <see cref="Client.KvOperation.ReadsReplica"/>.</summary>
    public const string ReplicaReadsSetting = "replica_reads";

    /// <summary>host:port that clients use, in node order.</summary>
    public required IReadOnlyList<string> Nodes { get; init; }

    /// <summary>host:port by which the nodes know each other, in node order; empty: not known.</summary>
    public IReadOnlyList<string> Peers { get; init; } = [];

    /// <summary>Further lists of host:port by which a redirect may name the nodes, each in node order.</summary>
    public IReadOnlyList<IReadOnlyList<string>> Aliases { get; init; } = [];

    /// <summary>For each further port that the description names, such as sentinel: host:port of all nodes.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Ports { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>The requests of a client of kind http; null for other kinds.</summary>
    public HttpApi? Http { get; init; }

    /// <summary>Tells a client of kind http where to send writes, and is disposed by it. Null: to any node.</summary>
    public ILeaderProbe? Leader { get; init; }

    /// <summary>
    /// The node that the client stays with, also through faults. Only what that node refuses because of its role
    /// goes on to another. Null: the client chooses, and fails over.
    /// </summary>
    public int? PinnedNode { get; init; }

    /// <summary>The pinned node alone, or all.</summary>
    public IReadOnlyList<string> OwnNodes => PinnedNode is { } node ? [Nodes[node]] : Nodes;

    /// <inheritdoc cref="Client.KvClientOptions.Isolation"/>
    public string? Isolation { get; init; }

    /// <inheritdoc cref="Client.KvClientOptions.MaxValueBytes"/>
    public long? MaxValueBytes { get; init; }

    /// <summary>Whether bytes may be the beginning of one of the workload's values, without its end.</summary>
    public Func<byte[], bool> IsIncomplete { get; init; } = _ => false;

    /// <summary>Maximum operations outstanding.</summary>
    public int MaxInFlight { get; init; } = 4096;

    /// <summary>Chooses which node is asked first.</summary>
    public required ulong Seed { get; init; }

    /// <summary>The client program, by path or found on PATH; null where the kind has none.</summary>
    public string? Program { get; init; }

    public IReadOnlyList<string> Arguments { get; init; } = [];

    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>Where relative paths of certificates begin.</summary>
    public string Directory { get; init; } = ".";

    /// <summary>Takes secrets out of what a store or a program says, before it is reported.</summary>
    public Func<string, string> Redact { get; init; } = text => text;
}

/// <summary>No client can be made of the options; the message is one line that says what to do.</summary>
public sealed class ExternalClientException(string message) : Exception(message);
