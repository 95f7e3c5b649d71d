using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Judging;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Defines the kinds of rounds in a comparison or gate, and how each modifies the user's run. Performance varies
/// between launches of a cluster, so many short rounds are more informative than a few long ones.
/// </summary>
/// <param name="Sides">The user's run options for each compared configuration, baseline first.</param>
/// <param name="Names">The names of the compared configurations.</param>
internal sealed record RoundPlan(IReadOnlyList<RunRequest> Sides, IReadOnlyList<string> Names)
{
    public const long ShortWarmupNanos = 300 * Milli;
    public const long LongWarmupNanos = 2_000 * Milli;
    public const long WholeNanos = 6_000 * Milli;

    private const long Milli = 1_000_000;
    private const long SlicedNanos = 2_000 * Milli;
    private const long SaturatedNanos = 700 * Milli;
    private const long QuietNanos = 200 * Milli;

    /// <summary>With the usual 64 clients, the built-in stores reach only half to two thirds of their peak.</summary>
    private const int PeakClients = 256;

    /// <summary>
    /// True for a gate, which adds saturation rounds and kills only followers in its regular kill rounds.
    /// </summary>
    public bool IsGate { get; init; }

    /// <summary>
    /// True for a workload of a list. Its report also needs the peak throughput, and both kinds of kill early.
    /// </summary>
    public bool IsOverview { get; init; }

    /// <summary>Whether separate rounds kill the leader, provided that there is one and kills are enabled.</summary>
    public bool HasLeaderRounds { get; init; }

    /// <summary>
    /// The number of connections in a <see cref="RoundKind.Connections"/> round. A value of 1 disables these rounds.
    /// </summary>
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

    /// <summary>The default length of the measurement phase in a main round that is not time-sliced.</summary>
    public long WholeRunNanos { get; init; } = WholeNanos;

    /// <summary>The plan for soak rounds, or null if disabled.</summary>
    public SoakPlan? Soak { get; init; }

    /// <summary>The length of a gate's leak round, or null if it can have none.</summary>
    public long? LeakNanos { get; init; }

    /// <inheritdoc cref="ComparedKills.WaveNanos"/>
    public long? WaveNanos { get; init; }

    /// <summary>The kill rounds of a comparison. Null for a gate, and if there are none.</summary>
    public ComparedKills? Kills => !HasKillRounds || IsGate ? null : new ComparedKills(
        Sides.Count, Sides[0].Faults.Request.KillRole, Sides.Any(side => side.System.Facts.HasLeader), WaveNanos)
    {
        AlternatesRoles = IsOverview,
    };

    /// <summary>The sum of the longest failovers that the stores of all sides declare.</summary>
    public long DeclaredFailoverNanos => Sides.Sum(side => side.System.MaxFailoverNanos ?? 0);

    /// <summary>
    /// The longest failover so far, or null if the latest is unknown. The built-in stores are known to be quick.
    /// </summary>
    public long? FailoverNanos { get; init; } = Sides[0].System.BuiltIn is null ? null : 0;

    /// <summary>The rate that replaces a gate's default, or null if the runs keep their own.</summary>
    public double? LoweredRate { get; private init; }

    /// <summary>The time that one side of a gate's round spends on starting, loading and checking.</summary>
    public long OverheadNanos { get; init; }

    /// <summary>The longest catch-up of either side in a gate's kill rounds so far.</summary>
    public long CatchUpNanos { get; init; }

    /// <inheritdoc cref="Planning.RunContext.HasSilentReplicas"/>
    public bool HasSilentReplicas { get; init; }

    /// <summary>
    /// True if a plain <c>--kill N</c> is moved to separate rounds, leaving the main rounds without faults.
    /// </summary>
    public bool HasKillRounds => IsLengthFree && !HasFailRules && Sides.All(side =>
        side is { Faults.Request.Kill: > 0, Faults.AllowOutage: false }
        && !Flags.Schedule.Except(FlagsOfKillRounds).Any(side.Spec.IsExplicit));

    public IEnumerable<RoundShare> Shares
    {
        get
        {
            yield return new RoundShare(RoundKind.Main, Weight: IsOverview ? 4 : 3) { Required = 1 };
            if (HasKillRounds)
            {
                yield return Kills?.Share ?? new RoundShare(RoundKind.Kill, Weight: 2);
            }

            if (HasLeaderRounds
                && Sides[0] is { Faults.Request.Kill: > 0, System.Facts.HasLeader: true, Load.OperationCount: null })
            {
                yield return new RoundShare(RoundKind.LeaderKill, Weight: 2) { Required = 1 };
            }

            if (IsGate && Sides[0] is { Load.Shape.IsPaced: true, Load.OperationCount: null })
            {
                yield return new RoundShare(RoundKind.Saturation, Weight: 2);
            }

            // A running store belongs to the user, who has not asked for that much load.
            if (IsOverview && Sides.All(side =>
                side is { Load: { Shape.IsPaced: true, OperationCount: null }, Place.Kind: not ClusterKind.Attach }))
            {
                yield return new RoundShare(RoundKind.Saturation, Weight: 2) { Planned = SeriesJudge.MinGateRounds };
            }

            if (Connections > 1 && Sides[0].Load.OperationCount is null)
            {
                yield return new RoundShare(RoundKind.Connections, Weight: 2);
            }

            if (Soak is not null)
            {
                yield return new RoundShare(RoundKind.Soak, Weight: 3) { Required = IsGate ? 1 : 0 };
            }
        }
    }

    /// <summary>
    /// True if neither the options nor the workload fix the run's length, and no threshold depends on it.
    /// </summary>
    private bool IsLengthFree => Sides.All(side => side is { Load.OperationCount: null, Thresholds.IsEmpty: true }
        && side.Spec.OriginOf(Flags.Duration) is null or { Kind: OriginKind.Default });

    /// <summary>True if main rounds are shortened. Otherwise they run exactly as the user specified.</summary>
    private bool HasShortRounds => IsLengthFree && (HasKillRounds || Sides.All(side => side.Faults.Request.IsEmpty));

    private Flag[] FlagsOfKillRounds =>
        !IsGate && ComparedKills.CanHitRole([.. Sides.Select(side => side.Faults.Request)])
            ? [Flags.Kill, Flags.KillRole] : [Flags.Kill];

    /// <summary>The kinds of rounds that give samples.</summary>
    public IEnumerable<RoundKind> Kinds => Shares.Select(share => share.Kind);

    /// <summary>True if the rounds use the short default warm-up, which can still be extended.</summary>
    public bool CanWarmUpLonger =>
        HasShortRounds && WhyWhole is null && WarmupNanos < LongWarmupNanos && !Sides[0].Spec.IsExplicit(Flags.Warmup);

    /// <summary>True if the rate is the gate's default, and no threshold or operation count depends on it.</summary>
    public bool CanLowerRate => IsGate
        && Sides[0] is { Load.OperationCount: null, Thresholds.IsEmpty: true, Place.Kind: not ClusterKind.Kubernetes }
        && Sides[0].Spec.OriginOf(Flags.Rate) is { Kind: OriginKind.Default };

    /// <summary>
    /// Returns the plan with a quarter of the rate. Stores batch less at a lower rate, so halving it frees little CPU.
    /// </summary>
    public RoundPlan WithLowerRate()
    {
        var rate = Sides[0].Load.Shape.Peak!.Value / 4;
        return this with { LoweredRate = rate, Sides = [.. Sides.Select(side => AtRate(side, rate))] };
    }

    /// <summary>Adapts a run's options to the given kind of round.</summary>
    /// <param name="index">How many rounds of this kind came before.</param>
    public RunRequest Shape(RunRequest run, RoundKind kind, int index)
    {
        run = run.With(run.Context with { Round = kind, HasSilentReplicas = HasSilentReplicas }).WithoutReport();
        if (LoweredRate is { } rate)
        {
            run = AtRate(run, rate);
        }

        if (kind == RoundKind.Main && !HasShortRounds)
        {
            return run;
        }

        var isSliced = WhyWhole is null;
        var healthy = run.Spec.Without([.. Flags.Schedule, Flags.FailoverWait, .. Flags.In(Flags.OfThresholds)]);
        if (!run.Spec.IsExplicit(Flags.Warmup))
        {
            // A gate's trial round uses the long warm-up to find out whether the short one is enough.
            var isLong = !isSliced || (IsGate && kind == RoundKind.Trial);
            healthy = healthy.With(Flags.Warmup, isLong ? LongWarmupNanos : WarmupNanos);
        }

        // The first rounds are short, to find a large regression early. Later ones measure for half of their time.
        var wantedNanos = index < SeriesJudge.MinGateRounds ? 0 : OverheadNanos;
        var slicedNanos = Math.Clamp(wantedNanos, SlicedNanos, WholeNanos);
        var (kills, hasLeader) = (run.Faults.Request.Kill, run.System.Facts.HasLeader);
        var spec = kind switch
        {
            RoundKind.Trial => healthy.With(Flags.Duration, Math.Min(run.Load.DurationNanos, SlicedNanos)),
            RoundKind.Kill => Kills?.AddTo(healthy, run.System, run.Load, run.Faults, index)
                ?? KillWaves.UntilRecovered(kills, CatchUpNanos)
                    .AddTo(healthy, kills, hasLeader, killsLeader: false),
            RoundKind.Soak => Soak!.AddTo(healthy, run.Store, run.Load, run.Data),
            RoundKind.Leak => Soak!.AddLeakTo(healthy, run.Load, run.Data, LeakNanos!.Value),
            RoundKind.LeaderKill => KillWaves.Single(kills, FailoverNanos, CatchUpNanos)
                .AddTo(healthy, kills, hasLeader, killsLeader: true),
            RoundKind.Saturation when !IsGate && !run.Load.AreClientsChosen =>
                Saturated(healthy, wantedNanos).With(Flags.Clients, PeakClients),
            RoundKind.Saturation => Saturated(healthy, wantedNanos),
            RoundKind.Connections => Saturated(healthy, wantedNanos).With(Flags.Connections, Connections),
            _ => healthy.With(Flags.Duration, isSliced ? slicedNanos : WholeRunNanos),
        };
        var awaitsWidening = !IsGate && kind is RoundKind.Main or RoundKind.Saturation;
        return new RunRequest(spec, run.Context with { QuietNanos = QuietNanos, AwaitsWidening = awaitsWidening });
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

    private RunSpec Saturated(RunSpec healthy, long wantedNanos) => healthy
        .Without(Flags.Arrival)
        .With(Flags.Rate, LoadShape.Max)
        .With(Flags.Duration, WhyWhole is null ? Math.Clamp(wantedNanos, SaturatedNanos, SlicedNanos) : SlicedNanos);
}
