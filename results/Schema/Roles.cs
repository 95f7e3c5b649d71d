using System.Text.Json;
using System.Text.Json.Serialization;
using CsvHelper;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>Consecutive probes of one node that had the same result.</summary>
/// <param name="FirstNs">The time at which the first of them ended.</param>
/// <param name="LastNs">The time at which the last of them began, or <c>FirstNs</c> if that is later.</param>
public sealed record RoleSpan(string Node, NodeRole Role, long FirstNs, long LastNs)
{
    /// <summary>If two nodes claim to be the primary, the one with the higher term wins.</summary>
    public long? Term { get; init; }

    /// <summary>Distinguishes two servers from one server with two addresses. Empty if it is unknown.</summary>
    public string Identity { get; init; } = "";

    /// <summary>True if the span is no evidence against what the node said before.</summary>
    public bool IsSilent => Role is NodeRole.Unknown or NodeRole.Paused;

    /// <summary>True if the node holds data, and said that it is no primary.</summary>
    public bool IsDenial => Role is NodeRole.Replica or NodeRole.Fenced;
}

/// <summary>A row of <c>roles.csv</c>. See <see cref="RoleSpan"/>.</summary>
[CsvRecord]
public sealed partial record RoleRow(
    [CsvColumn("node")] string Node,
    [CsvColumn("role")] string Role,
    [CsvColumn("first_ns")] long FirstNs,
    [CsvColumn("last_ns")] long LastNs,
    [CsvColumn("term")] long? Term,
    [CsvColumn("identity")] string Identity)
{
    public static RoleRow Of(RoleSpan span) => new(
        span.Node, JsonNamingPolicy.SnakeCaseLower.ConvertName(span.Role.ToString()), span.FirstNs, span.LastNs,
        span.Term, span.Identity);

    /// <summary>A role that only a later release knows is read as unknown.</summary>
    public RoleSpan ToSpan()
    {
        var role = Enum.TryParse<NodeRole>(Role, ignoreCase: true, out var known) ? known : NodeRole.Unknown;
        return new RoleSpan(Node, role, FirstNs, LastNs) { Term = Term, Identity = Identity };
    }
}

/// <summary>A period in which two nodes of a store with one primary were both primary.</summary>
/// <param name="LengthNs">The time for which both said so. It excludes the time in which one did not answer.</param>
/// <param name="BothAcceptedWrites">True if the history proves that. False means that it is not known.</param>
public sealed record SplitBrain(
    IReadOnlyList<string> Nodes, long StartNs, long EndNs, long LengthNs, bool BothAcceptedWrites)
{
    /// <summary>The node that became a replica afterwards, and so dropped its writes. Null if neither did.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Deposed { get; init; }

    /// <summary>For how long that node acknowledged writes of the run that were lost. Null if none are known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? AcknowledgedNs { get; init; }

    /// <summary>For how long that node was a deposed primary. Null if its writes need other nodes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? ExposedNs { get; init; }

    /// <summary>True if the run's own writes show harm. Otherwise two nodes only claimed the role.</summary>
    [JsonIgnore]
    public bool DidHarm => BothAcceptedWrites || AcknowledgedNs is not null;
}

/// <summary>The number of a store's primaries. The names are stored, so never rename one.</summary>
[JsonConverter(typeof(LeadershipConverter))]
public enum Leadership
{
    /// <summary>The answers do not decide it, or the store has no primary that the run could see.</summary>
    Unknown,
    Normal,
    NoPrimary,
    TooManyPrimaries,
}

/// <summary>The state in which a run with faults left a user's store.</summary>
/// <param name="Primaries">The nodes that said that they are primary.</param>
/// <param name="Down">The nodes whose containers were stopped or paused.</param>
/// <param name="Silent">The other nodes that did not answer, although they had before.</param>
public sealed record FinalState(
    Leadership Leadership, IReadOnlyList<string> Primaries, IReadOnlyList<string> Down, IReadOnlyList<string> Silent)
{
    /// <summary>The former primaries that are read-only, and do not follow their successor.</summary>
    public IReadOnlyList<string> Detached { get => field ?? []; init; }

    [JsonIgnore]
    public bool NeedsAttention => Leadership is Leadership.NoPrimary or Leadership.TooManyPrimaries
        || Down.Count > 0 || Silent.Count > 0 || Detached.Count > 0;
}

internal sealed class LeadershipConverter()
    : JsonStringEnumConverter<Leadership>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
