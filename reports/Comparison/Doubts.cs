using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>
/// Explains why a metric is inconclusive although its interval excludes 1, which the table does not show.
/// </summary>
internal static class Doubts
{
    /// <summary>The maximum number of metrics named in one sentence.</summary>
    private const int MaxNames = 3;

    /// <summary>Returns one sentence per distinct reason.</summary>
    public static IEnumerable<string> Of(ComparisonModel model) =>
        model.Pairs < PairedComparison.MinPairs ? []
            : model.Outcomes.Where(o => o.Verdict == MetricVerdict.Inconclusive && o.ExcludesOne)
                .Where(o => o.Pairs >= PairedComparison.MinPairs)
                .GroupBy(o => Reason(model, o))
                .Select(same =>
                    $"{Names([.. same])}: inconclusive although the interval excludes 1. {same.Key}");

    private static string Reason(ComparisonModel model, MetricOutcome outcome)
    {
        if (outcome.Metric.IsCounted)
        {
            return "An exact count gets a verdict only if all pairs agree, and these do not.";
        }

        double matters = model.Rules.MinimumEffect;
        if (Math.Abs(outcome.Change.Mean) < Math.Log(1 + matters))
        {
            return $"The change may be below the minimum effect of {Units.Percent(matters)}.";
        }

        string few = $"{outcome.Pairs} pairs are too few to "
            + (outcome.IsCertain ? "distinguish the change from run-to-run noise"
                : "rule out chance: with many metrics, some intervals exclude 1 by chance alone");
        return few + (outcome.PairsNeeded is null || outcome.Pairs != model.Pairs ? "."
            : $"; {model.PairsNeeded} would be enough ({model.HowToGet(model.PairsNeeded)}).");
    }

    private static string Names(MetricOutcome[] outcomes)
    {
        string names = string.Join(", ", outcomes.Take(MaxNames).Select(CompareText.NameOf));
        return outcomes.Length <= MaxNames ? names : $"{names} and {outcomes.Length - MaxNames} more";
    }
}
