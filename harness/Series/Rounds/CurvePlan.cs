using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Plans one side's run through rising rates. With kills, the same launch then loses its nodes, and passes through the
/// rates again.
/// </summary>
/// <param name="SlowestPeak">The lowest peak of all sides, per second.</param>
/// <param name="Kills">The number of nodes that are down in the second pass, or 0 for a single pass.</param>
internal sealed record CurvePlan(double SlowestPeak, double OwnPeak, int Kills)
{
    private const long Milli = 1_000_000;
    private const long StageNanos = 400 * Milli;

    /// <summary>The time between the passes. The kills come in its middle, once the overload has drained.</summary>
    private const long PauseNanos = 1_200 * Milli;

    /// <summary>Beyond the knee the generator is late too. Each stage says whether that limited it.</summary>
    private const long MaxLagNanos = 10_000 * Milli;

    private const int OwnSteps = 5;

    /// <summary>The rates that all sides have in common, as shares of the slowest peak.</summary>
    private static readonly double[] CommonShares = [0.05, 0.2, 0.35, 0.5];

    public RunSpec AddTo(RunSpec healthy, SystemDescription system)
    {
        var first = Pass(topShare: 1.15);

        // On shared CPUs, a cluster with dead nodes can be much faster.
        LoadStage[] second = [first[0] with { DurationNs = PauseNanos }, .. Pass(topShare: 1.6)];
        LoadStage[] stages = Kills == 0 ? first : [.. first, .. second];
        var shape = new LoadShape.Staged(stages);
        var target = system.Facts.HasLeader ? "replica" : "any";
        var at = DurationText.Format((first.Length * StageNanos) + (PauseNanos / 2));
        return healthy.With<LoadShape>(Flags.Rate, shape).With(Flags.Duration, shape.DurationNanos)
            .With(Flags.MaxLag, MaxLagNanos).WithFaults([.. Enumerable.Repeat($"kill:{target}@{at}", Kills)]);
    }

    private LoadStage[] Pass(double topShare)
    {
        var common = Array.ConvertAll(CommonShares, share => share * SlowestPeak);
        var own = Enumerable.Range(1, OwnSteps)
            .Select(step => double.Lerp(common[^1], topShare * OwnPeak, (double)step / OwnSteps));
        return [.. common.Concat(own).Select(Units.RoughRate).Select(rate => new LoadStage(rate, rate, StageNanos))];
    }
}
