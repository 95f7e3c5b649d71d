using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Reports;
using Testbed.Simulator;
using static System.FormattableString;

namespace Testbed.Harness.Series.Shrinking;

/// <summary>Implements <c>harness shrink</c>.</summary>
internal static class ShrinkExecutor
{
    /// <summary>Searches for a minimal set of faults and returns the exit code.</summary>
    public static Task<int> ExecuteAsync(ShrinkOptions options, IRunView view, CancellationToken cancel) =>
        ExecuteAsync(options, new SeriesHost(view, cancel));

    internal static async Task<int> ExecuteAsync(ShrinkOptions options, SeriesHost host)
    {
        using var series = new RunSeries("shrink", options.Run.Output.ResultsRoot, SeriesPurpose.FindingFailures, host);
        series.StartBudget(options.BudgetNanos);
        var run = options.Run.With(options.Run.Spec.WithNotes([])).KeptIn(series.DirectoryPath).WithoutReport();
        if (options.Symptom.AllowsFailFast)
        {
            run = run.With(run.Spec.With(Flags.FailFast, true));
        }

        var store = await RunPlanner.SurveyForFaultsAsync(run, host.Cancel);
        if (store is not null)
        {
            run = FaultRules.Resolve(run, store);
        }

        var repeater = new Repeater(series, run, options.Symptom.Cause, options.Symptom.IsIn, found: store);
        var shrinker = new PlanShrinker(options.Tries, repeater.TryWithinBudgetAsync);
        var best = await shrinker.ShrinkAsync(repeater.Whole, () => repeater.Prefix?.Faults);
        host.Cancel.ThrowIfCancellationRequested();
        if (repeater.Shown is not { } shown)
        {
            return ReportNotShown(options, best, series);
        }

        if (options.Run.Output.Report)
        {
            series.View.Phase("report");
            RunReport.Write(shown.DirectoryPath, series.View.Painter);
        }

        var headline = Invariant($"{options.Symptom.Text}: seen with {best.Faults.Count} of {repeater.Whole.Count} ")
            + Invariant($"faults, in {best.Shown} of {best.Runs} runs");
        var details = Details(options, shown, shrinker, series.DirectoryPath);
        series.View.Done(string.Join('\n', details.Prepend(headline)), shown.DirectoryPath);
        return ExitCodes.Ok;
    }

    private static int ReportNotShown(ShrinkOptions options, TriedPlan whole, RunSeries series)
    {
        var symptom = options.Symptom.Text;
        if (whole.IsAbandoned)
        {
            series.View.Done(
                Invariant($"{symptom}: neither reproduced nor ruled out, since {series.Uncounted.Count} repeats of ")
                    + $"{options.RunId} were inconclusive; the last was {series.Uncounted[^1].Verdict}",
                series.DirectoryPath);
            return ExitCodes.Void;
        }

        var advice = whole.Runs < options.Tries ? "increase --budget" : "increase --tries";
        series.View.Done(Invariant($"{symptom}: not reproduced in {whole.Runs} repeats of {options.RunId}; {advice}"), null);
        return ExitCodes.Undecided;
    }

    private static IEnumerable<string> Details(
        ShrinkOptions options, FinishedRun shown, PlanShrinker shrinker, string seriesDirectory)
    {
        var plan = FaultPlan.FromJson(shown.Run.Manifest.FaultPlan ?? "");
        foreach (var fault in plan.Faults)
        {
            yield return "  " + FaultText.Of(fault);
        }

        if (shrinker.WasStopped)
        {
            yield return "time ran out before all smaller sets of faults were tried; increase --budget";
        }

        if (shrinker.HasUntestedPlans)
        {
            var voidRuns = Path.Combine(seriesDirectory, RunSeries.VoidDirectory);
            yield return $"this may not be minimal: some runs with fewer faults were inconclusive; see {voidRuns}";
        }

        var path = ShellWord.Quote(shown.DirectoryPath);
        yield return $"again: harness rerun {path}";
        var canBeSimulated = options.Run.System.BuiltIn is not null
            && !plan.Faults.Any(fault => fault.NeedsRealNodes);
        if (plan.Faults.Count > 0 && canBeSimulated && Simulation.Fits(plan))
        {
            yield return $"in virtual time: harness simulate --system {options.Run.System.Name} --plan {path}";
        }
    }
}
