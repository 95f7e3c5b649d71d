using System.Text.Json;
using System.Text.Json.Serialization;
using Testbed.Log;
using Testbed.Node.Cores;
using Testbed.Operations;

namespace Testbed.Node.Disk;

/// <summary>
/// Whose a data directory is, and in which formats it is written. Lies in the directory as <c>node.json</c>,
/// for people as well; written before any record, so that whatever lies there is known to be this node's.
/// </summary>
internal sealed record DirectoryIdentity
{
    public const string FileName = "node.json";

    /// <summary>Why a directory of level <c>memory</c> is not taken at another one, and what to do.</summary>
    public const string IsOver = "what it had ended with its process, an empty --data begins anew";

    /// <summary>Why a directory with a log is not taken at level <c>memory</c>.</summary>
    public const string HidesLog = "level memory would leave aside what is stored there";

    private const string CurrentSchema = "testbed.node/1";

    public string Schema { get; init; } = CurrentSchema;

    /// <summary>Name of the cluster; null while nobody gave one.</summary>
    public string? Cluster { get; init; }

    public required int Node { get; init; }
    public required string Strategy { get; init; }

    /// <summary>Nodes that founded the cluster: of a coded one all n.</summary>
    public required int Founders { get; init; }

    /// <summary>Data elements k; 0 where nodes keep copies.</summary>
    public required int DataElements { get; init; }

    /// <summary>The level of the last start.</summary>
    public required string Durability { get; init; }

    /// <summary>Versions of what is stored, by name; empty at level <c>memory</c>.</summary>
    public required SortedDictionary<string, int> Formats { get; init; }

    [JsonIgnore]
    public bool IsVolatile => DurabilityWords.Parse(Durability) == Operations.Durability.Memory;

    /// <summary>What a node with these options makes of its directory.</summary>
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

    /// <summary>Versions of all that a node with this core stores, by name.</summary>
    public static SortedDictionary<string, int> FormatsOf(CoreDescription core) =>
        new(core.Formats.ToDictionary()) { ["log"] = WriteAheadLog.Format };

    /// <summary>
    /// Reads a file's text. Throws <see cref="DirectoryRefusedException"/> when it is damaged or of another
    /// version.
    /// </summary>
    public static DirectoryIdentity Parse(string text)
    {
        try
        {
            // The form first: of another version only its name is known.
            using var json = JsonDocument.Parse(text, new JsonDocumentOptions
            {
                AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip,
            });
            var schema = json.RootElement.GetProperty("schema").GetString();
            return schema != CurrentSchema
                ? throw new DirectoryRefusedException(
                    $"holds a {FileName} of the form '{schema}', this program reads '{CurrentSchema}': "
                    + DirectoryRefusedException.OtherVersion)
                : json.Deserialize(DirectoryIdentityJson.Default.DirectoryIdentity) ?? throw new JsonException();
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new DirectoryRefusedException(
                $"holds a damaged {FileName}, so that it is not known whose it is: restore that file, or "
                + "remove it if you are sure");
        }
    }

    public string ToText() =>
        JsonSerializer.Serialize(this, DirectoryIdentityJson.Default.DirectoryIdentity) + "\n";

    /// <summary>
    /// Throws <see cref="DirectoryRefusedException"/> unless the node that is <paramref name="asked"/> for may
    /// go on with this directory. Levels os and fsync write the same, and a directory without a cluster's
    /// name takes one.
    /// </summary>
    public void Admit(DirectoryIdentity asked)
    {
        var advice = Strategy != asked.Strategy ? "name another --data"
            : Node != asked.Node ? "is the order of the directories right?"
            : DataElements != asked.DataElements || (HasFixedMembers && Founders != asked.Founders)
                ? $"nodes and code of an {Strategy} cluster are fixed"
            : Founders > asked.Founders ? $"name all {Founders} founders in --nodes, removed ones too"
            : Founders < asked.Founders
                ? $"--founders {Founders} says that the further nodes join, see `harness cluster add`"
            : Cluster is not null && asked.Cluster is not null && Cluster != asked.Cluster
                ? "name another --data"
            : IsVolatile != asked.IsVolatile ? IsVolatile ? IsOver : HidesLog
            : null;
        if (advice is not null)
        {
            throw new DirectoryRefusedException($"holds {this}; asked for was {asked}: {advice}");
        }

        foreach (var (name, version) in Formats)
        {
            if (asked.Formats.GetValueOrDefault(name) is var ours && ours != version)
            {
                throw new DirectoryRefusedException(
                    $"holds {name} of format {version}, this program reads "
                    + $"{(ours > 0 ? $"format {ours}" : "none")}: {DirectoryRefusedException.OtherVersion}");
            }
        }
    }

    private bool HasFixedMembers => KnownCores.Find(Strategy) is { KeepsMembers: not null };

    public override string ToString()
    {
        var shape = KnownCores.Find(Strategy)?.ShapeOf(Founders, DataElements) ?? Strategy;
        return $"n{Node} of {shape} at level {Durability}"
            + (Cluster is null ? "" : $" in cluster '{Cluster}'");
    }
}

/// <summary>
/// The directory is not this node's, or not this program's to read; the message goes on after its path.
/// Nothing was written there.
/// </summary>
internal sealed class DirectoryRefusedException(string message) : Exception(message)
{
    /// <summary>What to do with a directory of another version.</summary>
    public const string OtherVersion =
        "start the version of testbed-node that wrote it, or name another --data";
}

[JsonSourceGenerationOptions(WriteIndented = true, NewLine = "\n", RespectNullableAnnotations = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(DirectoryIdentity))]
internal sealed partial class DirectoryIdentityJson : JsonSerializerContext;
