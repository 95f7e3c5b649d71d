using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Workloads;

namespace Testbed.Harness.Planning;

/// <summary>Fits the defaults of a run to the distance of its store.</summary>
internal static class DistanceFit
{
    /// <summary>A default timeout leaves an operation this many times its time on the network.</summary>
    private const int TimeoutFactor = 4;

    /// <summary>
    /// The share of the pool's capacity that a fitted rate uses. The capacity follows from the shortest round trip, and
    /// operations under load take longer.
    /// </summary>
    private const double RateShare = 0.75;

    public static Adjustment? OfTimeout(Distance distance, StoreFacts store, LoadSettings load, WorkloadSpec workload)
    {
        var trips = workload.HasTransactions ? ConnectionPlan.TripsOf(load, store, workload) : 1;
        var nanos = (long)Math.Ceiling(TimeoutFactor * trips * distance.Farthest.TotalSeconds) * 1_000_000_000;
        if (nanos <= load.TimeoutNanos || load.IsTimeoutChosen)
        {
            return null;
        }

        return Adjustment.Of(Flags.Timeout, nanos,
            $"the timeout is raised to {DurationText.Format(nanos)}, because the store is far away");
    }

    /// <param name="isSingle">False in a series, whose runs must have equal loads.</param>
    public static Adjustment? OfLoad(
        Distance distance, StoreFacts store, LoadSettings load, WorkloadSpec workload, bool isSingle)
    {
        var plan = ConnectionPlan.Of(load, store, workload);
        if (plan.Shortage is null)
        {
            return null;
        }

        if (load.Shape.Peak is not { } rate)
        {
            return new Adjustment(
                $"WARNING: {Units.Count(load.Clients, "client")} must share connections, because {plan.Shortage}");
        }

        if (rate <= plan.MaxRate)
        {
            return null;
        }

        var fitting = Rounded(RateShare * plan.MaxRate);
        var roundTrip = Units.Micros(distance.RoundTrip.TotalMicroseconds);
        var why = $"{Units.Rate(rate)} needs more connections at a round trip of {roundTrip}, and {plan.Shortage}";
        if (load.IsRateChosen || !isSingle)
        {
            return new Adjustment($"WARNING: the rate of {why}, or use --rate {(long)fitting}");
        }

        return Adjustment.Of(Flags.Rate, LoadShape.Of(fitting),
            $"the rate is lowered to {Units.Rate(fitting)}: the default of {why}");
    }

    /// <summary>Rounds down to two significant digits.</summary>
    private static double Rounded(double rate)
    {
        var unit = Math.Pow(10, Math.Max(0, Math.Floor(Math.Log10(rate)) - 1));
        return Math.Max(1, Math.Floor(rate / unit) * unit);
    }
}
