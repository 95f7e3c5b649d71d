using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>
/// The writes beside the load, over new connections or over a kept one. They are in the history and its check, but in
/// no latency, and they have outages of their own.
/// </summary>
/// <param name="Attempted">Includes the writes of the warm-up, and those that found no server.</param>
/// <param name="Requests">The requests that they sent during the measurement.</param>
/// <param name="Connections">The connections that they opened during the measurement.</param>
public sealed record SideWriteMetrics(long Attempted, long Acknowledged, long Requests, long Connections)
{
    /// <summary>Their part of <see cref="CheckMetrics.LostWrites"/>, or null if it is unknown.</summary>
    public long? Lost { get; init; }

    /// <summary>The periods in which none of them succeeded, in order. Null if there were none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<SideOutage>? Outages { get; init; }
}

/// <summary>A period in which writes beside the load did not succeed.</summary>
/// <param name="EndNs">For new connections, the start of the last such write. One that hangs says nothing about the
/// time after that.</param>
/// <param name="Failed">For a kept connection, the writes that the server refused. It is 0 if a write waited.</param>
/// <param name="HasEnded">False if no later write succeeded.</param>
public sealed record SideOutage(long StartNs, long EndNs, long Failed, bool HasEnded)
{
    /// <inheritdoc cref="Outage.HiddenNs"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long HiddenNs { get; init; }

    /// <summary>True if the outage lasted until the run undid its fault, or gave up the connection.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasCutShort { get; init; }

    /// <inheritdoc cref="Outage.IsLowerBound"/>
    [JsonIgnore]
    public bool IsLowerBound => !HasEnded || HiddenNs > 0 || WasCutShort;

    [JsonIgnore]
    public long LengthNs => EndNs - StartNs;
}
