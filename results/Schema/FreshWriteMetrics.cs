using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>
/// The writes that each used a new connection. They are in the history and its check, but in no latency, and they have
/// outages of their own.
/// </summary>
/// <param name="Attempted">Includes the writes of the warm-up, and those that found no server.</param>
/// <param name="Requests">The requests that they sent during the measurement.</param>
/// <param name="Connections">The connections that they opened during the measurement.</param>
public sealed record FreshWriteMetrics(long Attempted, long Acknowledged, long Requests, long Connections)
{
    /// <summary>Their part of <see cref="CheckMetrics.LostWrites"/>, or null if it is unknown.</summary>
    public long? Lost { get; init; }

    /// <summary>The periods in which all of them failed, in order. Null if there were none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<FreshOutage>? Outages { get; init; }
}

/// <summary>Consecutive writes over new connections that failed.</summary>
/// <param name="EndNs">The start of the last one. A write that hangs says nothing about the time after that.</param>
/// <param name="HasEnded">False if no later write succeeded.</param>
public sealed record FreshOutage(long StartNs, long EndNs, long Failed, bool HasEnded)
{
    /// <inheritdoc cref="Outage.HiddenNs"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long HiddenNs { get; init; }

    /// <inheritdoc cref="Outage.IsLowerBound"/>
    [JsonIgnore]
    public bool IsLowerBound => !HasEnded || HiddenNs > 0;

    [JsonIgnore]
    public long LengthNs => EndNs - StartNs;
}
