using Testbed.Judging;
using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Reports a comparison: of finished runs, of two sides, of a list of workloads, or of a sweep.</summary>
public static class ComparisonReport
{
    /// <summary>Writes the report on a plan's runs. Returns null if there are no runs to compare.</summary>
    /// <param name="painter">Renders the PNG files, or null to skip them.</param>
    public static ComparisonResult? Write(
        ComparisonPlan plan, IReadOnlyList<ComparedRun> runs, string outDirectory, ComparisonRules rules,
        ChartPainter? painter = null)
    {
        ComparisonModel model = new(plan, runs, rules);
        return model.Runs.Count == 0 || (plan.Axes.Count == 0 && model.Pairs.Count == 0) ? null
            : ResultsException.Guard(outDirectory, () => ComparisonFiles.Write(model, outDirectory, painter));
    }

    /// <summary>Writes the report of a finished sweep again. Returns null if the directory holds no sweep.</summary>
    public static ComparisonResult? Rewrite(string directory, ChartPainter? painter) =>
        SavedSweep.Read(directory) is { } saved
            ? Write(saved.Plan, saved.Runs, directory, new ComparisonRules(), painter) : null;

    /// <summary>
    /// Compares run directories in pairs: the first baseline with the first candidate, and so on. Runs that differ in
    /// durability, node build or workload are refused unless forced, and every output notes a forced comparison. If
    /// both sides cover the same two or more value sizes, the result is a sweep. Duplicate runs are refused, even under
    /// different paths.
    /// </summary>
    /// <param name="force">Whether to compare runs with incompatible settings.</param>
    /// <param name="judge">Applies the current thresholds to a finished run. If null, summaries are used
    /// unchanged.</param>
    /// <param name="rules">The decision rules. A sweep has separate verdicts for each size and allows no fail
    /// rules.</param>
    /// <param name="painter">Renders the PNG files, or null to skip them.</param>
    public static ComparisonResult Write(
        IReadOnlyList<string> baselineDirectories, IReadOnlyList<string> candidateDirectories, string outDirectory,
        bool force, Func<Summary, Summary>? judge = null, ComparisonRules? rules = null,
        ChartPainter? painter = null)
    {
        RunData[] baseline = [.. baselineDirectories.Select(Load)];
        RunData[] candidate = [.. candidateDirectories.Select(Load)];
        if (Twice(baseline, candidate) is { } twice)
        {
            return twice;
        }

        ComparisonResult result = ResultsException.Guard(
            outDirectory, () => Write(baseline, candidate, outDirectory, force, rules, painter));
        return result.Refused ? result
            : result with { Runs = [.. baseline.Concat(candidate).Select(r => r.Summary)] };

        RunData Load(string directory)
        {
            RunData run = RunData.Open(directory);
            return judge is null ? run : run with { Summary = judge(run.Summary) };
        }
    }

    /// <summary>Returns the newline-terminated reason why the runs cannot be compared, or null if they can.</summary>
    /// <param name="force">Whether to allow runs with incompatible settings.</param>
    public static string? Refusal(
        IReadOnlyList<string> baselineDirectories, IReadOnlyList<string> candidateDirectories, bool force)
    {
        // Every table is read, so that a dry run finds a damaged file too.
        RunData[] baseline = [.. baselineDirectories.Select(RunData.Load)];
        RunData[] candidate = [.. candidateDirectories.Select(RunData.Load)];
        Comparability comparability = Comparability.Of(baseline, candidate);
        return Twice(baseline, candidate) is { } twice ? twice.Text
            : force || comparability.Refusals.Count == 0 ? null : RefuseFor(comparability).Text;
    }

    public static ComparisonResult Write(
        IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate, string outDirectory, bool force,
        ComparisonRules? rules = null, ChartPainter? painter = null)
    {
        if (baseline.Count == 0 || candidate.Count == 0)
        {
            return Refuse("nothing to compare: each side needs at least one run");
        }

        rules ??= new ComparisonRules();
        ComparisonModel? sweep = ComparisonModel.OfSizes(baseline, candidate);
        if (sweep is not null && rules.FailOn.Count > 0)
        {
            return Refuse("not compared: --fail-on needs runs with a single value size, but these have several");
        }

        ComparisonModel model = sweep ?? ComparisonModel.Of(new PairedRuns(baseline, candidate, rules));
        Comparability comparability = model.OnlyPair?.Comparability ?? Comparability.Of(baseline, candidate);
        return comparability.Refusals.Count > 0 && !force ? RefuseFor(comparability)
            : ComparisonFiles.Write(model, outDirectory, painter);
    }

    /// <summary>Creates a result that explains why the runs are not comparable.</summary>
    private static ComparisonResult RefuseFor(Comparability comparability) =>
        Refuse("not compared: " + string.Join("; ", comparability.Refusals)
            + ". That would distort the results. Use --force to compare anyway.");

    private static ComparisonResult? Twice(RunData[] baseline, RunData[] candidate) =>
        baseline.Concat(candidate).GroupBy(r => r.Manifest.RunId)
            .FirstOrDefault(runs => runs.Count() > 1) is { } run
            ? Refuse($"not compared: {run.Key} was given more than once; list each run once") : null;

    private static ComparisonResult Refuse(string why) => new(why);
}
