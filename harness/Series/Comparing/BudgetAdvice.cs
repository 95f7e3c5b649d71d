using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Series.Rounds;
using Testbed.Judging;
using static System.FormattableString;

namespace Testbed.Harness.Series.Comparing;

/// <summary>Warns if a comparison's budget allows too few pairs for a verdict. Returns null otherwise.</summary>
internal static class BudgetAdvice
{
    /// <summary>An optimistic time for starting, loading and checking a cluster.</summary>
    private const double SetupSeconds = 2;

    /// <summary>An optimistic failover time, as a share of the longest that a store declares.</summary>
    private const double FailoverShare = 0.5;

    /// <param name="plans">The plan of each workload.</param>
    public static string? BeforeStart(IReadOnlyList<RoundPlan> plans, long budgetNanos)
    {
        var times = plans.Select(Estimate).ToList();
        return Of(budgetNanos, times.Sum(time => time.Start), times.Sum(time => time.Round));
    }

    /// <param name="startSeconds">The time at which the first of the deciding rounds begins.</param>
    public static string? Of(long budgetNanos, double startSeconds, double roundSeconds)
    {
        if (startSeconds + (PairedComparison.MinPairs * roundSeconds) <= budgetNanos / 1e9)
        {
            return null;
        }

        var minutes = Math.Ceiling((startSeconds + (2 * PairedComparison.MinPairs * roundSeconds)) / 60);
        return $"--budget {DurationText.Format(budgetNanos)} is probably too short: a verdict needs "
            + Invariant($"{PairedComparison.MinPairs} pairs of runs, at about {roundSeconds:F0} s each; ")
            + Invariant($"use --budget {minutes}m or more");
    }

    private static (double Start, double Round) Estimate(RoundPlan plan)
    {
        var trial = plan.WhyWhole is null ? Seconds(plan.Trial) : 0;
        if (plan.Kills is not { } kills)
        {
            return (trial, plan.Kinds.Where(kind => !kind.Share.IsLong).Sum(Seconds));
        }

        var declared = kills.HitsLeader ? plan.DeclaredFailoverNanos / 1e9 : 0;
        var failovers = ComparedKills.MinWaves * FailoverShare * declared;
        return (trial + Seconds(plan.Main), Seconds(kills.Kind) + failovers);

        double Seconds(RoundKind kind) => plan.FirstLoadsOf(kind).Sum(SecondsOf);
    }

    /// <summary>An operation count can end a run long before its duration.</summary>
    private static double SecondsOf(LoadSettings load) =>
        SetupSeconds + ((load.WarmupNanos + (load.OperationCount is null ? load.DurationNanos : 0)) / 1e9);
}
