namespace Testbed.Results;

/// <summary>
/// The writes that each used a new connection. They are in the history and its check, but in no latency or outage.
/// </summary>
/// <param name="Attempted">Includes the writes of the warm-up, and those that found no server.</param>
/// <param name="Requests">The requests that they sent during the measurement.</param>
/// <param name="Connections">The connections that they opened during the measurement.</param>
public sealed record FreshWriteMetrics(long Attempted, long Acknowledged, long Requests, long Connections)
{
    /// <summary>Their part of <see cref="CheckMetrics.LostWrites"/>, or null if it is unknown.</summary>
    public long? Lost { get; init; }
}
