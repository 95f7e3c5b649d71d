using System.Text.Json;
using System.Text.Json.Serialization;
using Testbed.Log;
using Testbed.Node.Cores;
using Testbed.Operations;

namespace Testbed.Node.Disk;

/// <summary>
/// Identifies the node that owns a data directory and the storage formats in use. It is stored in the directory as
/// human-readable <c>node.json</c>, and is written before any log record so that the owner of the data is always known.
/// </summary>
internal sealed record DirectoryIdentity
{
    public const string FileName = "node.json";

    /// <summary>
    /// The error text for opening a directory at a persistent durability level after it was used with <c>--durability
    /// memory</c>.
    /// </summary>
    public const string IsOver = "its data was never persisted; use an empty --data directory";

    /// <summary>The error text for using <c>--durability memory</c> with a directory that contains a log.</summary>
    public const string HidesLog = "'--durability memory' would ignore the stored data";

    private const string CurrentSchema = "testbed.node/1";

    public string Schema { get; init; } = CurrentSchema;

    /// <summary>The cluster name, or null if none has been set.</summary>
    public string? Cluster { get; init; }

    public required int Node { get; init; }
    public required string Strategy { get; init; }

    /// <summary>The number of initial members of the cluster. In ECC, all n nodes are initial members.</summary>
    public required int Founders { get; init; }

    /// <summary>The number of data elements, k, or 0 for full replication.</summary>
    public required int DataElements { get; init; }

    /// <summary>The durability level at the last start.</summary>
    public required string Durability { get; init; }

    /// <summary>The storage format versions by name. Empty if the durability level is <c>memory</c>.</summary>
    public required SortedDictionary<string, int> Formats { get; init; }

    [JsonIgnore]
    public bool IsVolatile => DurabilityWords.Parse(Durability) == Operations.Durability.Memory;

    /// <summary>Returns the identity of a node with these options.</summary>
    public static DirectoryIdentity Of(NodeOptions options) => new()
    {
        Cluster = options.Cluster,
        Node = options.Id.Index,
        Strategy = options.Core.Name,
        Founders = options.Founders,
        DataElements = options.DataElements,
        Durability = options.Durability.Word(),
        Formats = options.IsVolatile ? [] : FormatsOf(options.Core),
    };

    /// <summary>Returns the versions of all storage formats that a node with this core uses.</summary>
    public static SortedDictionary<string, int> FormatsOf(CoreDescription core) =>
        new(core.Formats.ToDictionary()) { ["log"] = WriteAheadLog.Format };

    /// <summary>
    /// Parses <c>node.json</c>. Throws <see cref="DirectoryRefusedException"/> if it is corrupt or has an unsupported
    /// schema.
    /// </summary>
    public static DirectoryIdentity Parse(string text)
    {
        try
        {
            // Check the schema first, because other versions may have different fields.
            using var json = JsonDocument.Parse(text, new JsonDocumentOptions
            {
                AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip,
            });
            var schema = json.RootElement.GetProperty("schema").GetString();
            return schema != CurrentSchema
                ? throw new DirectoryRefusedException(
                    $"holds a {FileName} with schema '{schema}', but this program reads '{CurrentSchema}': "
                    + DirectoryRefusedException.OtherVersion)
                : json.Deserialize(DirectoryIdentityJson.Default.DirectoryIdentity) ?? throw new JsonException();
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new DirectoryRefusedException(
                $"holds a damaged {FileName}, so its owner is unknown: restore that file, or "
                + "remove it if you are sure that the directory belongs to this node");
        }
    }

    public string ToText() =>
        JsonSerializer.Serialize(this, DirectoryIdentityJson.Default.DirectoryIdentity) + "\n";

    /// <summary>
    /// Throws <see cref="DirectoryRefusedException"/> unless the node described by <paramref name="asked"/> may use
    /// this directory. The durability levels <c>os</c> and <c>fsync</c> are compatible, and a directory without a
    /// cluster name accepts any name.
    /// </summary>
    public void Admit(DirectoryIdentity asked)
    {
        var advice = Strategy != asked.Strategy ? "use another --data directory"
            : Node != asked.Node ? "check that --id and --data match"
            : DataElements != asked.DataElements || (HasFixedMembers && Founders != asked.Founders)
                ? $"the node count and --data-elements of an existing {Strategy} cluster cannot be changed"
            : Founders > asked.Founders ? $"list all {Founders} initial members in --nodes, including removed ones"
            : Founders < asked.Founders
                ? $"pass --founders {Founders} so that the additional nodes join the existing cluster; see 'harness cluster add'"
            : Cluster is not null && asked.Cluster is not null && Cluster != asked.Cluster
                ? "use another --data directory"
            : IsVolatile != asked.IsVolatile ? IsVolatile ? IsOver : HidesLog
            : null;
        if (advice is not null)
        {
            throw new DirectoryRefusedException($"holds {this}, but the options specify {asked}: {advice}");
        }

        foreach (var (name, version) in Formats)
        {
            if (asked.Formats.GetValueOrDefault(name) is var ours && ours != version)
            {
                throw new DirectoryRefusedException(
                    $"uses version {version} of the '{name}' format, but this build "
                    + $"{(ours > 0 ? $"requires version {ours}" : "does not support that format")}: {DirectoryRefusedException.OtherVersion}");
            }
        }
    }

    private bool HasFixedMembers => KnownCores.Find(Strategy) is { KeepsMembers: not null };

    public override string ToString()
    {
        var shape = KnownCores.Find(Strategy)?.ShapeOf(Founders, DataElements) ?? Strategy;
        return $"n{Node} of {shape} with durability '{Durability}'"
            + (Cluster is null ? "" : $" in cluster '{Cluster}'");
    }
}

/// <summary>
/// Thrown when a data directory belongs to another node or has an unsupported format. The directory is left unchanged.
/// The message continues a sentence that begins with the directory's path.
/// </summary>
internal sealed class DirectoryRefusedException(string message) : Exception(message)
{
    /// <summary>The advice given for a directory written by another version.</summary>
    public const string OtherVersion =
        "start the version of testbed-node that wrote it, or use another --data directory";
}

[JsonSourceGenerationOptions(WriteIndented = true, NewLine = "\n", RespectNullableAnnotations = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(DirectoryIdentity))]
internal sealed partial class DirectoryIdentityJson : JsonSerializerContext;
