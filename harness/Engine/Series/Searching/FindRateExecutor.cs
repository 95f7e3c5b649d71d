using System.Globalization;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Specs;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Series.Searching;

/// <summary>Carries out <c>harness find-rate</c>: runs on fresh clusters until the rate is found.</summary>
internal static class FindRateExecutor
{
    /// <summary>A search that needs more runs follows a drifting machine, and may never end.</summary>
    private const int MaxRuns = 40;

    /// <summary>Searches; returns the exit code.</summary>
    public static Task<int> ExecuteAsync(RunOptions options, IRunView view, CancellationToken cancel) =>
        ExecuteAsync(options, new SeriesHost(view, cancel));

    internal static async Task<int> ExecuteAsync(RunOptions options, SeriesHost host)
    {
        using var series = new RunSeries("find-rate", options.ResultsRoot, SeriesPurpose.Measuring, host);
        var search = new RateSearch(options.RatePerSecond
            ?? throw new ArgumentException("there is no rate to begin with", nameof(options)));
        var runs = new List<RateRun>();
        Manifest? manifest = null;
        int? exitCode = null;
        string? ended = null;
        while (search.Next is { } rate)
        {
            if (runs.Count == MaxRuns)
            {
                exitCode = ExitCodes.Undecided;
                ended = $"{MaxRuns} runs disagree; the machine's speed may be drifting";
                break;
            }

            var label = string.Create(CultureInfo.InvariantCulture, $"run {runs.Count + 1}: {rate:#,0.##} operations/s");
            var run = SearchedRun.At(options, rate, runs.Count, Path.Combine(series.DirectoryPath, "runs"));
            var step = new SeriesStep(label, run) { IsConclusive = summary => ResultOf(summary, runs) is not null };
            var made = (await series.MakeAsync(step).ConfigureAwait(false)).Run;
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

        exitCode ??= search.Met is null ? ExitCodes.Missed : ExitCodes.Ok;
        if (manifest is null)
        {
            series.View.Done($"nothing was found: {ended}\n", null);
            return exitCode.Value;
        }

        var findings = new RateFindings
        {
            Manifest = manifest,
            Asked = [.. options.Thresholds.All.Select(limit => limit.Text)],
            Limits = SearchedRun.LimitsOf(options),
            Runs = runs,
            Met = search.Met,
            Missed = search.Missed,
            Ended = ended,
            Again = AgainOf(options),
        };
        Report(findings, series.DirectoryPath, series.View);
        return exitCode.Value;
    }

    /// <summary>Where the report cannot be written, the answer is said all the same.</summary>
    private static void Report(RateFindings findings, string directory, IRunView view)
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
            // Nothing could tell it again but as many runs.
            view.Done(headline + "\n", null, headline);
            throw;
        }

        view.Done(text, directory, headline);
    }

    /// <summary>Null: the run says nothing about its rate.</summary>
    private static RateResult? ResultOf(Summary run, List<RateRun> earlier) => run.ExitCode switch
    {
        ExitCodes.Ok => RateResult.Met,
        ExitCodes.Missed => RateResult.Missed,
        ExitCodes.Void when WasOverloaded(run, earlier) => RateResult.Overloaded,
        _ => null,
    };

    /// <summary>Overload can keep the test from its plan, but excuses no other failure, such as a crash.</summary>
    private static bool WasOverloaded(Summary run, List<RateRun> earlier)
    {
        var overloads = run.Failures().Where(cause => IsOverload(cause, run, earlier)).ToList();
        return overloads.Count > 0 && run.Failures().Except(overloads).All(cause => cause.Blame == Blame.Test);
    }

    private static bool IsOverload(Cause cause, Summary run, List<RateRun> earlier)
    {
        if (cause.Kind != CauseKind.NeverSucceeded)
        {
            return cause.Kind is CauseKind.LoadLate or CauseKind.LoadShed;
        }

        // An overloaded store serves an operation at lower rates, and in the warm-up until its queues are full. If
        // the operation has not succeeded even then, the store or its client lacks it.
        var operations = earlier.SelectMany(each => each.Summary.Operations).Concat(run.Operations);
        return operations.Any(each => each.Operation == cause.Operation && each.Ok > 0);
    }

    private static string AgainOf(RunOptions options) => "harness find-rate " + string.Join(' ', options.Spec
        .Where(value => value.Origin.Kind != OriginKind.Default).With(Flags.Seed, options.Seed)
        .OfRun.Arguments.Select(ShellWord.Quote));
}
