using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>
/// The figure by which service was not normal. It is the goodput, the typical p99, or the longest of too many stalls;
/// the other figures are null.
/// </summary>
/// <param name="Kind">One of <see cref="KindNames"/>, or null if the figure covers all operations.</param>
public sealed record Shortfall(string? Kind)
{
    public double? GoodputPerSecond { get; init; }

    public double? ExpectedPerSecond { get; init; }

    /// <summary>The median of the windows' p99 latencies.</summary>
    public double? TypicalP99Us { get; init; }

    /// <summary>The same before the first fault or spike. Null if no operation of the kind was answered then.</summary>
    public double? BaselineP99Us { get; init; }

    public double? LongestStallUs { get; init; }

    [JsonIgnore]
    public bool IsOfGoodput => GoodputPerSecond is not null;
}
