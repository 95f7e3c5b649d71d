using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>The parts of a comparison that are about a load with stages.</summary>
internal static class StageComparison
{
    /// <summary>A screen has space for the rows of this many stages.</summary>
    private const int MaxStagesOnScreen = 4;

    public static bool HasStages(ComparisonModel model) => model.Metrics.Any(metric => metric.IsOfStages);

    /// <summary>States each side's capacity and recovery, if the load was made to show them.</summary>
    public static IEnumerable<string> Sentences(ComparisonModel model)
    {
        Findings[] runs = [.. model.Baseline, .. model.Candidate];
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

    /// <summary>Returns the capacity, the recovery, and the rows of the stage with the highest rate.</summary>
    public static IEnumerable<MetricOutcome> KeyRows(ComparisonModel model)
    {
        int? peak = new StageSteps(model.Baseline[0].Run.Summary).Peak?.Stage;
        return AllRows(model).Where(row => (model.MetricOf(row).Stage ?? peak) == peak);
    }

    public static IEnumerable<MetricOutcome> ScreenRows(ComparisonModel model) =>
        model.Metrics.Max(metric => metric.Stage) > MaxStagesOnScreen ? KeyRows(model) : AllRows(model);

    /// <summary>Returns the page's table of all stages.</summary>
    public static Section Table(ComparisonModel model) => new("Stages",
        ComparisonDocument.Ratios(model, AllRows(model))
            .Number("offered", row => Offered(model, model.MetricOf(row).Stage))
            .Verdict("verdict", row => CompareText.Word(row.Verdict), ComparisonCharts.VerdictTone))
    {
        In = Media.Page,
    };

    private static IEnumerable<MetricOutcome> AllRows(ComparisonModel model) =>
        model.Outcomes.Where(row => model.MetricOf(row).IsOfStages);

    private static string Offered(ComparisonModel model, int? stage) =>
        model.Baseline[0].Run.Manifest.Load.Stages?.ElementAtOrDefault((stage ?? 0) - 1) is { } own
            ? RunWords.Rates(own) : "";

    /// <summary>Returns the table's row, unless it leaves out a pair in which a run has no value.</summary>
    private static MetricOutcome? OfAllPairs(ComparisonModel model, string key) =>
        model.Find(key) is { } row && row.Pairs == model.Pairs ? row : null;

    private static string Capacity(IReadOnlyList<Findings> runs, double? ofTable)
    {
        double[] found = [.. runs.Select(StageFigures.CapacityOf).OfType<double>()];
        if (found.Length > 0)
        {
            return Units.Rate(ofTable ?? GeometricMean.Of(found)) + Share(found.Length, runs.Count);
        }

        string[] bounds = [.. runs.Select(StageFigures.CapacityText).Distinct()];
        return bounds is [var only] ? only : "not known";
    }

    private static string Recovery(IReadOnlyList<Findings> runs, double? ofTable)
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
