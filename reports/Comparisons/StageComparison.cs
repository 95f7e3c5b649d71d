using Testbed.Judging;

namespace Testbed.Reports.Comparisons;

/// <summary>The opening of a comparison under a load with stages.</summary>
internal static class StageComparison
{
    /// <summary>States each side's capacity and recovery, if the load was made to show them.</summary>
    public static IEnumerable<string> Sentences(PairedRuns model)
    {
        RunAnalysis[] runs = [.. model.Baseline, .. model.Candidate];
        if (runs.All(run => run.Question == RunQuestion.Capacity))
        {
            MetricOutcome? known = OfAllPairs(model, StageFigures.Capacity);
            yield return $"The capacity is {Capacity(model.Baseline, known?.BaselineValue)} with {model.BaselineLabel}, "
                + $"and {Capacity(model.Candidate, known?.CandidateValue)} with {model.CandidateLabel}.";
        }

        if (runs.Any(run => run.Run.Summary.Spikes?.Count > 0))
        {
            MetricOutcome? known = OfAllPairs(model, StageFigures.Recovery);
            yield return $"After the spike, {model.BaselineLabel} {Recovery(model.Baseline, known?.BaselineValue)}, "
                + $"and {model.CandidateLabel} {Recovery(model.Candidate, known?.CandidateValue)}.";
        }
    }

    /// <summary>Returns the table's row, unless it leaves out a pair in which a run has no value.</summary>
    private static MetricOutcome? OfAllPairs(PairedRuns model, string key) =>
        model.Find(key) is { } row && row.Pairs == model.Pairs ? row : null;

    private static string Capacity(IReadOnlyList<RunAnalysis> runs, double? ofTable)
    {
        double[] found = [.. runs.Select(StageFigures.CapacityOf).OfType<double>()];
        if (found.Length > 0)
        {
            return Units.Rate(ofTable ?? GeometricMean.Of(found)) + Share(found.Length, runs.Count);
        }

        string[] bounds = [.. runs.Select(StageFigures.CapacityText).Distinct()];
        return bounds is [var only] ? only : "not known";
    }

    private static string Recovery(IReadOnlyList<RunAnalysis> runs, double? ofTable)
    {
        double[] micros = [.. runs.Select(StageFigures.RecoveryMicros).OfType<double>()];
        if (micros.Count(double.IsPositiveInfinity) is > 0 and int down)
        {
            return "does not recover" + Share(down, runs.Count);
        }

        if (micros.Length == 0)
        {
            return "has no measured recovery";
        }

        double typical = ofTable ?? Quantiles.Median(micros);
        string verb = typical == 0 ? "has nothing to recover from" : "recovers " + StageFigures.RecoveryText(typical);
        return verb + Share(micros.Length, runs.Count);
    }

    private static string Share(int count, int runs) =>
        count == runs ? "" : $" (in {Units.Count(count)} of {Units.Count(runs, "run")})";
}
