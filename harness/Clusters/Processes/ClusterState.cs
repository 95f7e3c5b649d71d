using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// The state file of a cluster that outlives the harness. It holds everything needed to identify, query, restart and
/// stop the cluster's processes.
/// </summary>
internal sealed record ClusterState
{
    public const string CurrentSchema = SchemaName + "1";

    private const string SchemaName = "testbed.cluster/";

    public string Schema { get; init; } = CurrentSchema;

    /// <summary>
    /// The id that distinguishes this cluster's data from another's. Null in files from older versions.
    /// </summary>
    public string? Cluster { get; init; }

    /// <summary>The cluster's start time in UTC, in ISO 8601 format.</summary>
    public required string StartedUtc { get; init; }

    public required string Strategy { get; init; }

    /// <summary>
    /// The path of the store description file for an external store. Each CLI command reloads the file.
    /// </summary>
    public string? Description { get; init; }

    /// <summary>The prefix of the cluster's <see cref="ProcessMark"/>s, or null if it is unknown.</summary>
    public string? Marks { get; init; }

    public required int DataElements { get; init; }
    public required string Durability { get; init; }

    /// <summary>The values of system-specific options. Each is stored as a top-level property in the file.</summary>
    [JsonIgnore]
    public SystemSettings Settings { get; init; } = SystemSettings.None;

    public required ulong Seed { get; init; }

    /// <summary>The node program, or null for the bundled program or the one in the store description.</summary>
    public string? NodeProgram { get; init; }

    [JsonPropertyName("log_folder")]
    public required string LogDirectory { get; init; }

    [JsonPropertyName("data_folder")]
    public required string DataDirectory { get; init; }

    /// <summary>
    /// True if the parent of the log and data directories existed beforehand, and so must not be deleted.
    /// </summary>
    [JsonPropertyName("is_users_folder")]
    public bool IsUsersDirectory { get; init; }

    /// <summary>True if the nodes and clients use TLS.</summary>
    public bool Tls { get; init; }

    /// <summary>True if the nodes require a generated login. False for data from a release before 0.12.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasLogin { get; init; }

    /// <summary>The number of nodes that bootstrapped the cluster, or 0 for all.</summary>
    public int Founders { get; init; }

    /// <summary>The cluster's nodes, ordered by node index.</summary>
    public required IReadOnlyList<MemberState> Members { get; init; }

    /// <summary>The parent of the log and data directories. It also holds a copy of the state file.</summary>
    [JsonIgnore]
    public string DirectoryPath => Path.GetDirectoryName(DataDirectory) ?? DataDirectory;

    /// <summary>
    /// The directory that contains the TLS certificate shared by the nodes and clients, or null if TLS is disabled.
    /// </summary>
    [JsonIgnore]
    public string? Certificates => Tls ? CertificatesIn(DirectoryPath) : null;

    /// <summary>The directory that holds the generated login, if the cluster has one.</summary>
    [JsonIgnore]
    public string LoginDirectory => Path.Combine(DirectoryPath, "login");

    /// <summary>True if a node loses its data when it exits.</summary>
    [JsonIgnore]
    public bool IsVolatile => DurabilityWords.Parse(Durability) == Operations.Durability.Memory;

    /// <summary>True if the nodes persist their data and the data directory exists.</summary>
    [JsonIgnore]
    public bool HasKeptData => !IsVolatile && Directory.Exists(DataDirectory);

    [JsonIgnore]
    public SystemDescription System =>
        (Description is null ? KnownSystems.Of(Strategy) : ExternalSystems.Load(Description)).WithProgram(NodeProgram);

    [JsonIgnore]
    public SystemDescription SystemWithLogin => HasLogin ? System.WithLogin(LoginDirectory) : System;

    /// <summary>The cluster's display name, such as <c>raft (3 nodes)</c> or <c>ecc (5,3)</c>.</summary>
    [JsonIgnore]
    public string Shape => System.NameOf(
        new ClusterLayout(Members.Count(m => !m.Removed), DataElements, SystemSettings.None));

    /// <summary>True if any node is running.</summary>
    [JsonIgnore]
    public bool IsUp => Enumerable.Range(0, Members.Count).Any(node => PidOf(node) > 0);

    /// <summary>All ports, in the order that <see cref="ProcessHost"/> assigns them. An unassigned port is 0.</summary>
    [JsonIgnore]
    public IReadOnlyList<int> Ports =>
    [
        .. Members.Select(member => Processes.Ports.Of(member.Address)),
        .. Members.Select(member => member.Metrics).OfType<string>().Select(Processes.Ports.Of),
        .. Members.SelectMany(member => member.Ports ?? []),
    ];

    public ClusterState WithPorts(IReadOnlyList<int> ports) => this with
    {
        Members = [.. Members.Select((member, node) => member with
        {
            Address = Processes.Ports.Loopback(ports[node]),
            Metrics = member.Metrics is null ? null : Processes.Ports.Loopback(ports[Members.Count + node]),
            Ports = member.Ports is { Count: var count }
                ? [.. ports.TakeLast((Members.Count - node) * count).Take(count)] : null,
        })],
    };

    public ClusterOptions ForCluster() => new()
    {
        Strategy = Strategy,
        System = SystemWithLogin is var system && system.Launcher.MorePorts.Count == (Members[0].Ports?.Count ?? 0)
            ? system : throw new UsageException(
                $"the ports in {Description} have changed since the cluster was started; revert the change, or run: harness cluster down"),
        Nodes = Members.Count,
        Founders = Founders,
        DataElements = DataElements,
        Settings = Settings,
        Durability = DurabilityWords.Parse(Durability)
            ?? throw new UsageException($"this version does not support the durability level '{Durability}'"),
        LogDirectory = LogDirectory,
        DataDirectory = DataDirectory,
        Certificates = Certificates,
        Metrics = Members.All(member => member.Metrics is not null),
        NodeProgram = NodeProgram,
        Seed = Seed,

        // Use a long timeout, because a CLI command probes only once and the first request in a new process is slow.
        ProbeTimeout = TimeSpan.FromSeconds(2),
    };

    /// <summary>Returns a node's process, or null if the node is down.</summary>
    public NodeProcess? Find(int node)
    {
        try
        {
            return PidOf(node) is > 0 and var pid
                ? new NodeProcess($"n{node}", Process.GetProcessById(pid), LogOf(node), MarkOf(node)) : null;
        }
        catch (ArgumentException)
        {
            // The process has just exited.
            return null;
        }
    }

    /// <summary>
    /// Returns the pid of the node's first live process, which may be a daemon forked by the original one. Returns 0 if
    /// there is none.
    /// </summary>
    public int PidOf(int node) => Members[node].IsAlive ? Members[node].Pid
        : Members[node].Pid > 0 && MarkOf(node) is { } mark && new ProcessTree(0, mark).Look() is [var first, ..]
            ? first.Pid : 0;

    /// <summary>Kills any processes that remain after the nodes have exited, such as sidecars.</summary>
    public void EndRest() => (Marks is null ? null : Reaper.Start("", Marks))?.Dispose();

    public string LogOf(int node) => Path.Combine(LogDirectory, $"n{node}.log");

    /// <summary>Returns the default path of the state file.</summary>
    public static string DefaultPath() => Path.Combine(UserDirectories.State, "cluster.json");

    /// <summary>
    /// Returns the settings with which a client logs in to the user's long-lived cluster. Returns none unless that
    /// cluster is up, has a generated login, and owns all of the addresses.
    /// </summary>
    public static IReadOnlyDictionary<string, string> LoginAt(IReadOnlyList<string> addresses)
    {
        ClusterState? state = null;
        try
        {
            state = Load(DefaultPath());
        }
        catch (Exception e) when (e is ClusterStartException or IOException or UnauthorizedAccessException)
        {
            // A broken state file must not stop a run against another store.
        }

        var own = state?.Ports.SelectMany(port => new[] { Processes.Ports.Loopback(port), $"localhost:{port}" }) ?? [];
        if (state is not { HasLogin: true, IsUp: true } || addresses.Count == 0 || addresses.Except(own).Any())
        {
            return new Dictionary<string, string>();
        }

        var file = state.SystemWithLogin.File;
        var password = file?.Variables.GetValueOrDefault(Logins.Password);
        return file?.CommonClientSettings().Where(setting => setting.Value == password).ToDictionary() ?? [];
    }

    /// <summary>
    /// Reads a state file, or returns null if it does not exist. Throws <see cref="ClusterStartException"/> if the file
    /// is invalid or has a different schema version.
    /// </summary>
    public static ClusterState? Load(string path)
    {
        try
        {
            // Check the schema first, because the other properties may differ in a newer version.
            using var json = JsonDocument.Parse(File.ReadAllText(path));
            var schema = json.RootElement.GetProperty("schema").GetString() ?? "";
            return schema == CurrentSchema
                ? json.Deserialize(ClusterStateJson.Default.ClusterState)! with
                {
                    Settings = SettingsIn(json.RootElement),
                }
                : throw new ClusterStartException(schema.StartsWith(SchemaName, StringComparison.Ordinal)
                    ? $"{path} has the schema {schema}, but this program reads {CurrentSchema}; use the version of "
                        + "harness that wrote it"
                    : NotOne(path));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new ClusterStartException(NotOne(path));
        }
    }

    /// <summary>
    /// Writes the state file atomically, plus a copy next to the data. Throws <see cref="UsageException"/> if this
    /// version does not know the system, because its option values would be lost.
    /// </summary>
    public void Save(string path)
    {
        var lines = JsonSerializer.SerializeToNode(this, ClusterStateJson.Default.ClusterState)!.AsObject();
        foreach (var option in System.Options)
        {
            lines[option.Key] = Settings[option] is not { } value ? null
                : option.Words.Count > 0 ? value : long.Parse(value, CultureInfo.InvariantCulture);
        }

        var text = JsonSerializer.SerializeToUtf8Bytes(lines, ClusterStateJson.Default.JsonObject);
        Write(path, text);
        if (Directory.Exists(DirectoryPath))
        {
            Write(CopyIn(DirectoryPath), text);
        }
    }

    /// <summary>
    /// Returns the path of the state file's copy, which allows resuming a cluster from its directory alone.
    /// </summary>
    public static string CopyIn(string directory) => Path.Combine(directory, "cluster.json");

    public static string CertificatesIn(string directory) => Path.Combine(directory, "tls");

    private string? MarkOf(int node) =>
        Marks is not null && OperatingSystem.IsLinux() ? ProcessMark.Of(Marks, node, sidecar: 0) : null;

    private static SystemSettings SettingsIn(JsonElement lines)
    {
        var settings = SystemSettings.None;
        foreach (var option in KnownSystems.Options)
        {
            var value = lines.TryGetProperty(option.Key, out var line) ? line.ToString() : "";
            settings = settings.With(option, value.Length == 0 || value == option.Default ? null : value);
        }

        return settings;
    }

    private static string NotOne(string path) =>
        $"{path} is not a cluster state file; remove it if no cluster is up";

    private static void Write(string path, byte[] text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path)) ?? ".");
        var partial = path + ".partial";
        File.WriteAllBytes(partial, text);
        File.Move(partial, path, overwrite: true);
    }
}

/// <summary>A node's entry in the state file. The pid is 0 if the node was stopped on purpose.</summary>
/// <param name="Address">The host:port of the node's gRPC endpoint.</param>
/// <param name="Metrics">The host:port of the metrics endpoint, or null if there is none.</param>
/// <param name="Start">The process start time, as reported by the OS.</param>
/// <param name="Joins">True if the node joins an existing cluster, because it was added later or its data was
/// deleted.</param>
/// <param name="Removed">True if the node was removed. A new node can reuse its number and address.</param>
internal sealed record MemberState(
    string Address, string? Metrics, int Pid, string? Start, bool Joins = false, bool Removed = false)
{
    /// <summary>
    /// The additional ports of an external store, in the order in which the store description lists them.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<int>? Ports { get; init; }

    /// <summary>Creates the entry for a new node, calling <paramref name="port"/> to allocate each port.</summary>
    public static MemberState New(SystemDescription system, Func<int> port) => new(
        Processes.Ports.Loopback(port()), system.BuiltIn is null ? null : Processes.Ports.Loopback(port()),
        0, null)
    {
        Ports = system.BuiltIn is not null ? null : [.. system.Launcher.MorePorts.Select(_ => port())],
    };

    [JsonIgnore]
    public bool IsAlive => Pid > 1 && Start is not null && ProcessIdentity.IsAlive(Pid, Start);

    [JsonIgnore]
    public MemberState Down => this with { Pid = 0, Start = null };
}

[JsonSourceGenerationOptions(WriteIndented = true, NewLine = "\n",
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(ClusterState))]
[JsonSerializable(typeof(JsonObject))]
internal sealed partial class ClusterStateJson : JsonSerializerContext;
