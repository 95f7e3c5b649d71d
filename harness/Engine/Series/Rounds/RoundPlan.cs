using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Specs;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Which kinds of rounds a comparison or gate makes, and how each changes the run that the user described. Every
/// launch of a cluster has its own speed, so many short rounds tell more than a few long ones.
/// </summary>
/// <param name="Sides">A run of each side as the user described it, the baseline first.</param>
/// <param name="Names">What the sides are called.</param>
internal sealed record RoundPlan(IReadOnlyList<RunOptions> Sides, IReadOnlyList<string> Names)
{
    public const long ShortWarmupNanos = 300 * Milli;
    public const long LongWarmupNanos = 2_000 * Milli;
    public const long WholeNanos = 6_000 * Milli;

    private const long Milli = 1_000_000;
    private const long SlicedNanos = 2_000 * Milli;
    private const long SaturatedNanos = 700 * Milli;
    private const long QuietNanos = 200 * Milli;

    /// <summary>A third of them spare the leader.</summary>
    private const int QuickKillRounds = 9;

    /// <summary>A gate also measures at saturation, and spares the leader.</summary>
    public bool IsGate { get; init; }

    /// <summary>Rules of <c>--fail-on</c> speak of the whole run, with its kills.</summary>
    public bool HasFailRules { get; init; }

    /// <summary>The warm-up of sliced rounds, unless the user gives one.</summary>
    public long WarmupNanos { get; init; } = ShortWarmupNanos;

    /// <summary>Why the sides run one after the other; null: they take turns in slices.</summary>
    public string? WhyWhole { get; init; } = SliceRules.WhyNot(Sides, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>The measured time of a main round of whole runs, unless the user gives one.</summary>
    public long WholeRunNanos { get; init; } = WholeNanos;

    /// <summary>Null: there are no soak rounds. They have no share of the budget; the command asks for each.</summary>
    public SoakPlan? Soak { get; init; }

    /// <summary>How long the slower side took to recover in the last round with kills; null: not known.</summary>
    public long? RecoveryNanos { get; init; }

    /// <summary>A plain <c>--kill N</c> gets rounds of its own, and the main rounds are healthy.</summary>
    public bool HasKillRounds => IsLengthFree && !HasFailRules && Sides.All(side =>
        side is { Faults.Kill: > 0, AllowOutage: false } && !Flags.Schedule.Except([Flags.Kill]).Any(side.Spec.IsSaid));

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

    /// <summary>Neither options nor workload say how long a run lasts, and no threshold relies on it.</summary>
    private bool IsLengthFree => Sides.All(side => side is { OperationCount: null, Thresholds.IsEmpty: true }
        && side.Spec.OriginOf(Flags.Duration) is null or { Kind: OriginKind.Default });

    /// <summary>False: a main round is the run that the user described.</summary>
    private bool HasShortRounds => IsLengthFree && (HasKillRounds || Sides.All(side => side.Faults.IsEmpty));

    /// <summary>Some rounds with kills then kill the leader.</summary>
    private bool HitsLeader => !IsGate && Sides.Any(side => side.System.Facts.HasLeader);

    /// <summary>The built-in stores elect and restart within a fraction of a second; others may take several.</summary>
    private bool RepeatsKills => HitsLeader && Sides.All(side => side.System.UsesBundledNode);

    /// <summary>The kinds of rounds that give samples.</summary>
    public IEnumerable<RoundKind> Kinds =>
        Shares.Select(share => share.Kind).Concat(Soak is null ? [] : [RoundKind.Soak]);

    /// <summary>The rounds have the short warm-up, and the user did not choose it.</summary>
    public bool CanWarmUpLonger =>
        HasShortRounds && WhyWhole is null && WarmupNanos < LongWarmupNanos && !Sides[0].Spec.IsSaid(Flags.Warmup);

    /// <summary>The run of one side in a round.</summary>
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
        if (!run.Spec.IsSaid(Flags.Warmup))
        {
            // A gate's trial round finds out with the long warm-up whether the short one would do.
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

        // The rounds that spare the leader give the degraded state, and show how soon a kill can be repeated.
        var killsLeader = index is not (0 or 2 or 4);
        var repeated = killsLeader && RecoveryNanos is { } recovery ? KillWaves.Repeated(kills, recovery) : null;
        return (repeated ?? KillWaves.Single(kills, isQuick: true)).AddTo(healthy, run, killsLeader);
    }
}
