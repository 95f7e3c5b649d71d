using System.Text.Json.Serialization;

namespace Testbed.Judging;

/// <summary>A threshold, with the number of the candidate's runs that missed it.</summary>
public sealed record GateThreshold(string Limit, int Missed, int Runs)
{
    /// <summary>
    /// True if the threshold limits outages or data loss. Two violations then fail it, however many other runs pass.
    /// </summary>
    [JsonIgnore]
    public bool IsOfIncidents { get; init; }

    /// <summary>
    /// True if most runs violated the threshold, or at least two did for a threshold on outages or data loss.
    /// </summary>
    public bool IsMissed => 2 * Missed > Runs || (IsOfIncidents && Missed >= 2);
}
