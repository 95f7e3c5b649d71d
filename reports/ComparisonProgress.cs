using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Decides when an adaptive comparison has run enough rounds.</summary>
public static class ComparisonProgress
{
    /// <summary>
    /// The minimum number of rounds. Fewer can agree by chance and give a misleadingly narrow interval.
    /// </summary>
    public const int MinRounds = 6;

    /// <summary>Returns true if every metric has reached its target precision and no rule needs more pairs.</summary>
    public static bool IsDecided(SweepPlan plan, IReadOnlyList<SweepRun> runs, ComparisonRules rules) =>
        runs.Count(run => run is { Side: 0, Run.Manifest.Round: RoundKind.Main }) >= MinRounds
        && new SweepModel(plan, runs, rules).Pairs.All(model =>
            model.Outcomes.All(outcome => model.OperationsLacking(outcome) is null)
            && !model.Fails.Any(rule => rule.WantsPairs));

    /// <summary>Returns true if a rule needs another soak round.</summary>
    public static bool WantsSoak(SweepPlan plan, IReadOnlyList<SweepRun> runs, ComparisonRules rules) =>
        new SweepModel(plan, runs, rules).Pairs.Any(model => model.Fails.Any(rule => rule.Soak is { WantsSoak: true }));
}
