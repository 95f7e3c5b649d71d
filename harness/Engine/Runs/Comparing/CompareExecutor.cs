using System.Globalization;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs.Comparing;

/// <summary>Carries out <c>harness compare</c>.</summary>
internal static class CompareExecutor
{
    private static readonly string[] Sides = ["baseline", "candidate"];

    /// <summary>Compares finished runs, or makes the runs first; returns the exit code.</summary>
    public static async Task<int> ExecuteAsync(
        CompareOptions options, IRunView view, CancellationToken cancel)
    {
        var (sides, worst) = options.Cells.Count == 0 ? ([options.Baseline, options.Candidate], ExitCodes.Ok)
            : await MakeCellsAsync(options, view, cancel).ConfigureAwait(false);
        if (options.Cells.Count > 0 && sides[0].Count == 0)
        {
            view.Done("nothing to compare: the runs did not come to their end\n", null);
            return worst;
        }

        var name = string.Create(
            CultureInfo.InvariantCulture, $"compare-{DateTime.UtcNow:yyyyMMdd'T'HHmmss'Z'}");
        var directory = Path.Combine(options.Run.ResultsRoot, name);
        view.Phase("report");
        if (sides.Count > 2)
        {
            var several = SeveralReport.Write(sides, directory, options.Force, view.Painter);
            view.Done(several.TextFor(view.Width), several.Refused ? null : directory);
            return several.Refused ? ExitCodes.Usage : worst;
        }

        var limits = options.Run.Thresholds;
        var result = ComparisonReport.Write(sides[0], sides[1], directory, options.Force,
            options.Strategies.Count > 0 ? null : summary => Held(summary, limits),
            new ComparisonRules { FailOn = options.FailOn }, view.Painter);
        view.Done(result.TextFor(view.Width), result.Refused ? null : directory, result.Line);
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

        return ThresholdCheck.Judge(summary, limits.All);
    }

    /// <summary>
    /// Makes the runs of every cell in <see cref="Turns"/>, and returns those of whole rounds by side. One
    /// that is void ends its cell; one that is invalid or interrupted ends all.
    /// </summary>
    private static async Task<(IReadOnlyList<IReadOnlyList<string>> Sides, int Worst)> MakeCellsAsync(
        CompareOptions options, IRunView view, CancellationToken cancel)
    {
        List<string>[] sides = [.. options.Strategies.Select(_ => new List<string>())];
        var (count, worst) = (options.Repeat * sides.Length, ExitCodes.Ok);
        foreach (var cell in options.Cells)
        {
            if (options.Cells.Count > 1)
            {
                view.Note($"values of {cell[0].ValueBytes} bytes");
            }

            for (var i = 0; i < count; i++)
            {
                var side = Turns.SideOf(i, sides.Length);
                var run = cell[side] with { Seed = Turns.SeedOfPair(cell[side].Seed, i / sides.Length) };
                view.Note($"run {i + 1} of {count}: {(sides.Length == 2 ? Sides[side] + ", " : "")}"
                    + $"{run.ClusterName}, seed {run.Seed}");
                var result = await RunExecutor.MakeAsync(run, view, cancel).ConfigureAwait(false);
                view.Note(Standing.Of(result.Summary).Word + ": " + result.Summary.VerdictReason);
                worst = ExitCodes.Worse(worst, result.Summary.ExitCode);
                if (result.Summary.ExitCode is not (ExitCodes.Ok or ExitCodes.Missed))
                {
                    break;
                }

                sides[side].Add(result.DirectoryPath);
            }

            var rounds = sides.Min(side => side.Count);
            sides = [.. sides.Select(side => side[..rounds])];
            if (worst is ExitCodes.Invalid or ExitCodes.Interrupted)
            {
                break;
            }
        }

        return (sides, worst);
    }
}
