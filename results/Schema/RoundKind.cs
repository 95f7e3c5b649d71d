using System.Text.Json;
using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>What a round of a comparison or gate is made for. A round is one run of every side.</summary>
[JsonConverter(typeof(RoundKindConverter))]
public enum RoundKind
{
    /// <summary>It gives the main metrics. A run outside any round is of this kind, too.</summary>
    Main,

    /// <summary>It warms the harness up and shows whether the sides can share the machine. It is no sample.</summary>
    Trial,

    /// <summary>Nodes are killed and restarted, while the main rounds are healthy.</summary>
    Kill,

    /// <summary>A closed loop saturates the store.</summary>
    Saturation,

    /// <summary>The store runs for a while in real time, which shows what short, sliced rounds hide.</summary>
    Soak,
}

internal sealed class RoundKindConverter()
    : JsonStringEnumConverter<RoundKind>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
