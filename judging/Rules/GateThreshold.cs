using System.Text.Json.Serialization;

namespace Testbed.Judging;

/// <summary>A threshold, with the number of the candidate's runs that missed it.</summary>
/// <param name="Runs">The number of runs that judged it.</param>
public sealed record GateThreshold(string Limit, int Missed, int Runs)
{
    /// <summary>
    /// True if the threshold limits outages or data loss. A minority of the runs can then fail it.
    /// </summary>
    [JsonIgnore]
    public bool IsOfIncidents { get; init; }

    /// <summary>The number of further runs that could not judge the threshold.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Unjudged { get; init; }

    /// <summary>True if the threshold is met even if every run that could not judge it had missed it.</summary>
    [JsonIgnore]
    public bool IsMet => !(this with { Missed = Missed + Unjudged, Runs = Runs + Unjudged }).IsMissed;

    /// <summary>
    /// True if most runs violated the threshold. For outages or data loss, two violations suffice unless they are rare:
    /// the longer a gate runs, the more likely the machine itself causes two outages.
    /// </summary>
    public bool IsMissed => 2 * Missed > Runs || (IsOfIncidents && Missed >= 2 && EventCount.RarePairs * Missed > Runs);
}
