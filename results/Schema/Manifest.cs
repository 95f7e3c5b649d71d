using System.Text.Json.Serialization;
using Testbed.Workloads;

namespace Testbed.Results;

/// <summary>
/// The contents of <c>manifest.json</c>: everything needed to repeat a run and to decide whether two runs are
/// comparable.
/// </summary>
public sealed record Manifest
{
    /// <summary>The key in <see cref="ClusterFacts"/> of a run whose latencies include a relay in Kubernetes.</summary>
    public const string RelayFact = "relay";

    [JsonIgnore]
    public bool HasRelay => ClusterFacts.ContainsKey(RelayFact);

    public string Schema { get; init; } = "testbed.manifest/1";

    public required string RunId { get; init; }

    /// <summary>The start time in UTC, in ISO 8601 format.</summary>
    public required string StartedUtc { get; init; }

    public required IReadOnlyList<string> Argv { get; init; }

    /// <summary>
    /// The arguments that reproduce the run if some options came from a file, environment variables or an earlier run.
    /// Null if <see cref="Argv"/> is sufficient.
    /// </summary>
    public IReadOnlyList<string>? Arguments { get; init; }

    /// <summary>
    /// The requested values of each option, keyed by its name without dashes. Runs made by commits 2abd54a and b8afb92
    /// lack this field and are reproduced from their arguments.
    /// </summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>>? Spec { get; init; }

    /// <summary>
    /// The source of each option that was not given on the command line: an environment variable, a file and line, or
    /// an earlier run. Keys are option names such as <c>--rate</c>.
    /// </summary>
    public IReadOnlyDictionary<string, string> OptionSources
    {
        get => field ?? new Dictionary<string, string>();
        init;
    }

    /// <summary>
    /// The environment variables that were set and that affect the harness, the nodes, their runtime or the container
    /// engine. Since 0.12.0, each value but the node program's path is a <see cref="Fingerprint"/>.
    /// </summary>
    public IReadOnlyDictionary<string, string> Environment
    {
        get => field ?? new Dictionary<string, string>();
        init;
    }

    public required IReadOnlyDictionary<string, string> Options { get; init; }

    /// <summary>The run's <see cref="RunSetup"/>, without default values. Null for runs made before 0.11.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Setup { get; init; }

    /// <summary>Labels for finding the run.</summary>
    public IReadOnlyList<string> Labels { get => field ?? []; init; }

    /// <summary>Name of the system that was under test, such as <c>raft</c>.</summary>
    public required string Strategy { get; init; }

    /// <summary>The properties of the system under test. Runs made by commit 2abd54a record only its name.</summary>
    public SystemFacts SystemFacts { get => field ?? SystemFacts.OfName(Strategy); init; }

    public required int Nodes { get; init; }

    /// <summary>Data elements k (ECC); 1 for Raft.</summary>
    public required int DataElements { get; init; }

    /// <summary>The number of node failures that reads and writes tolerate.</summary>
    public required int Tolerance { get; init; }

    /// <summary>Durability level: memory, os, fsync.</summary>
    public required string Durability { get; init; }

    /// <summary>Kind of cluster: process, docker, kubernetes, attach.</summary>
    public required string Cluster { get; init; }

    /// <summary>
    /// Details of the running cluster, such as engine, image, image_bytes and access. Empty for a process cluster.
    /// </summary>
    public IReadOnlyDictionary<string, string> ClusterFacts
    {
        get => field ?? new Dictionary<string, string>();
        init;
    }

    /// <summary>The configuration that an attached external store reported. Null for any other run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AttachedStore? Attached { get; init; }

    /// <summary>The user's containers that ran the nodes, in node order. Null for any other run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<NodeContainer>? Containers { get; init; }

    /// <summary>Returns false only if the store is known not to survive this many nodes being down.</summary>
    public bool MayTolerate(int down) =>
        Attached is { Tolerance: null } ? down < Nodes : down <= Tolerance;

    public required string Workload { get; init; }
    public required IReadOnlyDictionary<string, string> WorkloadProperties { get; init; }
    public required ulong Seed { get; init; }

    /// <summary>The kind of round in a comparison or gate. Null for a main round, and outside a series.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Round { get; init; }

    /// <summary>Offered rate in operations per second, or its mean over the stages; null for closed loop.</summary>
    public required double? OfferedRate { get; init; }

    /// <summary>The stages of the measurement's load, or null if it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<LoadStage>? Stages { get; init; }

    [JsonIgnore]
    public LoadShape Load => Stages is { Count: > 0 }
        ? new LoadShape.Staged(Stages) : LoadShape.Of(OfferedRate ?? double.PositiveInfinity);

    /// <summary>The node build: jit, readytorun, aot.</summary>
    public required string NodeBuild { get; init; }

    /// <summary>
    /// The erasure coding kernel of the clients, followed by that of the nodes if it differs. Null for Raft.
    /// </summary>
    public string? CodecKernel { get; init; }

    /// <summary>
    /// The commit that the nodes report they were built from, with the suffix <c>.changed</c> if there were uncommitted
    /// changes. It is "unknown" if they report none.
    /// </summary>
    public string NodeSource { get => field ?? "unknown"; init; }

    /// <summary>The commit that the nodes were built from, or null if they do not report it.</summary>
    [JsonIgnore]
    public string? KnownNodeSource => NodeSource is "" or "unknown" ? null : NodeSource;

    /// <summary>
    /// The commit of the repository that contains an external store's description or, failing that, the working
    /// directory. The suffix <c>.changed</c> marks uncommitted changes. Null if unknown.
    /// </summary>
    public string? StoreCommit { get; init; }

    /// <summary>Source commit of the harness, or "unknown".</summary>
    public required string Commit { get; init; }

    /// <summary>True when the work tree had changes.</summary>
    public required bool Dirty { get; init; }

    /// <summary>Versions: testbed, dotnet, os, ...</summary>
    public required IReadOnlyDictionary<string, string> Versions { get; init; }

    /// <summary>Machine: cpu, cores, memory_bytes, ...</summary>
    public required IReadOnlyDictionary<string, string> Machine { get; init; }

    /// <summary>The fault plan as JSON text, exactly as saved before the run.</summary>
    public string? FaultPlan { get; init; }
}
