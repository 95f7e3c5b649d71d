using System.Globalization;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs.Comparing;

/// <summary>Carries out <c>harness compare</c>.</summary>
internal static class CompareCommand
{
    private static readonly string[] Sides = ["baseline", "candidate"];

    /// <summary>Compares finished runs, or makes the runs first; returns the exit code.</summary>
    public static async Task<int> ExecuteAsync(
        CompareOptions options, IRunView view, CancellationToken cancel)
    {
        if (options.Strategies.Count > 2)
        {
            return await SeveralCommand.ExecuteAsync(options, view, cancel).ConfigureAwait(false);
        }

        var (baseline, candidate, worst) = (options.Baseline, options.Candidate, ExitCodes.Ok);
        if (options.Strategies.Count > 0)
        {
            (baseline, candidate, worst) = await MakeCellsAsync(options, view, cancel).ConfigureAwait(false);
            if (baseline.Count == 0 || candidate.Count == 0)
            {
                view.Done("nothing to compare: the runs did not come to their end\n", null);
                return worst;
            }
        }

        var name = string.Create(
            CultureInfo.InvariantCulture, $"compare-{DateTime.UtcNow:yyyyMMdd'T'HHmmss'Z'}");
        var folder = Path.Combine(options.Run.ResultsRoot, name);
        view.Phase("report");
        var limits = options.Run.Thresholds;
        var result = ComparisonReport.Write(baseline, candidate, folder, options.Force,
            options.Strategies.Count > 0 ? null : summary => Held(summary, limits),
            new ComparisonRules { FailOn = options.FailOn }, view.Painter);
        view.Done(result.TextFor(view.Width), result.Refused ? null : folder, result.Line);
        return result.Refused ? ExitCodes.Usage
            : result.Runs.Select(r => r.ExitCode).Append(CodeOf(result.Fails))
                .Aggregate(worst, ExitCodes.Worse);
    }

    /// <summary>A rule that failed decides, whatever the others say.</summary>
    private static int CodeOf(IReadOnlyList<FailState> rules) =>
        rules.Contains(FailState.Failed) ? ExitCodes.Missed
            : rules.Contains(FailState.Open) ? ExitCodes.Undecided : ExitCodes.Ok;

    /// <summary>A finished run under limits that were given now.</summary>
    internal static Summary Held(Summary summary, Thresholds limits)
    {
        if (!summary.Complete)
        {
            // Whoever interrupted it did not interrupt this comparison; wrong answers stay wrong.
            return summary with
            {
                ExitCode = summary.Verdict == VerdictKind.Invalid ? ExitCodes.Invalid : ExitCodes.Void,
            };
        }

        return LimitCheck.Judge(summary, limits.All);
    }

    /// <summary>
    /// Makes the runs of every cell. One that is void ends its cell; one that is invalid or interrupted ends
    /// all.
    /// </summary>
    private static async Task<(IReadOnlyList<string> Baseline, IReadOnlyList<string> Candidate, int Worst)>
        MakeCellsAsync(CompareOptions options, IRunView view, CancellationToken cancel)
    {
        List<string> baseline = [];
        List<string> candidate = [];
        var worst = ExitCodes.Ok;
        foreach (var cell in options.Cells)
        {
            if (options.Cells.Count > 1)
            {
                view.Note(string.Create(CultureInfo.InvariantCulture, $"values of {cell[0].ValueBytes} bytes"));
            }

            var made = await MakeRunsAsync(options, cell, view, cancel).ConfigureAwait(false);
            baseline.AddRange(made.Baseline);
            candidate.AddRange(made.Candidate);
            worst = ExitCodes.Worse(worst, made.ExitCode);
            if (made.ExitCode is ExitCodes.Invalid or ExitCodes.Interrupted)
            {
                break;
            }
        }

        return (baseline, candidate, worst);
    }

    /// <summary>
    /// Runs both sides in <see cref="Turns"/>. A run that is invalid, void or interrupted ends the series.
    /// </summary>
    private static async Task<(List<string> Baseline, List<string> Candidate, int ExitCode)> MakeRunsAsync(
        CompareOptions options, IReadOnlyList<RunOptions> cell, IRunView view, CancellationToken cancel)
    {
        List<string>[] folders = [[], []];
        var worst = ExitCodes.Ok;
        for (var i = 0; i < options.Repeat * 2; i++)
        {
            var side = Turns.SideOf(i);
            var run = cell[side] with { Seed = Turns.SeedOf(cell[side].Seed, i) };
            view.Note(string.Create(CultureInfo.InvariantCulture,
                $"run {i + 1} of {options.Repeat * 2}: {Sides[side]}, {run.ClusterName}, seed {run.Seed}"));
            var result = await RunCommand.MakeAsync(run, view, cancel).ConfigureAwait(false);
            view.Note(Standing.Of(result.Summary).Word + ": " + result.Summary.VerdictReason);
            worst = ExitCodes.Worse(worst, result.Summary.ExitCode);
            if (result.Summary.ExitCode is not (ExitCodes.Ok or ExitCodes.Missed))
            {
                break;
            }

            folders[side].Add(result.Folder);
        }

        var pairs = Math.Min(folders[0].Count, folders[1].Count);
        return (folders[0][..pairs], folders[1][..pairs], worst);
    }
}
