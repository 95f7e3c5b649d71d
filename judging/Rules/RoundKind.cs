using System.Text.Json;
using System.Text.Json.Serialization;

namespace Testbed.Judging;

/// <summary>The purpose of a round in a comparison or gate. A round runs each compared configuration once.</summary>
[JsonConverter(typeof(RoundKindConverter))]
public enum RoundKind
{
    /// <summary>Provides the main metrics. Standalone runs also have this kind.</summary>
    Main,

    /// <summary>
    /// Warms up the harness and tests whether the compared clusters can share the machine. It is not used as a sample.
    /// </summary>
    Trial,

    /// <summary>Kills and restarts nodes. Used when the main rounds run without faults.</summary>
    Kill,

    /// <summary>A closed loop saturates the store.</summary>
    Saturation,

    /// <summary>
    /// Runs the store without interruption for longer, to reveal effects that short, time-sliced rounds hide.
    /// </summary>
    Soak,

    /// <summary>Kills the leader. A gate's other kill rounds kill only followers.</summary>
    LeaderKill,

    /// <summary>A closed loop saturates the store over many connections.</summary>
    Connections,

    /// <summary>
    /// A closed loop makes many times the writes of a soak round, so that a leak stands out from the heap's own growth.
    /// </summary>
    Leak,
}

public sealed class RoundKindConverter()
    : JsonStringEnumConverter<RoundKind>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
