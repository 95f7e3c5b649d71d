using Testbed.Evaluation;
using Testbed.Workloads;

namespace Testbed.Harness.Options;

/// <summary>
/// The value of <c>--rate 50%</c>. A search for the peak replaces it with a number before any run begins. Until then,
/// it is checked and planned like the default rate.
/// </summary>
/// <param name="Percent">The rate as a percentage of the peak throughput.</param>
internal sealed record PeakShare(double Percent) : LoadShape
{
    private static readonly LoadShape StandIn = Of(Flags.DefaultRate);

    public override double? Peak => StandIn.Peak;

    /// <summary>Returns the rate, with only the two digits that a short search can support.</summary>
    public LoadShape Of(FoundPeak peak) => Of(Units.RoughRate(peak.Goodput * Percent / 100));

    public override double OperationsIn(long nanos) => StandIn.OperationsIn(nanos);

    public override double NanosFor(double operations) => StandIn.NanosFor(operations);

    public override ArrivalSchedule CreateSchedule(ArrivalKind arrival, ulong seed) =>
        throw new InvalidOperationException("the peak must be found before a share of it is offered");
}

/// <summary>The goodput per second of a closed loop, and a number of clients beyond which it hardly rises.</summary>
internal sealed record FoundPeak(double Goodput, int Clients);
