using System.Text.Json;
using System.Text.Json.Serialization;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>The method that a store uses to store a value redundantly across nodes.</summary>
public enum Redundancy
{
    /// <summary>Each node holds a copy.</summary>
    Replication,

    /// <summary>Each node holds one element of an (n,k) erasure code.</summary>
    ErasureCoding,
}

/// <summary>The properties of the system under test that reports need.</summary>
public sealed record SystemFacts
{
    public required string Title { get; init; }
    public bool IsLinearizable { get; init; }

    /// <summary>
    /// The system's declared guarantees. They are not stored in the manifest, because the summary records which were
    /// checked.
    /// </summary>
    [JsonIgnore]
    public Promises Promises { get => field ?? (IsLinearizable ? Promises.Linearizable : Promises.Nothing); init; }

    /// <summary>Whether the system uses replication or erasure coding.</summary>
    [JsonPropertyName("is_coded")]
    [JsonConverter(typeof(RedundancyJson))]
    public Redundancy Redundancy { get; init; }

    /// <summary>True if the system has a leader and cannot serve requests without one.</summary>
    public bool HasLeader { get; init; }

    /// <summary>True if the reports have formulas that predict the system's storage and network usage.</summary>
    public bool IsPredicted { get; init; }

    /// <summary>True if the nodes do not report bytes stored and sent, so those metrics are empty.</summary>
    public bool HidesStored { get; init; }

    /// <summary>True if each node stores only a subset of the keys.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSharded { get; init; }

    /// <summary>
    /// True if the system has no readiness probe, so the harness knows only that a restarted node accepts connections.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HidesCatchUp { get; init; }

    /// <summary>The declared election timeout as text for reports, or null if it is unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ElectionTimeout { get; init; }

    /// <summary>Caveats for comparing this system with others, or null if there are none.</summary>
    public string? Notes { get; init; }

    /// <summary>Infers the facts for an older manifest that records only the system's name.</summary>
    public static SystemFacts OfName(string strategy) => strategy switch
    {
        "raft" => new() { Title = "Raft", IsLinearizable = true, HasLeader = true, IsPredicted = true },
        "ecc" => new()
        {
            Title = "ECC", IsLinearizable = true, Redundancy = Redundancy.ErasureCoding, IsPredicted = true,
        },
        _ => new() { Title = strategy },
    };
}

/// <summary>Serializes erasure coding as true and replication as false.</summary>
internal sealed class RedundancyJson : JsonConverter<Redundancy>
{
    public override Redundancy Read(
        ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetBoolean() ? Redundancy.ErasureCoding : Redundancy.Replication;

    public override void Write(Utf8JsonWriter writer, Redundancy value, JsonSerializerOptions options) =>
        writer.WriteBooleanValue(value == Redundancy.ErasureCoding);
}
