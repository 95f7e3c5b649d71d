using System.Text.Json;
using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>From the mildest up.</summary>
[JsonConverter(typeof(ReactionConverter))]
public enum ReactionKind
{
    /// <summary>The nodes came back and caught up, and no answer showed the damage.</summary>
    Healed,
    RefusedToStart,
    Crashed,
    LostWrites,
    ServedWrongData,

    /// <summary>Wrong data were seen on a node that was not damaged.</summary>
    SpreadWrongData,
}

/// <summary>What a store did after a fault of its disks, or that it crashed under any fault.</summary>
/// <param name="Nodes">Where it was seen; empty where that is the cluster as a whole.</param>
/// <param name="Fault">The kind of fault that came before.</param>
/// <param name="Detail">What was seen, as a clause; may be empty.</param>
public sealed record Reaction(ReactionKind Kind, IReadOnlyList<string> Nodes, string Fault, string Detail = "")
{
    /// <summary>A node had no reason to stop, which makes the run invalid. Answers are judged by promises.</summary>
    public bool IsUnfair { get; init; }

    /// <summary>The node gave up its start while another fault was in force, and started at a later try.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeededOthers { get; init; }

    /// <summary>Of the log of a node that ended.</summary>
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

    /// <summary>What a stop means for the verdict.</summary>
    public Cause ToCause()
    {
        var violation = Kind == ReactionKind.Crashed ? CauseKind.Crashed : CauseKind.RefusedToStart;
        return new Cause(IsUnfair ? violation : CauseKind.AllowedStop, ToString())
        {
            Node = Nodes is [var node, ..] ? node : null,
        };
    }

    /// <summary>Such as <c>n0 refused to start after corrupt: exit code 1</c>.</summary>
    public override string ToString() => (Kind == ReactionKind.SpreadWrongData ? $"the store {Verb} to {Who}" : $"{Who} {Verb}")
        + $" after {Fault}{(Detail.Length == 0 ? "" : ": " + Detail)}";

    private string Who => Nodes.Count == 0 ? "the store" : string.Join(", ", Nodes);
}

internal sealed class ReactionConverter()
    : JsonStringEnumConverter<ReactionKind>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
