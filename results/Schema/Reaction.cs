using System.Text.Json;
using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>The ways in which a store can react to a fault, from least to most severe.</summary>
[JsonConverter(typeof(ReactionConverter))]
public enum ReactionKind
{
    /// <summary>The nodes restarted and caught up, and no response revealed the damage.</summary>
    Healed,
    RefusedToStart,
    Crashed,
    LostWrites,
    ServedWrongData,

    /// <summary>Corrupt data spread to a node that the fault had not damaged.</summary>
    SpreadWrongData,
}

/// <summary>A store's reaction to a disk fault, or a crash under any fault.</summary>
/// <param name="Nodes">The nodes that showed the reaction. Empty if it applies to the whole cluster.</param>
/// <param name="Fault">The kind of fault that preceded the reaction.</param>
/// <param name="Detail">A clause that describes the observation. May be empty.</param>
public sealed record Reaction(ReactionKind Kind, IReadOnlyList<string> Nodes, string Fault, string Detail = "")
{
    /// <summary>
    /// True if the node stopped although it should have survived the fault, which makes the run invalid. Incorrect
    /// responses are checked separately, against the store's guarantees.
    /// </summary>
    public bool IsUnfair { get; init; }

    /// <summary>
    /// True if the node failed to start while another fault was active, but started on a later attempt.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeededOthers { get; init; }

    /// <summary>The last log lines of the node that exited.</summary>
    public IReadOnlyList<string> LastLines { get; init; } = [];

    [JsonIgnore]
    public bool IsStop => Kind is ReactionKind.RefusedToStart or ReactionKind.Crashed;

    [JsonIgnore]
    public string Verb => Kind switch
    {
        ReactionKind.Healed => "healed",
        ReactionKind.RefusedToStart => "refused to start",
        ReactionKind.Crashed => "crashed",
        ReactionKind.LostWrites => "lost acknowledged writes",
        ReactionKind.ServedWrongData => "served wrong data",
        _ => "spread wrong data",
    };

    /// <summary>Converts a crash or a refusal to start into a cause for the verdict.</summary>
    public Cause ToCause()
    {
        var violation = Kind == ReactionKind.Crashed ? CauseKind.Crashed : CauseKind.RefusedToStart;
        return new Cause(IsUnfair ? violation : CauseKind.AllowedStop, ToString())
        {
            Node = Nodes is [var node, ..] ? node : null,
        };
    }

    /// <summary>Returns text such as <c>n0 refused to start after corrupt: exit code 1</c>.</summary>
    public override string ToString() => (Kind == ReactionKind.SpreadWrongData ? $"the store {Verb} to {Who}" : $"{Who} {Verb}")
        + $" after {Fault}{(Detail.Length == 0 ? "" : ": " + Detail)}";

    private string Who => Nodes.Count == 0 ? "the store" : string.Join(", ", Nodes);
}

internal sealed class ReactionConverter()
    : JsonStringEnumConverter<ReactionKind>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
