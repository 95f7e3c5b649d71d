using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Judging;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Turns the user's run into the runs of each <see cref="RoundKind"/>. Performance varies between launches of a
/// cluster, so many short rounds are more informative than a few long ones.
/// </summary>
/// <param name="Sides">The user's run options for each compared configuration, baseline first.</param>
/// <param name="Names">The names of the compared configurations.</param>
/// <param name="Listed">The series' kinds of rounds, including those that these runs do not allow.</param>
internal sealed record RoundPlan(
    IReadOnlyList<RunRequest> Sides, IReadOnlyList<string> Names, IReadOnlyList<RoundKind> Listed)
{
    public const long ShortWarmupNanos = 300 * Milli;
    public const long LongWarmupNanos = 2_000 * Milli;
    public const long WholeNanos = 6_000 * Milli;
    public const long QuietNanos = 200 * Milli;

    private const long Milli = 1_000_000;
    private const long SlicedNanos = 2_000 * Milli;
    private const long SaturatedNanos = 700 * Milli;
    private const long CheckedPeakNanos = 3_000 * Milli;

    public RoundKind Trial => Listed.Single(kind => kind.IsTrial);

    public RoundKind Main => Listed.Single(kind => kind.IsMain);

    /// <summary>The number of connections in a round with many. A value of 1 disables these rounds.</summary>
    public int Connections { get; init; } = 1;

    /// <summary>
    /// True if there are <c>--fail-on</c> rules. They apply to the whole run, so kills stay in the main rounds.
    /// </summary>
    public bool HasFailRules { get; init; }

    /// <summary>The warm-up of sliced rounds, unless the user gives one.</summary>
    public long WarmupNanos { get; init; } = ShortWarmupNanos;

    /// <summary>
    /// The reason why the compared configurations run sequentially, or null if they alternate in time slices.
    /// </summary>
    public string? WhyWhole { get => field ?? WhyWholeWithKills(); init; } = WhyNotSliced(Sides);

    /// <summary>The kinds whose slices real time has contradicted. They run whole, for as long as a soak.</summary>
    public IReadOnlyList<RoundKind> Contradicted { get; init; } = [];

    /// <summary>
    /// True if the rounds are short, but not sliced. Under a heavy load, the other side's turn would let a store work
    /// off its backlog. Slices also lower the peak of many clients, who must all finish before each turn ends.
    /// </summary>
    public bool IsInRealTime { get; init; }

    /// <summary>The plan for soak rounds, or null if disabled.</summary>
    public SoakPlan? Soak { get; init; }

    /// <summary>The length of a gate's leak round, or null if it can have none.</summary>
    public long? LeakNanos { get; init; }

    /// <summary>The peak of each side, or null if no search has found them.</summary>
    public IReadOnlyList<FoundPeak>? Peaks { get; init; }

    /// <summary>True if some rounds need each side's peak.</summary>
    public bool NeedsPeaks => Kinds.Any(kind => kind.Load.FollowsSearch);

    /// <summary>
    /// The default load of a series that measures the peak. A threshold was written for the usual rate, and keeps it.
    /// </summary>
    public PeakShare? UsualShare =>
        NeedsPeaks && Sides.All(run => run is { Load.IsRateChosen: false, Thresholds.IsEmpty: true }) ? new(50) : null;

    /// <inheritdoc cref="ComparedKills.WaveNanos"/>
    public long? WaveNanos { get; init; }

    /// <summary>The rounds that measure failovers, or null if there are none.</summary>
    public ComparedKills? Kills => !HasKillRounds || Failovers is not { } kind ? null : new ComparedKills(
        kind, Sides.Count, Sides[0].Faults.Request.KillRole, Sides.Any(side => side.System.Facts.HasLeader), WaveNanos)
    {
        FailoverNanos = FailoverNanos, CatchUpNanos = CatchUpNanos,
    };

    /// <summary>The sum of the longest failovers that the stores of all sides declare.</summary>
    public long DeclaredFailoverNanos => Sides.Sum(side => side.System.MaxFailoverNanos ?? 0);

    /// <summary>
    /// The longest failover so far, or null if the latest is unknown. The built-in stores are known to be quick.
    /// </summary>
    public long? FailoverNanos { get; init; } = Sides.Any(side => side.System.BuiltIn is null) ? null : 0;

    /// <summary>The rate that replaces a gate's default, or null if the runs keep their own.</summary>
    public double? LoweredRate { get; private init; }

    /// <summary>The time that one side of a gate's round spends on starting, loading and checking.</summary>
    public long OverheadNanos { get; init; }

    /// <summary>The longest catch-up of any side in the kill rounds so far.</summary>
    public long CatchUpNanos { get; init; }

    /// <inheritdoc cref="Planning.RunContext.HasSilentReplicas"/>
    public bool HasSilentReplicas { get; init; }

    /// <summary>
    /// True if a plain <c>--kill N</c> is moved to separate rounds, leaving the main rounds without faults.
    /// </summary>
    public bool HasKillRounds => IsLengthFree && !HasFailRules && Sides.All(side =>
        side is { Faults.Request.Kill: > 0, Faults.AllowOutage: false }
        && !Flags.Schedule.Except(FlagsOfKillRounds).Any(side.Spec.IsExplicit));

    /// <summary>The kinds of rounds that give samples, and that these runs allow.</summary>
    public IEnumerable<RoundKind> Kinds =>
        Listed.Where(kind => !kind.IsTrial && Allows(kind.Faults) && Allows(kind.Load));

    private RoundKind? Failovers => Listed.FirstOrDefault(kind => kind.MeasuresFailover);

    /// <summary>
    /// True if neither the options nor the workload fix the run's length, and no threshold depends on it.
    /// </summary>
    private bool IsLengthFree => Sides.All(side => side is { Load.OperationCount: null, Thresholds.IsEmpty: true }
        && side.Spec.OriginOf(Flags.Duration) is null or { Kind: OriginKind.Default });

    /// <summary>True if main rounds are shortened. Otherwise they run exactly as the user specified.</summary>
    private bool HasShortRounds => IsLengthFree && (HasKillRounds || Sides.All(side => side.Faults.Request.IsEmpty));

    private Flag[] FlagsOfKillRounds =>
        Failovers is not null && ComparedKills.CanHitRole([.. Sides.Select(side => side.Faults.Request)])
            ? [Flags.Kill, Flags.KillRole] : [Flags.Kill];

    /// <summary>True if the rounds use the short default warm-up, which can still be extended.</summary>
    public bool CanWarmUpLonger =>
        HasShortRounds && WhyWhole is null && WarmupNanos < LongWarmupNanos && !Sides[0].Spec.IsExplicit(Flags.Warmup);

    /// <summary>True if the rate is the gate's default, and no threshold or operation count depends on it.</summary>
    public bool CanLowerRate =>
        Sides[0] is { Load.OperationCount: null, Thresholds.IsEmpty: true, Place.Kind: not ClusterKind.Kubernetes }
        && Sides[0].Spec.OriginOf(Flags.Rate) is { Kind: OriginKind.Default };

    /// <summary>
    /// Returns the plan with a quarter of the rate. Stores batch less at a lower rate, so halving it frees little CPU.
    /// </summary>
    public RoundPlan WithLowerRate()
    {
        var rate = Sides[0].Load.Shape.Peak!.Value / 4;
        return this with { LoweredRate = rate, Sides = [.. Sides.Select(side => AtRate(side, rate))] };
    }

    /// <summary>Nodes that are not native get a longer warm-up, so that JIT compilation is not measured.</summary>
    public static long WarmupOf(IEnumerable<RunRequest> sides) => sides.All(run =>
        run.System.BuiltIn is not null && NodeBuild.Kind(run.Place.NodeProgram) == ProgramBuild.Aot)
        ? ShortWarmupNanos : LongWarmupNanos;

    public RoundShare ShareOf(RoundKind kind) => kind.MeasuresFailover ? Kills!.Share : kind.Share;

    public bool IsSliced(RoundKind kind) => kind.IsSliced && !IsWhole(kind) && !IsInRealTime;

    /// <summary>Adapts a run's options to the given kind of round.</summary>
    /// <param name="index">How many rounds of this kind came before.</param>
    /// <param name="side">The run's place in <see cref="Sides"/>.</param>
    public RunRequest Shape(RunRequest run, RoundKind kind, int index, int side = 0)
    {
        run = run.With(run.Context with { Round = kind, HasSilentReplicas = HasSilentReplicas }).WithoutReport();
        if (LoweredRate is { } rate)
        {
            run = AtRate(run, rate);
        }

        if (kind.IsMain && !HasShortRounds)
        {
            return run;
        }

        var healthy = run.Spec.Without([.. Flags.Schedule, Flags.FailoverWait, .. Flags.In(Flags.OfThresholds)]);
        if (!run.Spec.IsExplicit(Flags.Warmup))
        {
            // A calibration uses the long warm-up to find out whether the short one is enough.
            healthy = healthy.With(Flags.Warmup, IsWhole(kind) || kind.Calibrates ? LongWarmupNanos : WarmupNanos);
        }

        var spec = kind.Load.IsCurve ? CurveOf(side).AddTo(healthy, run.System)
            : WithFaults(WithLoad(healthy, run, kind, index, side), run, kind, index);
        var context = run.Context with { QuietNanos = QuietNanos, AwaitsWidening = kind.Load.AwaitsWidening };
        return new RunRequest(spec, context);
    }

    /// <summary>Returns the load of each side in the first round of a kind.</summary>
    public IEnumerable<LoadSettings> FirstLoadsOf(RoundKind kind) =>
        Sides.Select(side => Shape(side, kind, index: 0).Load);

    private static string? WhyNotSliced(IReadOnlyList<RunRequest> sides)
    {
        var reasons = sides.Select(side =>
            SliceRules.WhyNot(side.Store, side.Place, side.Load) ?? SliceRules.WhyNot(side.CompileFaults()));
        var sizes = sides.Select(side => (side.Data.Workload, side.Store.Nodes));
        return reasons.OfType<string>().FirstOrDefault()
            ?? SliceRules.WhyNot(sizes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
    }

    private static RunRequest AtRate(RunRequest run, double rate) =>
        run.With(run.Spec.With(Flags.Rate, LoadShape.Of(rate)));

    private string? WhyWholeWithKills()
    {
        if (!HasKillRounds && Sides.Any(side => side.Faults.MayWait(side.CompileFaults())))
        {
            return "the faults wait for a failover";
        }

        // External clusters are slow to start and check, so a trial and a soak round can take a third of the budget.
        return Kills is not null && Sides.Any(side => side.System.BuiltIn is null)
            ? "testing the slices would take time from the kills" : null;
    }

    private bool IsWhole(RoundKind kind) => WhyWhole is not null || Contradicted.Contains(kind);

    private bool Allows(RoundFaults faults) => faults switch
    {
        RoundFaults.None => true,
        RoundFaults.Primary =>
            Sides[0] is { Faults.Request.Kill: > 0, System.Facts.HasLeader: true, Load.OperationCount: null },
        _ => HasKillRounds,
    };

    private bool Allows(RoundLoad load) => load switch
    {
        { Length: RoundLength.Leak } => LeakNanos is not null,
        { Length: RoundLength.Soak } when Soak is null => false,
        { IsCurve: true } when Peaks is null => false,
        { HasManyConnections: true } => Connections > 1 && Sides[0].Load.OperationCount is null,

        // A running store belongs to the user, who has not asked for that much load.
        { IsAtPeak: true } or { IsCurve: true } => Sides.All(side =>
            side is { Load: { Shape.IsPaced: true, OperationCount: null }, Place.Kind: not ClusterKind.Attach }),
        _ => true,
    };

    private CurvePlan CurveOf(int side) => new(
        Peaks!.Min(peak => peak.Goodput), Peaks![side].Goodput, HasKillRounds ? Sides[side].Faults.Request.Kill : 0);

    private RunSpec WithLoad(RunSpec healthy, RunRequest run, RoundKind kind, int index, int side)
    {
        var load = kind.Load;
        var spec = load.Length switch
        {
            RoundLength.Soak when load.IsAtPeak => healthy.With(Flags.Duration, SoakNanosOf(kind)),
            RoundLength.Soak => Soak!.AddTo(healthy, run.Store, run.Load, run.Data),
            RoundLength.Leak => Soak!.AddLeakTo(healthy, run.Load, run.Data, LeakNanos!.Value),
            _ => healthy.With(Flags.Duration, ShortNanos(run, kind, index)),
        };
        spec = load.IsAtPeak ? spec.Without(Flags.Arrival).With(Flags.Rate, LoadShape.Max) : spec;
        spec = load.HasManyConnections ? spec.With(Flags.Connections, Connections) : spec;
        var usual = run.Load.AreClientsChosen ? run.Load.Clients : PeakSearch.FirstClients;
        return load.FollowsSearch ? spec.With(Flags.Clients, Peaks?[side].Clients ?? usual) : spec;
    }

    private long ShortNanos(RunRequest run, RoundKind kind, int index)
    {
        if (kind.IsTrial)
        {
            return Math.Min(run.Load.DurationNanos, SlicedNanos);
        }

        // The first rounds are short, to find a large regression early. Later ones measure for half of their time.
        var wanted = kind.Load.Grows && index >= SeriesJudge.MinGateRounds ? OverheadNanos : 0;
        var (shortest, longest) = kind.Load.IsAtPeak ? (SaturatedNanos, SlicedNanos) : (SlicedNanos, WholeNanos);
        var whole = Contradicted.Contains(kind) ? SoakNanosOf(kind) : longest;
        return IsWhole(kind) ? whole : Math.Clamp(wanted, shortest, longest);
    }

    /// <summary>At the peak, a long --duration would give a history too large to check.</summary>
    private long SoakNanosOf(RoundKind kind) =>
        kind.Load.IsAtPeak ? Math.Min(Soak!.Nanos, CheckedPeakNanos) : Soak!.Nanos;

    /// <summary>Adds a round's kills, which also set its length.</summary>
    private RunSpec WithFaults(RunSpec spec, RunRequest run, RoundKind kind, int index)
    {
        var (kills, hasLeader) = (run.Faults.Request.Kill, run.System.Facts.HasLeader);
        return kind.Faults switch
        {
            RoundFaults.None => spec,
            RoundFaults.Replicas =>
                KillWaves.UntilRecovered(kills, CatchUpNanos).AddTo(spec, kills, hasLeader, killsLeader: false),
            RoundFaults.Primary =>
                KillWaves.Single(kills, FailoverNanos, CatchUpNanos).AddTo(spec, kills, hasLeader, killsLeader: true),
            _ => Kills!.AddTo(spec, run.System, run.Load, run.Faults, index),
        };
    }
}
