using System.Text.Json.Serialization;

namespace Testbed.Judging;

/// <summary>A threshold, with the number of the candidate's runs that missed it.</summary>
public sealed record GateThreshold(string Limit, int Missed, int Runs)
{
    /// <summary>True if the threshold limits outages or data loss, which good runs do not make up for.</summary>
    [JsonIgnore]
    public bool IsOfIncidents { get; init; }

    /// <summary>True if most runs missed the threshold, or an incident recurred. One miss may be chance.</summary>
    public bool IsMissed => 2 * Missed > Runs || (IsOfIncidents && Missed >= 2);
}
