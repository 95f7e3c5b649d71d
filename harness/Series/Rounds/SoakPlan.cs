using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Judging;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Rounds;

/// <summary>The plan for soak rounds: long runs without time slicing, optionally on a preconditioned store.</summary>
/// <param name="Nanos">The duration of the measurement phase.</param>
internal sealed record SoakPlan(long Nanos)
{
    public const long DefaultNanos = 30_000_000_000;
    public const long MaxPrecondition = 100_000;

    /// <summary>
    /// The maximum number of records to load when preconditioning a store. With only a thousand records, the data would
    /// be smaller than the segments that a memory allocator reserves.
    /// </summary>
    private const long MaxRecords = 10_000;

    /// <summary>
    /// The value size that the maximum record and operation counts assume. Both counts are scaled down for larger
    /// values.
    /// </summary>
    private const double UsualValueBytes = 1024;

    /// <summary>A leak round aims at this many times the operations of a soak round.</summary>
    private const double LeakMultiple = 10;

    private const long WarmupNanos = 1_000_000_000;
    private const long AfterKillNanos = 500_000_000;

    /// <summary>
    /// The schedule lag limit for soak rounds. It is higher than for short rounds, because a soak round is expensive to
    /// retry and its checks tolerate more noise.
    /// </summary>
    private const long MaxLagNanos = 100_000_000;

    /// <summary>Parses <c>--soak</c>. The minimum is 3 s, because nodes are sampled only about once a second.</summary>
    public static ValueForm<long> Form { get; } = Forms.Duration(zeroAllowed: true) with
    {
        Read = (text, directory) => Forms.Duration(zeroAllowed: true).Read(text, directory) switch
        {
            > 0 and < 3_000_000_000 => throw Forms.Wrong(text, "is too short; use at least 3s, or 0s to skip the soak round"),
            var nanos => nanos,
        },
    };

    /// <summary>Whether the store is loaded with extra records and preconditioned.</summary>
    public bool Ages { get; init; }

    /// <summary>
    /// Whether a node is killed at the end to measure recovery, provided that the data survives the kill.
    /// </summary>
    public bool Recovers { get; init; }

    /// <summary>
    /// Whether the compared configurations run concurrently. This halves the total time and exposes them to the same
    /// machine conditions.
    /// </summary>
    public bool IsSideBySide { get; init; }

    /// <summary>
    /// The operation budget for preconditioning: the number of operations that the slowest configuration completes in a
    /// tenth of the measurement phase.
    /// </summary>
    private long Affordable { get; init; } = MaxPrecondition;

    /// <summary>The highest goodput that both configurations have reached in one round.</summary>
    private double PeakRate { get; init; }

    /// <summary>
    /// Returns true if the run stalled, meaning that its steady-state p99.9 latency exceeded 50 ms. A stall in the
    /// baseline loosens the regression limits, which can hide a stall in the candidate.
    /// </summary>
    public static bool HasStalled(Summary run) =>
        run.Operations.Any(each => each is { Phase: PhaseNames.Steady, LatencyP999Us: > 50_000 });

    /// <summary>
    /// Returns true if other processes interfered with less than a tenth of the run. Some interference is tolerated,
    /// because few machines stay idle for a whole soak round.
    /// </summary>
    public bool WasMostlyQuiet(Summary run) =>
        (run.Disturbance?.Spans ?? []).Sum(span => span.UntilNs - span.FromNs) < Nanos / 10;

    /// <summary>
    /// Calibrates the plan from the completed rounds. Each round has one run per compared configuration.
    /// </summary>
    public SoakPlan After(
        IReadOnlyList<IReadOnlyList<Summary>> rounds, IReadOnlyList<LoadShape> loads, bool usesFsync, int cpus)
    {
        // Do not run clusters concurrently with fsync: they share the disk queue, so one stall would affect them all.
        var canShare = rounds[^1].All(run => run.Slices is not null)
            && !usesFsync && loads.All(load => load.IsPaced);
        var peakRate = rounds.Max(round => round.Min(MachineLoad.Goodput));
        var operations = (long)(peakRate * Nanos / 1e10);
        return this with
        {
            IsSideBySide = canShare && rounds.Any(round => ShowsRoomForAll(round, loads, cpus)),
            Affordable = Math.Min(MaxPrecondition, operations / 100 * 100),
            PeakRate = peakRate,
        };
    }

    /// <summary>
    /// Returns the length of a leak round: at most two soak rounds, and enough for the nodes to be sampled. Returns
    /// null if the store is too slow to make many more operations in that time than the given soak run did.
    /// </summary>
    public long? LeakNanos(LoadSettings soak)
    {
        var operations = soak.Precondition + (soak.Shape.Peak * Nanos / 1e9);
        if (!soak.Shape.IsPaced || 1e9 * operations / PeakRate is not { } nanosForAsMany
            || MagnifiedGrowth.MinMultiple * nanosForAsMany > 2 * Nanos)
        {
            return null;
        }

        var seconds = (long)Math.Ceiling(LeakMultiple * nanosForAsMany / 1e9);
        return Math.Min(Math.Max(seconds * 1_000_000_000, RoundPlan.WholeNanos), 2 * Nanos);
    }

    /// <summary>Turns a run into a leak round's, with the same records as in a soak round.</summary>
    public RunSpec AddLeakTo(RunSpec healthy, LoadSettings load, DataSettings data, long nanos) =>
        Aged(healthy, load, data).Without(Flags.Precondition).With(Flags.Duration, nanos);

    /// <param name="healthy">The run's spec without faults and thresholds.</param>
    public RunSpec AddTo(RunSpec healthy, StoreSetup store, LoadSettings load, DataSettings data)
    {
        var spec = healthy.With(Flags.Duration, Nanos);
        if (!load.IsMaxLagChosen)
        {
            spec = spec.With(Flags.MaxLag, MaxLagNanos);
        }

        if (load.OperationCount is not null)
        {
            spec = spec.Without(LoadSettings.OperationCountFlag).With(
                Flags.Properties, new Dictionary<string, string>(spec.Get(Flags.Properties)) { ["operationcount"] = "0" });
        }

        if (Ages)
        {
            spec = Aged(spec, load, data);
        }

        var keepsData = store.Tolerance > 0 || store.Level != Durability.Memory;
        return Recovers && keepsData && store.Nodes > 0 && load.Shape.IsPaced
            ? WithKill(spec, store) : spec;
    }

    /// <summary>
    /// Returns true if a round shows that the machine has the capacity to run all configurations at once. CPU usage at
    /// light load is mostly thread wake-up overhead, so only a round at maximum throughput reveals all the spare
    /// capacity.
    /// </summary>
    private static bool ShowsRoomForAll(IReadOnlyList<Summary> round, IReadOnlyList<LoadShape> loads, int cpus)
    {
        var shareOfCapacity = loads
            .Zip(round, (load, run) => load.Peak / MachineLoad.Goodput(run)).Sum();
        var busyCpus = round.Sum(run => MachineLoad.BusyCpus(run) ?? double.PositiveInfinity);
        return shareOfCapacity <= 0.5 || busyCpus <= MachineLoad.MaxBusyCpus(cpus);
    }

    private RunSpec Aged(RunSpec spec, LoadSettings load, DataSettings data)
    {
        var workload = data.Workload;
        var scale = Math.Min(1, UsualValueBytes / workload.MaxValueBytes);
        var records = Math.Min(Affordable, (long)(scale * MaxRecords));
        var isOurChoice = !data.AreRecordsChosen && workload.InsertCount == spec.Get(Flags.Records);
        if (isOurChoice && records > workload.InsertCount)
        {
            spec = spec.With(Flags.Records, records);
        }

        if (!load.IsWarmupChosen)
        {
            spec = spec.With(Flags.Warmup, WarmupNanos);
        }

        return spec.With(Flags.Precondition, Math.Min(Affordable, (long)(scale * MaxPrecondition)));
    }

    /// <summary>
    /// Adds a node kill at the end of the soak round. The node restarts after the workload stops and before the keys
    /// are read back for verification.
    /// </summary>
    private RunSpec WithKill(RunSpec spec, StoreSetup store)
    {
        var target = store.Tolerance > 0 && store.System.Facts.HasLeader ? "replica" : "any";
        spec = spec.WithFaults([$"kill:{target}@{DurationText.Format(Nanos)}"]).With(Flags.Duration, Nanos + AfterKillNanos);
        return store.Tolerance > 0 ? spec : spec.With(Flags.AllowOutage, true);
    }
}
