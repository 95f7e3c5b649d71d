using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Series;
using Testbed.Harness.Series.Comparing;
using Testbed.Harness.Series.Gate;
using Testbed.Harness.Series.Hunting;
using Testbed.Harness.Series.Searching;
using Testbed.Reports;
using Testbed.Reports.Hunts;
using Testbed.Workloads;

namespace Testbed.Harness.Cli.Plans;

/// <summary>
/// Prints what a command would do, without starting or writing anything. If a failure can be detected in advance,
/// returns the exit code that the real command would.
/// </summary>
internal static class DryRun
{
    public static async Task<int> ShowAsync(RunRequest options, CliContext context, CancellationToken cancel)
    {
        ResultsRoot.RequireReachable(options.Output.ResultsRoot);
        var run = await RunPlanner.PlanAsync(options, cancel);
        var waits = run.Schedule.Faults.Any(fault => fault.ReadyWaitNanos > 0) ? ", and the waits for Pods" : "";
        Write(context, [.. PlanText.Of(run), ("directory", PlanText.DirectoryOf(run)),
            ("takes", PlanText.Time(PlanText.SecondsOf(run)) + waits)]);
        return await JudgeAsync(run, context, cancel);
    }

    /// <summary>Prints a gate's plan: the run of a main round, and the duration of each kind of round.</summary>
    public static async Task<int> ShowAsync(GateOptions options, CliContext context, CancellationToken cancel)
    {
        ResultsRoot.RequireReachable(options.Run.Output.ResultsRoot);
        var plan = options.RoundsOf(options.Run, options.Run);
        var main = await RunPlanner.PlanAsync(plan.Shape(options.Run, plan.Main, 0), cancel);
        Write(context,
        [
            .. PlanText.Of(main),
            .. plan.Kinds.Prepend(plan.Trial).Select(kind => ("rounds", Round(plan.Shape(options.Run, kind, 0)))),
            ("directory", Path.Combine(options.Run.Output.ResultsRoot, "gate-TIME")),
            ("takes", $"until the result is conclusive, or --budget {DurationText.Format(options.BudgetNanos)} is spent"),
        ]);
        return await JudgeAsync(main, context, cancel);

        string Round(RunRequest run) => $"{run.Context.Round.Name}: "
            + (run.Load.Precondition > 0 ? $"up to {Units.Count(run.Load.Precondition, "operation")} at full speed, then " : "")
            + $"{Units.Seconds(run.Load.WarmupNanos / 1e9)} of warm-up and {Units.Seconds(run.Load.DurationNanos / 1e9)} per side"
            + (run.Faults.Request.IsEmpty ? "" : $", with {Units.Count(run.CompileFaults(main.Store).Faults.Count, "kill")}");
    }

    /// <summary>Prints the first run of a rate search. The other runs differ only in rate and seed.</summary>
    public static async Task<int> ShowSearchAsync(
        RunRequest options, CliContext context, CancellationToken cancel)
    {
        ResultsRoot.RequireReachable(options.Output.ResultsRoot);
        var directory = Path.Combine(options.Output.ResultsRoot, "find-rate-TIME");
        var found = await RunPlanner.SurveyForFaultsAsync(options, cancel);
        var first = SearchedRun.At(options, SearchedRun.FirstRate(options), 0, Path.Combine(directory, "runs"), found);
        var run = await RunPlanner.PlanAsync(first, cancel);
        Write(context, [.. PlanText.Of(run),
            ("runs", FormattableString.Invariant(
                $"about {SearchedRun.TypicalCount}; this is the first, the others differ in rate and seed")),
            .. SeriesRecords.Plan([options]).Select(line => ("runs", line)),
            ("directory", directory),
            ("takes", PlanText.Time(SearchedRun.TypicalCount * PlanText.SecondsOf(run)))]);
        return await JudgeAsync(run, context, cancel);
    }

    /// <summary>Prints the first runs of a hunt.</summary>
    public static async Task<int> ShowAsync(HuntOptions options, CliContext context, CancellationToken cancel)
    {
        const int shown = 30;
        ResultsRoot.RequireReachable(options.Run.Output.ResultsRoot);
        var order = new HuntOrder(options.Scope, options.Run.Seed);
        var trials = Enumerable.Range(0, shown).Select(_ => order.Next(new StoreKnowledge())).ToList();
        var first = await RunPlanner.PlanAsync(options.RunOf(trials[0]), cancel);
        Write(context, [.. trials.Select(trial => ("runs", trial.ToString())), ("runs", "and so on; the plan adapts to the results of the trial and of earlier runs"),
            .. HuntReport.NotGiven(options.Refused).Select(line => ("skipped", line)),
            ("directory", Path.Combine(options.Run.Output.ResultsRoot, "hunt-TIME"))]);
        return await JudgeAsync(first, context, cancel);
    }

    /// <summary>Prints a comparison's plan, including the runs it would perform.</summary>
    public static async Task<int> ShowAsync(
        CompareOptions options, CliContext context, CancellationToken cancel)
    {
        var root = options.Run.Output.ResultsRoot;
        ResultsRoot.RequireReachable(root);
        var directory = ("directory", Path.Combine(root, "compare-TIME"));
        if (options.Charted.Count > 0)
        {
            var charted = options.Charted.SelectMany(group => group.Directories).Select(RunData.Load);
            Write(context, [.. charted.Select(run => ("chart", run.DirectoryPath)), directory]);
            return ExitCodes.Ok;
        }

        if (options.Strategies.Count == 0)
        {
            var refusal = ComparisonReport.Refusal(options.Baseline, options.Candidate, options.Force);
            Write(context, [("baseline", string.Join(", ", options.Baseline)),
                ("candidate", string.Join(", ", options.Candidate)), directory]);
            context.Out.Write(refusal);
            return refusal is null ? ExitCodes.Ok : ExitCodes.Usage;
        }

        var runs = new List<RunPlan>();
        foreach (var run in FirstRuns(options))
        {
            runs.Add(await RunPlanner.PlanAsync(run, cancel));
        }

        foreach (var run in runs)
        {
            Write(context, PlanText.Of(run));
            context.Out.WriteLine();
        }

        var count = FormattableString.Invariant($"{runs.Count * options.Repeat}, alternating; the seed increases by 1 after ")
            + (options.Strategies.Count > 2 ? "every second round" : "every second pair");
        var seconds = runs.Sum(PlanText.SecondsOf) * options.Repeat;
        if (options.Rounds.Count > 0)
        {
            count = "repeated in rounds until the result is conclusive or --budget is spent; each round has its own seed";
            seconds = Math.Max(seconds / options.Cells.Count, options.BudgetNanos / 1e9);
        }

        var records = SeriesRecords.Plan([.. options.Cells.SelectMany(cell => cell)]).Select(line => ("runs", line));
        (string, string)[] search = options.Rounds.Any(plan => plan.NeedsPeaks)
            ? [("runs", "a search for each side's peak comes first, and one more kind of round passes through rising rates beyond it")]
            : [];
        Write(context, [.. search, ("runs", count), .. records, directory, ("takes", PlanText.Time(seconds))]);
        if (options.Rounds.Count > 0 && BudgetAdvice.BeforeStart(options.Rounds, options.BudgetNanos) is { } advice)
        {
            Write(context, [("note", advice)]);
        }

        foreach (var run in runs)
        {
            var exitCode = await JudgeAsync(run, context, cancel);
            if (exitCode != ExitCodes.Ok)
            {
                return exitCode;
            }
        }

        return ExitCodes.Ok;
    }

    /// <summary>Returns the first run of each compared configuration, for every sweep cell or kind of round.</summary>
    private static IEnumerable<RunRequest> FirstRuns(CompareOptions options) => options.Rounds.Count > 0
        ? from plan in options.Rounds
          from kind in plan.Kinds
          from side in plan.Sides
          let spec = plan.UsualShare is { } share ? side.Spec.With<LoadShape>(Flags.Rate, share) : side.Spec
          select plan.Shape(side.With(spec), kind, 0)
        : options.Cells.SelectMany(cell => cell);

    /// <summary>Checks whether the cluster could start, and reports a failure as a real run would.</summary>
    private static async Task<int> JudgeAsync(RunPlan run, CliContext context, CancellationToken cancel)
    {
        try
        {
            await RunPlanner.CheckStartAsync(run, cancel);
            return ExitCodes.Ok;
        }
        catch (ClusterStartException e)
        {
            context.Out.WriteLine();
            context.Out.WriteLine("VOID  The cluster did not start: " + e.Message);
            return ExitCodes.Void;
        }
    }

    /// <summary>Formats labelled rows. A label is shown only where it changes.</summary>
    public static IEnumerable<string> Lines(IEnumerable<(string Label, string Text)> rows)
    {
        var before = "";
        foreach (var (label, text) in rows)
        {
            yield return (label == before ? "" : label).PadRight(10) + TableLayout.Printable(text);
            before = label;
        }
    }

    private static void Write(CliContext context, IEnumerable<(string Label, string Text)> rows)
    {
        foreach (var line in Lines(rows))
        {
            context.Out.WriteLine(line);
        }
    }
}
