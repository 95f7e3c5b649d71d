using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>Turns the runs of a comparison into the input of <see cref="SeriesJudge"/>.</summary>
public static class ComparisonSamples
{
    /// <summary>Returns the samples of each candidate, or none before the first main round.</summary>
    public static IReadOnlyList<PairedSamples> From(
        SweepPlan plan, IReadOnlyList<SweepRun> runs, ComparisonRules rules) =>
        runs.Any(run => run.IsMain) ? [.. new SweepModel(plan, runs, rules).Pairs.Select(model => model.Samples)] : [];
}
