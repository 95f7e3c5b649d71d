using System.Text.Json.Serialization;

namespace Testbed.Workloads;

/// <summary>A part of a load in which the rate is constant, or changes linearly.</summary>
/// <param name="DurationNs">The length, or 0 for a last stage that takes the rest of the run.</param>
public sealed record LoadStage(double FromPerSecond, double ToPerSecond, long DurationNs)
{
    [JsonIgnore]
    public bool IsRamp => FromPerSecond != ToPerSecond;

    [JsonIgnore]
    public double Peak => Math.Max(FromPerSecond, ToPerSecond);

    [JsonIgnore]
    public double Operations => OperationsIn(DurationNs);

    public double RateAt(long nanos) => FromPerSecond + ((ToPerSecond - FromPerSecond) * nanos / DurationNs);

    /// <summary>Returns the mean number of operations that are due in the given time from the stage's start.</summary>
    public double OperationsIn(long nanos) => (FromPerSecond + RateAt(nanos)) / 2 * (nanos / 1e9);

    /// <summary>The inverse of <see cref="OperationsIn"/>.</summary>
    public double NanosFor(double operations)
    {
        // A ramp from 0 would divide 0 by 0.
        if (operations == 0)
        {
            return 0;
        }

        // This form of the quadratic formula stays accurate if the slope is small or zero.
        var slope = (ToPerSecond - FromPerSecond) / (DurationNs / 1e9);
        var rate = Math.Sqrt(Math.Max(0, (FromPerSecond * FromPerSecond) + (2 * slope * operations)));
        return 2 * operations / (FromPerSecond + rate) * 1e9;
    }
}
