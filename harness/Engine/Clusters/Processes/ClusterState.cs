using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Testbed.Harness.Systems;
using Testbed.Harness.Systems.External;
using Testbed.Operations;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// The state file of a cluster that outlives the harness: enough to find, ask, restart and end exactly its
/// processes.
/// </summary>
internal sealed record ClusterState
{
    public const string CurrentSchema = SchemaName + "1";

    private const string SchemaName = "testbed.cluster/";

    public string Schema { get; init; } = CurrentSchema;

    /// <summary>
    /// Name that tells its nodes' data from another cluster's; null: started by a version that gave none.
    /// </summary>
    public string? Cluster { get; init; }

    /// <summary>When it was started, ISO 8601 UTC.</summary>
    public required string StartedUtc { get; init; }

    public required string Strategy { get; init; }

    /// <summary>The file that describes an external store; every command reads it again.</summary>
    public string? Description { get; init; }

    /// <summary>What the <see cref="ProcessMark"/>s of its processes begin with; null: not known.</summary>
    public string? Marks { get; init; }

    public required int DataElements { get; init; }
    public required string Durability { get; init; }

    /// <summary>
    /// What was said for the options that systems have of their own; in the file each has its own line.
    /// </summary>
    [JsonIgnore]
    public SystemSettings Settings { get; init; } = SystemSettings.None;

    public required ulong Seed { get; init; }

    /// <summary>The node program; null for the one next to the harness, or that of the description.</summary>
    public string? NodeProgram { get; init; }

    [JsonPropertyName("log_folder")]
    public required string LogDirectory { get; init; }

    [JsonPropertyName("data_folder")]
    public required string DataDirectory { get; init; }

    /// <summary>The directory around both was there before the cluster, and stays.</summary>
    [JsonPropertyName("is_users_folder")]
    public bool IsUsersDirectory { get; init; }

    /// <summary>Its nodes and clients speak TLS.</summary>
    public bool Tls { get; init; }

    /// <summary>The first so many nodes founded the cluster; 0: all.</summary>
    public int Founders { get; init; }

    /// <summary>The nodes in order.</summary>
    public required IReadOnlyList<MemberState> Members { get; init; }

    /// <summary>The directory around logs and data; keeps a copy of this file.</summary>
    [JsonIgnore]
    public string DirectoryPath => Path.GetDirectoryName(DataDirectory) ?? DataDirectory;

    /// <summary>Directory of the certificate that nodes and clients show each other; null: no TLS.</summary>
    [JsonIgnore]
    public string? Certificates => Tls ? CertificatesIn(DirectoryPath) : null;

    /// <summary>A node that ends forgets.</summary>
    [JsonIgnore]
    public bool IsVolatile => DurabilityWords.Parse(Durability) == Operations.Durability.Memory;

    /// <summary>What the nodes hold outlives their processes, and lies there.</summary>
    [JsonIgnore]
    public bool HasKeptData => !IsVolatile && Directory.Exists(DataDirectory);

    [JsonIgnore]
    public SystemDescription System =>
        (Description is null ? KnownSystems.Of(Strategy) : ExternalSystems.Load(Description)).WithProgram(NodeProgram);

    /// <summary>How messages name it: <c>raft (3 nodes)</c>, <c>ecc (5,3)</c>.</summary>
    [JsonIgnore]
    public string Shape => System.NameOf(
        new ClusterLayout(Members.Count(m => !m.Removed), DataElements, SystemSettings.None));

    /// <summary>True while any of its nodes runs.</summary>
    [JsonIgnore]
    public bool IsUp => Enumerable.Range(0, Members.Count).Any(node => PidOf(node) > 0);

    /// <summary>In the order in which <see cref="ProcessHost"/> gives them out; 0: not chosen yet.</summary>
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
        System = System is var system && system.MorePorts.Count == (Members[0].Ports?.Count ?? 0) ? system
            : throw new UsageException(
                $"{Description} has changed its ports since the cluster was started; revert the change, or run: harness cluster down"),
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

        // A command asks once, and its first call takes long.
        ProbeTimeout = TimeSpan.FromSeconds(2),
    };

    /// <summary>The process of a node; null while it is down.</summary>
    public NodeProcess? Find(int node)
    {
        try
        {
            return PidOf(node) is > 0 and var pid
                ? new NodeProcess($"n{node}", Process.GetProcessById(pid), LogOf(node), MarkOf(node)) : null;
        }
        catch (ArgumentException)
        {
            // It has ended just now.
            return null;
        }
    }

    /// <summary>Of its first process that lives, which may be a daemon that the first one left; 0: none.</summary>
    public int PidOf(int node) => Members[node].IsAlive ? Members[node].Pid
        : Members[node].Pid > 0 && MarkOf(node) is { } mark && new ProcessTree(0, mark).Look() is [var first, ..]
            ? first.Pid : 0;

    /// <summary>Kills what is left once the nodes have ended, such as their sidecars.</summary>
    public void EndRest() => (Marks is null ? null : Reaper.Start("", Marks))?.Dispose();

    public string LogOf(int node) => Path.Combine(LogDirectory, $"n{node}.log");

    /// <summary>Where the state lies unless said otherwise.</summary>
    public static string DefaultPath()
    {
        var root = Environment.GetEnvironmentVariable("XDG_STATE_HOME");
        root = !string.IsNullOrEmpty(root) ? root
            : OperatingSystem.IsWindows()
            ? Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData)
            : Path.Combine(
                Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".local", "state");
        return Path.Combine(root, "testbed", "cluster.json");
    }

    /// <summary>
    /// Reads a state file; null when there is none. Throws <see cref="ClusterStartException"/> when it is not
    /// one, or one of another version.
    /// </summary>
    public static ClusterState? Load(string path)
    {
        try
        {
            // The form first: of a later one only its name is known.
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
    /// Writes it, whole or not at all, and a copy beside the data. Throws <see cref="UsageException"/> for a
    /// system that only another version knows: what was said for its options would be lost.
    /// </summary>
    public void Save(string path)
    {
        _ = System;
        var lines = JsonSerializer.SerializeToNode(this, ClusterStateJson.Default.ClusterState)!.AsObject();
        foreach (var option in KnownSystems.Options)
        {
            // Also those of other systems: earlier versions miss a line that is not there.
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
    /// Where the copy lies in a cluster's directory: with it the directory alone can be taken up.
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

/// <summary>One node of a state file; pid 0 when it is down on purpose.</summary>
/// <param name="Address">host:port of its gRPC.</param>
/// <param name="Metrics">host:port of its metrics; null: none.</param>
/// <param name="Start">When that process began, as the system tells it.</param>
/// <param name="Joins">
/// It does not found the cluster but joins it: added later, or its data were removed.
/// </param>
/// <param name="Removed">It was taken out of the cluster; its number and address wait for a new one.</param>
internal sealed record MemberState(
    string Address, string? Metrics, int Pid, string? Start, bool Joins = false, bool Removed = false)
{
    /// <summary>The further ports of an external store, in the order of its description.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<int>? Ports { get; init; }

    /// <summary>One that has not run yet, at ports that <paramref name="port"/> gives.</summary>
    public static MemberState New(SystemDescription system, Func<int> port) => new(
        Processes.Ports.Loopback(port()), system.UsesBundledNode ? Processes.Ports.Loopback(port()) : null, 0, null)
    {
        Ports = system.UsesBundledNode ? null : [.. system.MorePorts.Select(_ => port())],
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
