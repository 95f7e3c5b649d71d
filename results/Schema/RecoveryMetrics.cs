using System.Text.Json;
using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>The outcome of a spike or a fault, from the best to the worst. The names are stored in files.</summary>
[JsonConverter(typeof(RecoveryStateConverter))]
public enum RecoveryState
{
    /// <summary>Goodput and latency stayed normal, so there was nothing to recover from.</summary>
    Unnoticed,

    Recovered,

    /// <summary>Unknown: service was not normal, but the machine's disturbances can explain that.</summary>
    Disturbed,

    /// <summary>Unknown: the load ended too soon.</summary>
    TooShort,

    /// <summary>Unknown: the run did not see normal service first.</summary>
    NoBaseline,

    /// <summary>Goodput or latency did not come back, and the run did not record which.</summary>
    NotRecovered,

    /// <summary>Goodput came back, but latency did not.</summary>
    LatencyHigh,

    GoodputDown,
}

/// <summary>The recovery from one spike or fault. Times are on the run's clock.</summary>
/// <param name="FaultId">The fault, or null for a spike.</param>
/// <param name="StartNs">The start of the spike or fault.</param>
/// <param name="FromNs">The time from which the recovery counts: the end of the overload, or the fault's start.</param>
/// <param name="ObservedNs">How long the load went on after the overload had ended, or the node was back.</param>
/// <param name="TookNs">The time until normal service began. Null if it did not, or if that is unknown.</param>
public sealed record RecoveryMetrics(
    int? FaultId, long StartNs, long FromNs, long ObservedNs, RecoveryState State, long? TookNs)
{
    /// <summary>How long a store must be observed, with a grace period, to say that it did not recover.</summary>
    public const long MinObservedNanos = 7_000_000_000;

    /// <summary>The shortest time before the first fault or spike that can serve as a baseline.</summary>
    public const long MinBaselineNanos = 1_000_000_000;

    /// <summary>
    /// The time that the recovery took at least, if the machine's disturbances are not held against the store. Null if
    /// they make no difference.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? UndisturbedNs { get; init; }

    /// <summary>
    /// True if the overload may have ended before <see cref="FromNs"/>. While requests fail, a load that is still too
    /// high looks the same as the backlog of an earlier one.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayBeLonger { get; init; }

    /// <summary>
    /// The time that the recovery took at least, if the load paused while requests still failed, or service was normal
    /// only briefly before the next incident. <see cref="TookNs"/> is then only an upper bound. Otherwise null.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? AtLeastNs { get; init; }

    /// <summary>The figure that was not normal in the last 5 s of a failed recovery. Null before 0.10.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Shortfall? Shortfall { get; init; }

    [JsonIgnore]
    public bool HasFailed =>
        State is RecoveryState.NotRecovered or RecoveryState.LatencyHigh or RecoveryState.GoodputDown;

    [JsonIgnore]
    public bool IsKnown => TookNs is not null || HasFailed;

    /// <summary>Returns the worst recovery, or null if there is none.</summary>
    public static RecoveryMetrics? Worst(IEnumerable<RecoveryMetrics> recoveries) =>
        recoveries.MaxBy(each => (each.State, each.TookNs));

    /// <summary>Converts the recovery from a spike to the entry of <see cref="Summary.Spikes"/>.</summary>
    public SpikeMetrics ToSpike() => new(
        StartNs, FromNs, ObservedNs, TookNs, IsKnown,
        IsGoodputBack: TookNs is not null || State == RecoveryState.LatencyHigh);
}

internal sealed class RecoveryStateConverter()
    : JsonStringEnumConverter<RecoveryState>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
