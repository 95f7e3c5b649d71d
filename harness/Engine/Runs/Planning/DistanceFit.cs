using Testbed.Faults;
using Testbed.Harness.Runs.Specs;
using Testbed.Reports;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.Planning;

/// <summary>The options of a run, with the defaults fitted to the distance of its store.</summary>
/// <param name="Notes">The lines that tell the user, before anything is loaded, what was measured and changed.</param>
internal sealed record DistanceFit(RunOptions Options, IReadOnlyList<string> Notes)
{
    /// <summary>A default timeout leaves an operation this many times its time on the network.</summary>
    private const int TimeoutFactor = 4;

    /// <summary>
    /// The share of the pool's capacity that a fitted rate uses. The capacity follows from the shortest round trip, and
    /// operations under load take longer.
    /// </summary>
    private const double RateShare = 0.75;

    public static DistanceFit Of(RunOptions options)
    {
        if (options.Context.Distance is not { } distance)
        {
            return new DistanceFit(options, []);
        }

        var workload = WorkloadChoice.Resolve(options, Environment.CurrentDirectory).Spec;
        var roundTrip = Units.Micros(distance.RoundTrip.TotalMicroseconds);
        var fit = new DistanceFit(options, []).WithTimeout(distance, workload).WithLoad(workload, roundTrip);

        // The summary repeats the changes and the warnings.
        var cluster = fit.Options.Cluster with { Notes = [.. fit.Options.Cluster.Notes, .. fit.Notes] };
        return new DistanceFit(
            fit.Options.With(fit.Options.Context with { RunningCluster = cluster }),
            [$"the round trip to the store is {roundTrip}", .. fit.Notes]);
    }

    /// <summary>Rounds down to two significant digits.</summary>
    private static double Rounded(double rate)
    {
        var unit = Math.Pow(10, Math.Max(0, Math.Floor(Math.Log10(rate)) - 1));
        return Math.Max(1, Math.Floor(rate / unit) * unit);
    }

    private DistanceFit WithTimeout(Distance distance, WorkloadSpec workload)
    {
        var trips = workload.HasTransactions ? ConnectionPlan.TripsOf(Options, workload) : 1;
        var nanos = (long)Math.Ceiling(TimeoutFactor * trips * distance.Farthest.TotalSeconds) * 1_000_000_000;
        if (nanos <= Options.TimeoutNanos || Options.Spec.IsExplicit(Flags.Timeout))
        {
            return this;
        }

        return new DistanceFit(
            Options.With(Options.Spec.Derive(Flags.Timeout, nanos)),
            [.. Notes, $"the timeout is raised to {DurationText.Format(nanos)}, because the store is far away"]);
    }

    private DistanceFit WithLoad(WorkloadSpec workload, string roundTrip)
    {
        var plan = ConnectionPlan.Of(Options, workload);
        if (Options.Shape is not LoadShape.Open { Peak: var rate })
        {
            return plan.Shortage is null ? this : Noting(
                $"WARNING: {Units.Count(Options.Clients, "client")} must share connections, because {plan.Shortage}");
        }

        if (rate <= plan.MaxRate || plan.Shortage is null)
        {
            return this;
        }

        var fitting = Rounded(RateShare * plan.MaxRate);
        var why = $"{Units.Rate(rate)} needs more connections at a round trip of {roundTrip}, and {plan.Shortage}";
        if (Options.Spec.IsExplicit(Flags.Rate) || !Options.Context.IsSingle)
        {
            return Noting($"WARNING: the rate of {why}, or use --rate {(long)fitting}");
        }

        return new DistanceFit(Options.With(Options.Spec.Derive(Flags.Rate, fitting)), Notes)
            .Noting($"the rate is lowered to {Units.Rate(fitting)}: the default of {why}");
    }

    private DistanceFit Noting(string note) => this with { Notes = [.. Notes, note] };
}
