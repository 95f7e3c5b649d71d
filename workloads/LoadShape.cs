using System.Text.Json.Serialization;

namespace Testbed.Workloads;

/// <summary>Says how much load a run offers over time.</summary>
[JsonDerivedType(typeof(Closed), "closed")]
[JsonDerivedType(typeof(Constant), "constant")]
public abstract record LoadShape
{
    public static LoadShape Max { get; } = new Closed();

    /// <summary>Returns a constant load, or a closed loop if the rate is infinite.</summary>
    public static LoadShape Of(double ratePerSecond) =>
        double.IsFinite(ratePerSecond) ? new Constant(ratePerSecond) : Max;

    /// <summary>Each client sends its next operation after a response, so the store determines the rate.</summary>
    public sealed record Closed : LoadShape;

    /// <summary>Operations begin on a schedule, whether or not the store keeps up.</summary>
    public abstract record Open : LoadShape
    {
        /// <summary>The highest rate per second. Connections and the pacer must be able to carry it.</summary>
        [JsonIgnore]
        public abstract double Peak { get; }

        /// <summary>Returns the mean number of operations that are due in the given time from the start.</summary>
        public abstract double OperationsIn(long nanos);

        /// <summary>Returns the mean time from the start until the given number of operations was due.</summary>
        public abstract double NanosFor(long operations);

        public abstract ArrivalSchedule CreateSchedule(ArrivalKind arrival, ulong seed);
    }

    /// <param name="Rate">The operations per second.</param>
    public sealed record Constant(double Rate) : Open
    {
        [JsonIgnore]
        public override double Peak => Rate;

        public override double OperationsIn(long nanos) => Rate * (nanos / 1e9);

        public override double NanosFor(long operations) => operations / Rate * 1e9;

        public override ArrivalSchedule CreateSchedule(ArrivalKind arrival, ulong seed) =>
            arrival == ArrivalKind.Constant ? ArrivalSchedule.Constant(Rate) : ArrivalSchedule.Poisson(Rate, seed);
    }
}
