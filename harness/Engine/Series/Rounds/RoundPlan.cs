using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Specs;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Defines the kinds of rounds in a comparison or gate, and how each modifies the user's run. Performance varies
/// between launches of a cluster, so many short rounds are more informative than a few long ones.
/// </summary>
/// <param name="Sides">The run of each side as the user specified it, baseline first.</param>
/// <param name="Names">The names of the sides.</param>
internal sealed record RoundPlan(IReadOnlyList<RunOptions> Sides, IReadOnlyList<string> Names)
{
    public const long ShortWarmupNanos = 300 * Milli;
    public const long LongWarmupNanos = 2_000 * Milli;
    public const long WholeNanos = 6_000 * Milli;

    private const long Milli = 1_000_000;
    private const long SlicedNanos = 2_000 * Milli;
    private const long SaturatedNanos = 700 * Milli;
    private const long QuietNanos = 200 * Milli;

    /// <summary>The number of kill rounds for the built-in stores. A third of them do not kill the leader.</summary>
    private const int QuickKillRounds = 9;

    /// <summary>True for a gate, which also measures at saturation and kills only followers.</summary>
    public bool IsGate { get; init; }

    /// <summary>
    /// True if there are <c>--fail-on</c> rules. They apply to the whole run, so kills stay in the main rounds.
    /// </summary>
    public bool HasFailRules { get; init; }

    /// <summary>The warm-up of sliced rounds, unless the user gives one.</summary>
    public long WarmupNanos { get; init; } = ShortWarmupNanos;

    /// <summary>The reason the sides run one after the other. Null if they alternate in time slices.</summary>
    public string? WhyWhole { get; init; } = SliceRules.WhyNot(Sides, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>The default measured time of a main round that is not time-sliced.</summary>
    public long WholeRunNanos { get; init; } = WholeNanos;

    /// <summary>
    /// The plan for soak rounds, or null if disabled. They have no share of the budget; the command requests each one.
    /// </summary>
    public SoakPlan? Soak { get; init; }

    /// <summary>The slower side's recovery time in the last kill round, or null if unknown.</summary>
    public long? RecoveryNanos { get; init; }

    /// <summary>
    /// True if a plain <c>--kill N</c> is moved to separate rounds, leaving the main rounds without faults.
    /// </summary>
    public bool HasKillRounds => IsLengthFree && !HasFailRules && Sides.All(side =>
        side is { Faults.Kill: > 0, AllowOutage: false }
        && !Flags.Schedule.Except([Flags.Kill]).Any(side.Spec.IsExplicit));

    public IEnumerable<RoundShare> Shares
    {
        get
        {
            yield return new RoundShare(RoundKind.Main, Weight: 3);
            if (HasKillRounds)
            {
                var rounds = IsGate ? PairedComparison.MinPairs : SeriesRule.MinPairs;
                yield return RepeatsKills
                    ? new RoundShare(RoundKind.Kill, Weight: 4, QuickKillRounds)
                    : new RoundShare(RoundKind.Kill, Weight: 2, HitsLeader ? 2 * rounds : rounds);
            }

            if (IsGate && Sides[0] is { RatePerSecond: not null, OperationCount: null })
            {
                yield return new RoundShare(RoundKind.Saturation, Weight: 2);
            }
        }
    }

    /// <summary>
    /// True if neither the options nor the workload fix the run's length, and no threshold depends on it.
    /// </summary>
    private bool IsLengthFree => Sides.All(side => side is { OperationCount: null, Thresholds.IsEmpty: true }
        && side.Spec.OriginOf(Flags.Duration) is null or { Kind: OriginKind.Default });

    /// <summary>True if main rounds are shortened. Otherwise they run exactly as the user specified.</summary>
    private bool HasShortRounds => IsLengthFree && (HasKillRounds || Sides.All(side => side.Faults.IsEmpty));

    /// <summary>True if some kill rounds kill the leader.</summary>
    private bool HitsLeader => !IsGate && Sides.Any(side => side.System.Facts.HasLeader);

    /// <summary>
    /// True if a round can have several waves of kills. The built-in stores elect and restart in under a second; others
    /// may take several seconds.
    /// </summary>
    private bool RepeatsKills => HitsLeader && Sides.All(side => side.System.UsesBundledNode);

    /// <summary>The kinds of rounds that give samples.</summary>
    public IEnumerable<RoundKind> Kinds =>
        Shares.Select(share => share.Kind).Concat(Soak is null ? [] : [RoundKind.Soak]);

    /// <summary>True if the rounds use the short default warm-up, which can still be extended.</summary>
    public bool CanWarmUpLonger =>
        HasShortRounds && WhyWhole is null && WarmupNanos < LongWarmupNanos && !Sides[0].Spec.IsExplicit(Flags.Warmup);

    /// <summary>Adapts one side's run to a kind of round.</summary>
    /// <param name="index">How many rounds of this kind came before.</param>
    public RunOptions Shape(RunOptions run, RoundKind kind, int index)
    {
        run = run.With(run.Context with { Round = kind }).WithoutReport();
        if (kind == RoundKind.Main && !HasShortRounds)
        {
            return run;
        }

        var isSliced = WhyWhole is null;
        var healthy = run.Spec.Without([.. Flags.Schedule, .. Flags.In(Flags.OfThresholds)]);
        if (!run.Spec.IsExplicit(Flags.Warmup))
        {
            // A gate's trial round uses the long warm-up to find out whether the short one is enough.
            var isLong = !isSliced || (IsGate && kind == RoundKind.Trial);
            healthy = healthy.With(Flags.Warmup, isLong ? LongWarmupNanos : WarmupNanos);
        }

        var spec = kind switch
        {
            RoundKind.Trial => healthy.With(Flags.Duration, Math.Min(run.DurationNanos, SlicedNanos)),
            RoundKind.Kill => WithKills(healthy, run, index),
            RoundKind.Soak => Soak!.AddTo(healthy, run),
            RoundKind.Saturation => healthy
                .Without(Flags.Arrival)
                .With(Flags.Rate, double.PositiveInfinity)
                .With(Flags.Duration, isSliced ? SaturatedNanos : SlicedNanos),
            _ => healthy.With(Flags.Duration, isSliced ? SlicedNanos : WholeRunNanos),
        };
        return new RunOptions(spec, run.Context with { QuietNanos = QuietNanos });
    }

    private RunSpec WithKills(RunSpec healthy, RunOptions run, int index)
    {
        var kills = run.Faults.Kill;
        if (!RepeatsKills)
        {
            return KillWaves.Single(kills, isQuick: !HitsLeader).AddTo(healthy, run, HitsLeader && index % 2 == 0);
        }

        // Rounds that kill only followers measure the degraded state, and show how soon a kill can be repeated.
        var killsLeader = index is not (0 or 2 or 4);
        var repeated = killsLeader && RecoveryNanos is { } recovery ? KillWaves.Repeated(kills, recovery) : null;
        return (repeated ?? KillWaves.Single(kills, isQuick: true)).AddTo(healthy, run, killsLeader);
    }
}
