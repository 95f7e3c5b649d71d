using System.Text.Json.Serialization;

namespace Testbed.Workloads;

/// <summary>Says how much load a run offers over time.</summary>
[JsonDerivedType(typeof(Closed), "closed")]
[JsonDerivedType(typeof(Constant), "constant")]
[JsonDerivedType(typeof(Staged), "staged")]
public abstract record LoadShape
{
    public static LoadShape Max { get; } = new Closed();

    /// <summary>Returns a constant load, or a closed loop if the rate is infinite.</summary>
    public static LoadShape Of(double ratePerSecond) =>
        double.IsFinite(ratePerSecond) ? new Constant(ratePerSecond) : Max;

    /// <summary>
    /// True if operations begin on a schedule, whether or not the store keeps up. Otherwise the loop is closed.
    /// </summary>
    [JsonIgnore]
    public bool IsPaced => Peak is not null;

    /// <summary>The highest rate per second, or null if the store determines the rate.</summary>
    [JsonIgnore]
    public abstract double? Peak { get; }

    [JsonIgnore]
    public virtual double? Lowest => Peak;

    [JsonIgnore]
    public virtual double? Mean => Peak;

    /// <summary>The rate per second, if one number describes the load.</summary>
    [JsonIgnore]
    public double? FixedRate => HasStages ? null : Peak;

    [JsonIgnore]
    public virtual IReadOnlyList<LoadStage>? Stages => null;

    [JsonIgnore]
    public bool HasStages => Stages is not null;

    /// <summary>The time that the stages take.</summary>
    [JsonIgnore]
    public long DurationNanos => Stages?.Sum(stage => stage.DurationNs) ?? 0;

    /// <summary>True if the load lasts as long as the run. <see cref="Within"/> then fits its last stage.</summary>
    [JsonIgnore]
    public bool IsOpenEnded => Stages is null or [.., { DurationNs: 0 }];

    /// <summary>Returns the load of a run with the given times.</summary>
    public virtual LoadShape Within(long warmupNanos, long durationNanos) => this;

    /// <summary>True if the rate comes down somewhere, so that the store can recover from the higher rate.</summary>
    [JsonIgnore]
    public bool HasSpike => Stages is { } stages
        && (stages.Any(stage => stage.ToPerSecond < stage.FromPerSecond)
            || stages.Zip(stages.Skip(1)).Any(pair => pair.Second.FromPerSecond < pair.First.ToPerSecond));

    /// <summary>Returns the mean number of operations that are due in the given time from the start.</summary>
    public abstract double OperationsIn(long nanos);

    /// <summary>Returns the mean time from the start until the given number of operations was due.</summary>
    public abstract double NanosFor(double operations);

    /// <summary>Returns the rate per second at the given time from the start, if the load is paced.</summary>
    public virtual double? RateAt(long nanos) => Peak;

    /// <summary>Returns the arrivals of a load that <see cref="IsPaced"/>.</summary>
    public abstract ArrivalSchedule CreateSchedule(ArrivalKind arrival, ulong seed);

    /// <summary>Each client sends its next operation after a response, so no operation is ever due.</summary>
    public sealed record Closed : LoadShape
    {
        [JsonIgnore]
        public override double? Peak => null;

        public override double OperationsIn(long nanos) => 0;

        public override double NanosFor(double operations) => double.PositiveInfinity;

        public override ArrivalSchedule CreateSchedule(ArrivalKind arrival, ulong seed) =>
            throw new InvalidOperationException("a closed loop has no schedule");
    }

    /// <param name="Rate">The operations per second.</param>
    public sealed record Constant(double Rate) : LoadShape
    {
        [JsonIgnore]
        public override double? Peak => Rate;

        public override double OperationsIn(long nanos) => Rate * (nanos / 1e9);

        public override double NanosFor(double operations) => operations / Rate * 1e9;

        public override ArrivalSchedule CreateSchedule(ArrivalKind arrival, ulong seed) =>
            arrival == ArrivalKind.Constant ? ArrivalSchedule.Constant(Rate) : ArrivalSchedule.Poisson(Rate, seed);
    }

    /// <summary>
    /// The rate follows stages. The warm-up has the first rate, and the last rate continues if a run is extended.
    /// </summary>
    public sealed record Staged(IReadOnlyList<LoadStage> Stages, long WarmupNanos = 0) : LoadShape
    {
        public override IReadOnlyList<LoadStage> Stages { get; } = Stages;

        [JsonIgnore]
        public override double? Peak => Stages.Max(stage => stage.Peak);

        [JsonIgnore]
        public override double? Lowest => Stages.Min(stage => Math.Min(stage.FromPerSecond, stage.ToPerSecond));

        [JsonIgnore]
        public override double? Mean => Stages.Sum(stage => stage.Operations) / (DurationNanos / 1e9);

        public override Staged Within(long warmupNanos, long durationNanos)
        {
            if (!IsOpenEnded)
            {
                return this with { WarmupNanos = warmupNanos };
            }

            var last = Stages[^1] with { DurationNs = Math.Max(1, durationNanos - DurationNanos) };
            return new Staged([.. Stages.SkipLast(1), last], warmupNanos);
        }

        public override double OperationsIn(long nanos)
        {
            var operations = Stages[0].FromPerSecond * (Math.Min(nanos, WarmupNanos) / 1e9);
            var left = Math.Max(0, nanos - WarmupNanos);
            foreach (var stage in Stages)
            {
                var part = Math.Min(left, stage.DurationNs);
                operations += stage.OperationsIn(part);
                left -= part;
            }

            return operations + (Stages[^1].ToPerSecond * (left / 1e9));
        }

        public override double NanosFor(double operations)
        {
            var left = operations - (Stages[0].FromPerSecond * (WarmupNanos / 1e9));
            if (left < 0)
            {
                return operations / Stages[0].FromPerSecond * 1e9;
            }

            // This runs for every arrival, and an enumerator would allocate.
            var start = WarmupNanos;
            for (var i = 0; i < Stages.Count; i++)
            {
                var stage = Stages[i];
                var all = stage.Operations;
                if (left < all)
                {
                    return start + stage.NanosFor(left);
                }

                left -= all;
                start += stage.DurationNs;
            }

            var last = Stages[^1].ToPerSecond;
            return last > 0 ? start + (left / last * 1e9) : double.PositiveInfinity;
        }

        public override double? RateAt(long nanos)
        {
            var left = Math.Max(0, nanos - WarmupNanos);
            foreach (var stage in Stages)
            {
                if (left < stage.DurationNs)
                {
                    return stage.RateAt(left);
                }

                left -= stage.DurationNs;
            }

            return Stages[^1].ToPerSecond;
        }

        public override ArrivalSchedule CreateSchedule(ArrivalKind arrival, ulong seed) =>
            ArrivalSchedule.Varying(this, arrival, seed);
    }
}
