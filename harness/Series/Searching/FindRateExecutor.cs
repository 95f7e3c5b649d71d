using System.Globalization;
using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Series.Searching;

/// <summary>Implements <c>harness find-rate</c>. Tries rates until the search converges.</summary>
internal static class FindRateExecutor
{
    /// <summary>
    /// The maximum number of runs. If a search needs more, the machine's speed is probably drifting and the search may
    /// never converge.
    /// </summary>
    private const int MaxRuns = 40;

    /// <summary>Runs the search and returns the exit code.</summary>
    public static Task<int> ExecuteAsync(RunRequest options, IRunView view, CancellationToken cancel) =>
        ExecuteAsync(options, new SeriesHost(view, cancel));

    internal static async Task<int> ExecuteAsync(RunRequest options, SeriesHost host)
    {
        using var series = new RunSeries("find-rate", options.Output.ResultsRoot, SeriesPurpose.Measuring, host);
        var search = new RateSearch(SearchedRun.FirstRate(options));
        var found = await RunPlanner.SurveyForFaultsAsync(options, host.Cancel);
        await using var records = new SeriesRecords([options], series);
        await records.LoadAsync();
        var runs = new List<RateRun>();
        Manifest? manifest = null;
        int? exitCode = null;
        string? ended = null;
        while (search.Next is { } rate)
        {
            if (runs.Count == MaxRuns)
            {
                exitCode = ExitCodes.Undecided;
                ended = $"the search did not converge in {MaxRuns} runs; the machine's speed may be drifting";
                break;
            }

            var label = string.Create(CultureInfo.InvariantCulture, $"run {runs.Count + 1}: {rate:#,0.##} operations/s");
            var run = SearchedRun.At(options, rate, runs.Count, Path.Combine(series.DirectoryPath, "runs"), found);
            run = records.Supply(run);
            var step = new SeriesStep(label, _ => series.Host.MakeInOrderAsync(run))
            {
                IsConclusive = summary => ResultOf(summary, runs) is not null,
            };
            FinishedRun made;
            try
            {
                made = (await series.MakeAsync(step)).Run;
            }
            catch (Exception e) when (runs.Count > 0 && e is AttachException or OperationCanceledException)
            {
                // A run that ends while attaching leaves no summary. The earlier runs still deserve their report.
                exitCode = host.Cancel.IsCancellationRequested ? ExitCodes.Interrupted : ExitCodes.Void;
                ended = host.Cancel.IsCancellationRequested ? "it was interrupted" : e.Message;
                break;
            }

            if (ResultOf(made.Summary, runs) is not { } result)
            {
                exitCode = made.Summary.ExitCode;
                ended = $"run {made.Summary.RunId} is {RunSeries.Describe(made.Summary)}";
                break;
            }

            manifest ??= made.Run.Manifest;
            runs.Add(new RateRun(rate, result, made.Summary));
            search.Add(result == RateResult.Met);
        }

        await records.CleanUpAsync();
        exitCode ??= search.Met is null ? ExitCodes.Missed : ExitCodes.Ok;
        if (manifest is null)
        {
            series.View.Done($"no rate was found: {ended}\n", null);
            return exitCode.Value;
        }

        var findings = new RateSearchResult
        {
            Manifest = manifest,
            Asked = [.. options.Thresholds.All.Select(limit => limit.Text)],
            Limits = SearchedRun.LimitsOf(options, found),
            Runs = runs,
            Met = search.Met,
            Missed = search.Missed,
            Ended = ended,
            Again = AgainOf(options),
        };
        Report(findings, series.DirectoryPath, series.View);
        return exitCode.Value;
    }

    /// <summary>Writes the report. Prints the result even if writing fails.</summary>
    private static void Report(RateSearchResult findings, string directory, IRunView view)
    {
        var headline = RateReport.Headline(findings);
        string text;
        view.Phase("report");
        try
        {
            text = RateReport.Write(findings, directory, view.Width, view.Painter);
        }
        catch (ResultsException)
        {
            // Print the result before failing, since recovering it would mean repeating every run.
            view.Done(headline + "\n", null, headline);
            throw;
        }

        view.Done(text, directory, headline);
    }

    /// <summary>Classifies a run. Returns null if it gives no information about its rate.</summary>
    private static RateResult? ResultOf(Summary run, List<RateRun> earlier) => run.ExitCode switch
    {
        ExitCodes.Ok => RateResult.Met,
        ExitCodes.Missed => RateResult.Missed,
        ExitCodes.Void when WasOverloaded(run, earlier) => RateResult.Overloaded,
        _ => null,
    };

    /// <summary>
    /// Returns true if overload explains why a run's verdict is VOID. Overload may also cause failures in the test
    /// itself, but is not accepted as the explanation for other failures, such as a node crash.
    /// </summary>
    private static bool WasOverloaded(Summary run, List<RateRun> earlier)
    {
        var overloads = run.Failures().Where(cause => IsOverload(cause, run, earlier)).ToList();
        return overloads.Count > 0 && run.Failures().Except(overloads).All(cause => cause.Blame == Blame.Test);
    }

    private static bool IsOverload(Cause cause, Summary run, List<RateRun> earlier)
    {
        if (cause.Kind != CauseKind.NeverSucceeded)
        {
            return cause.Kind is CauseKind.LoadLate or CauseKind.LoadShed or CauseKind.ClientLimited;
        }

        // An overloaded store still serves the operation at lower rates, and during warm-up until its queues fill. If
        // the operation never succeeded at all, the store or its client does not support it.
        var operations = earlier.SelectMany(each => each.Summary.Operations).Concat(run.Operations);
        return operations.Any(each => each.Operation == cause.Operation && each.Ok > 0);
    }

    private static string AgainOf(RunRequest options) => "harness find-rate " + string.Join(' ', options.Spec
        .Where(value => value.Origin.Kind != OriginKind.Default).With(Flags.Seed, options.Seed)
        .OfRun.Arguments.Select(ShellWord.Quote));
}
