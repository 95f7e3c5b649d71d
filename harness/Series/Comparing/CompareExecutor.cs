using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Rounds;
using Testbed.Judging;
using Testbed.Reports;
using Testbed.Reports.Comparisons;
using Testbed.Results;

namespace Testbed.Harness.Series.Comparing;

/// <summary>Implements <c>harness compare</c>.</summary>
internal static class CompareExecutor
{
    /// <summary>The number of void runs after which a configuration is skipped in a sweep cell.</summary>
    private const int MaxVoid = 2;

    /// <summary>Compares finished runs, or executes the runs first. Returns the exit code.</summary>
    public static Task<int> ExecuteAsync(CompareOptions options, IRunView view, CancellationToken cancel) =>
        ExecuteAsync(options, new SeriesHost(view, cancel));

    internal static async Task<int> ExecuteAsync(CompareOptions options, SeriesHost host)
    {
        using var series = new RunSeries("compare", options.Run.Output.ResultsRoot, SeriesPurpose.Measuring, host);
        var view = series.View;
        var rules = new ComparisonRules { FailOn = options.FailOn };
        if (options.Charted.Count > 0)
        {
            return Say(options, view, series.DirectoryPath, ExitCodes.Ok, CurveReport.Write(
                options.Charted, series.DirectoryPath, summary => Held(summary, options.Run.Thresholds), view.Painter));
        }

        if (options.Plan is not { } plan)
        {
            view.Phase("report");
            var directory = series.DirectoryPath;
            return Say(options, view, directory, ExitCodes.Ok, ComparisonReport.Write(
                options.Baseline, options.Candidate, directory, options.Force,
                summary => Held(summary, options.Run.Thresholds), rules, view.Painter));
        }

        await series.Host.PullImagesAsync(options.Cells.SelectMany(cell => cell));
        await using var records = new SeriesRecords([.. options.Cells.SelectMany(cell => cell)], series);
        options = options.WithEachRun(records.Supply);
        if (options.Rounds.Count > 0)
        {
            await records.LoadAsync();
            return await CompareInRoundsAsync(options, rules, series, records);
        }

        if (options.Run.Spec.Get(CompareFlags.Vary).Any(variation => variation.Option.Flag == Flags.Clients)
            && options.Cells.All(cell => cell.All(run => run.Load.Shape.IsPaced)))
        {
            view.Note("at a fixed rate, more clients do not add load; for latency over goodput, add --rate max");
        }

        using var progress = CompareProgress.Open(options, series);
        await records.LoadAsync();
        var peaks = new ComparedPeaks(options, series);
        foreach (var (cell, sides) in options.Cells.Index())
        {
            if (sides.Any(run => run.Load.Share is not null) && !await peaks.FindAsync(cell))
            {
                await records.CleanUpAsync();
                return PeakSearch.Fail(peaks.Failed!, view);
            }
        }

        var runs = await MakeRunsAsync(options, plan, peaks, progress, series);
        await records.CleanUpAsync();
        var worst = runs.Select(run => run.Run.Summary.ExitCode).Aggregate(ExitCodes.Ok, ExitCodes.Worse);
        var goesOn = runs.RemoveAll(run => IsInterrupted(run.Run)) > 0 && progress.Count > 0
            && options.CanGoOn;
        if (goesOn)
        {
            view.Note("interrupted; run the same command to resume");
        }

        rules = rules with { Cautions = [.. series.UncountedCautions()] };
        worst = Report(options, plan, runs, rules, series, worst, runs.FindLast(run => !run.Counts)?.Run);
        if (!goesOn)
        {
            progress.Finish();
        }

        return worst;
    }

    /// <summary>Runs the rounds of each cell in turn, and gives each an equal share of the budget.</summary>
    private static async Task<int> CompareInRoundsAsync(
        CompareOptions options, ComparisonRules rules, RunSeries series, SeriesRecords records)
    {
        // An undecided --fail-on rule adds rounds, so the sample size then depends on the data.
        rules = rules with { IsJudgedOnce = rules.FailOn.Count == 0 };
        series.StartBudget(options.BudgetNanos);
        if (BudgetAdvice.BeforeStart(options.Rounds, options.BudgetNanos) is { } advice)
        {
            series.View.Note(advice);
        }

        var peaks = new ComparedPeaks(options, series);
        List<CellRounds> cells = [];
        while (cells.Count < options.Cells.Count && !series.Cancel.IsCancellationRequested
            && cells.TrueForAll(cell => cell.InvalidRun is null))
        {
            var cellsLeft = options.Cells.Count - cells.Count;
            var reserved = Math.Max(0, series.SecondsLeft) * (cellsLeft - 1) / cellsLeft;
            var hasShare = options.Cells[cells.Count].Any(run => run.Load.Share is not null);
            var searches = hasShare || options.Rounds[cells.Count].NeedsPeaks;
            var failed = searches && !await peaks.FindAsync(cells.Count) ? peaks.Failed : null;
            if (failed is not null && (hasShare || failed.Summary.ExitCode == ExitCodes.Invalid))
            {
                await records.CleanUpAsync();
                return PeakSearch.Fail(failed, series.View);
            }

            var known = searches && failed is null ? peaks : null;
            cells.Add(new CellRounds(options, cells.Count, known, rules, series, reserved));
            if (failed is not null)
            {
                cells[^1].OmitPeak(failed);
            }

            await cells[^1].MakeAsync();
        }

        await records.CleanUpAsync();
        var worst = cells.Select(cell => cell.ExitCode).Aggregate(ExitCodes.Ok, ExitCodes.Worse);
        if (cells.LastOrDefault()?.InvalidRun is { } wrong)
        {
            // Report only the violation: performance is irrelevant if the store returns wrong results.
            series.View.Done(wrong.Text, wrong.DirectoryPath, wrong.Line);
            return worst;
        }

        worst = series.Cancel.IsCancellationRequested ? ExitCodes.Worse(worst, ExitCodes.Interrupted) : worst;
        var plan = options.Plan! with { RulesOfCells = [.. cells.Select(cell => cell.Rules)] };
        var unusable = cells.Select(cell => cell.UnusableRun?.Run).LastOrDefault(run => run is not null);
        return Report(options, plan, [.. cells.SelectMany(cell => cell.Runs)], rules, series, worst, unusable);
    }

    /// <summary>
    /// Writes and prints the report. Returns the worse of the report's exit code and the runs' exit code.
    /// </summary>
    /// <param name="unusable">The last run that could not be used, or null if there was none.</param>
    private static int Report(
        CompareOptions options, ComparisonPlan plan, List<ComparedRun> runs, ComparisonRules rules, RunSeries series,
        int worst, RunData? unusable)
    {
        var view = series.View;
        view.Phase("report");
        if (ComparisonReport.Write(plan, runs, series.DirectoryPath, rules, view.Painter) is { } result)
        {
            return Say(options, view, series.DirectoryPath, worst, result);
        }

        view.Done($"nothing to compare: {WhyNoReport(unusable)}\n", unusable?.DirectoryPath);
        return worst;
    }

    private static string WhyNoReport(RunData? unusable)
    {
        if (unusable is null || IsInterrupted(unusable))
        {
            return "the runs did not finish";
        }

        var rate = unusable.Manifest.OfferedRate is { } offered ? $" at {Units.Rate(offered)}" : "";
        var remedy = unusable.Summary.Causes.Select(cause => cause.Remedy).FirstOrDefault(text => text is not null);
        return $"the run of {unusable.Manifest.SystemFacts.Title}{rate} is {RunSeries.Describe(unusable.Summary)}"
            + (remedy is null ? "" : $"; {TableLayout.Printable(remedy)}");
    }

    private static int Say(CompareOptions options, IRunView view, string directory, int worst, ComparisonResult result)
    {
        var text = options.Run.Output.Verbose ? result.TextFor(view.Width) : result.ShortTextFor(view.Width);
        view.Done(text, result.Refused ? null : directory, result.Line);
        return result.Refused ? ExitCodes.Usage
            : result.Runs.Select(r => r.ExitCode).Append(CodeOf(result.Fails)).Aggregate(worst, ExitCodes.Worse);
    }

    /// <summary>Returns the exit code for the rules. A failed rule takes precedence over an undecided one.</summary>
    private static int CodeOf(IReadOnlyList<FailState> rules) =>
        rules.Contains(FailState.Failed) ? ExitCodes.Missed
            : rules.Contains(FailState.Open) ? ExitCodes.Undecided : ExitCodes.Ok;

    /// <summary>Evaluates a finished run against the thresholds given to this command.</summary>
    internal static Summary Held(Summary summary, Thresholds limits)
    {
        if (!summary.Complete)
        {
            // An interrupted run counts as void, since this comparison was not interrupted. An invalid run stays
            // invalid.
            return summary with
            {
                ExitCode = summary.Verdict == VerdictKind.Invalid ? ExitCodes.Invalid : ExitCodes.Void,
            };
        }

        return ThresholdCheck.Judge(summary, limits.All);
    }

    private static ulong FirstSeed(CompareOptions options, int cell, int side, ulong drawn)
    {
        if (options.Cells[cell][side] is { SeedGiven: true } given)
        {
            return given.Seed;
        }

        // With one seed, a cell would read the very keys that the previous one brought into a running store's cache.
        var isRunning = options.Cells[cell].Any(run => run.Place.Kind == ClusterKind.Attach);
        return isRunning ? drawn + (ulong)(cell * options.Repeat) : drawn;
    }

    private static bool IsInterrupted(RunData run) => run.Summary.ExitCode == ExitCodes.Interrupted;

    /// <summary>
    /// Executes the missing runs. Each round visits every cell, and runs its sides in the order of <see cref="Turns"/>.
    /// An invalid or interrupted run stops the comparison, as does a void run if there is only one cell.
    /// </summary>
    private static async Task<List<ComparedRun>> MakeRunsAsync(
        CompareOptions options, ComparisonPlan plan, ComparedPeaks peaks, CompareProgress progress, RunSeries series)
    {
        var cells = options.Cells.Count;
        var sides = plan.Sides.Count;
        var runs = new List<ComparedRun>();
        var voidRuns = new int[cells, sides];
        var count = options.Repeat * cells * sides;
        if (progress.Count > 0)
        {
            series.View.Note($"resuming {series.DirectoryPath}, which has {progress.Count} of {count} runs; "
                + "remove it to start over");
        }

        for (var i = 0; i < count; i++)
        {
            var (round, place) = Math.DivRem(i / sides, cells);
            var cell = round % 2 == 0 ? place : cells - 1 - place;
            var side = Turns.SideOf((round * sides) + (i % sides), sides);
            if (voidRuns[cell, side] >= MaxVoid)
            {
                continue;
            }

            var attempts = 1;
            var data = progress.Find(cell, side, round) is { } kept ? RunData.Load(kept) : null;
            if (data is null)
            {
                var seed = FirstSeed(options, cell, side, progress.Seed);
                var run = peaks.AtShare(options.RunOf(cell, side, Turns.SeedOfPair(seed, round)), cell);
                var label = $"run {i + 1} of {count}: {plan.NameOf(cell, side)}: {run.Store.Name}, seed {run.Seed}";
                var made = await series.MakeAsync(new SeriesStep(label, _ => series.Host.MakeInOrderAsync(run)));
                attempts = made.Attempts;
                data = made.Run.Run;
                if (!IsInterrupted(data))
                {
                    progress.Add(cell, side, round, made.Run.DirectoryPath);
                }
            }

            var counts = data.Summary.IsComparable();
            runs.Add(new ComparedRun(cell, side, round, data, counts));
            if (!counts)
            {
                voidRuns[cell, side] += attempts;
            }

            if (data.Summary.ExitCode is ExitCodes.Invalid or ExitCodes.Interrupted || (!counts && cells == 1))
            {
                break;
            }
        }

        return runs;
    }
}
