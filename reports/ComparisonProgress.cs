using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Tells a comparison that goes on until it has decided when to stop.</summary>
public static class ComparisonProgress
{
    /// <summary>Fewer rounds can agree by luck, whatever their interval says.</summary>
    public const int MinRounds = 6;

    /// <summary>True when every metric that asks for a precision has it, and no rule is open.</summary>
    public static bool IsDecided(SweepPlan plan, IReadOnlyList<SweepRun> runs, ComparisonRules rules) =>
        runs.Count(run => run is { Side: 0, Run.Manifest.Round: RoundKind.Main }) >= MinRounds
        && new SweepModel(plan, runs, rules).Pairs.All(model =>
            model.Outcomes.All(outcome => model.OperationsLacking(outcome) is null)
            && !model.Fails.Any(rule => rule.WantsPairs));

    /// <summary>True when a rule waits for a soak round to be repeated.</summary>
    public static bool WantsSoak(SweepPlan plan, IReadOnlyList<SweepRun> runs, ComparisonRules rules) =>
        new SweepModel(plan, runs, rules).Pairs.Any(model => model.Fails.Any(rule => rule.Soak is { WantsSoak: true }));
}
