using System.Globalization;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs.Comparing;

/// <summary>Carries out <c>harness compare</c> for more than two systems.</summary>
internal static class SeveralCommand
{
    /// <summary>Makes the runs and compares them; returns the exit code.</summary>
    public static async Task<int> ExecuteAsync(
        CompareOptions options, IRunView view, CancellationToken cancel)
    {
        var systems = options.Cells[0];
        List<string>[] folders = [.. systems.Select(_ => new List<string>())];
        var worst = ExitCodes.Ok;
        for (var round = 0; round < options.Repeat && IsGood(worst); round++)
        {
            // There and back, so that a drift of the machine's speed meets all alike.
            var order = Enumerable.Range(0, systems.Count);
            foreach (var side in round % 2 == 0 ? order : order.Reverse())
            {
                var run = systems[side] with { Seed = Turns.SeedOfPair(options.Run.Seed, round) };
                view.Note(string.Create(CultureInfo.InvariantCulture,
                    $"round {round + 1} of {options.Repeat}: {run.ClusterName}, seed {run.Seed}"));
                var result = await RunCommand.MakeAsync(run, view, cancel).ConfigureAwait(false);
                view.Note(Standing.Of(result.Summary).Word + ": " + result.Summary.VerdictReason);
                worst = ExitCodes.Worse(worst, result.Summary.ExitCode);
                if (!IsGood(result.Summary.ExitCode))
                {
                    break;
                }

                folders[side].Add(result.Folder);
            }
        }

        var rounds = folders.Min(side => side.Count);
        if (rounds == 0)
        {
            view.Done("nothing to compare: the runs did not come to their end\n", null);
            return worst;
        }

        var name = string.Create(CultureInfo.InvariantCulture, $"compare-{DateTime.UtcNow:yyyyMMdd'T'HHmmss'Z'}");
        var folder = Path.Combine(options.Run.ResultsRoot, name);
        view.Phase("report");
        var compared = SeveralReport.Write(
            [.. folders.Select(side => side[..rounds])], folder, options.Force, view.Painter);
        view.Done(compared.TextFor(view.Width), compared.Refused ? null : folder);
        return compared.Refused ? ExitCodes.Usage : worst;
    }

    private static bool IsGood(int exitCode) => exitCode is ExitCodes.Ok or ExitCodes.Missed;
}
