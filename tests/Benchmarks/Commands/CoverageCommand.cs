using Testbed.Benchmarks.Support;
using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Benchmarks.Commands;

/// <summary>
/// <c>coverage</c>: holds the intervals of <c>compare</c> against recorded rounds of equal builds. Each trial draws
/// some rounds, and tosses a coin for the baseline of each, so the true ratio is 1.
/// </summary>
internal static class CoverageCommand
{
    private const int Trials = 400;
    private const int MainRounds = 10;
    private const int KillRounds = 9;
    private const double EvidenceOf95 = 20;

    public static void Run(TextWriter output, string directory)
    {
        // The runs of a round, and no others, share a seed.
        RunData[][] rounds =
        [
            .. RunDirectory.List(directory).Select(run => RunData.Load(run.FullPath))
                .GroupBy(run => run.Manifest.Seed, (_, runs) => runs.ToArray()).Where(runs => runs.Length == 2),
        ];
        var main = Array.FindAll(rounds, runs => runs[0].Round.IsMain);
        var kills = Array.FindAll(rounds, runs => runs[0].Manifest.Round == "kill");
        if (main.Length < MainRounds)
        {
            throw new InvalidOperationException($"{directory} has fewer than {MainRounds} rounds without faults");
        }

        var random = new Random(1);
        List<Trial> trials = [];
        for (var i = 0; i < Trials; i++)
        {
            random.Shuffle(main);
            random.Shuffle(kills);
            RunData[][] drawn = [.. main.Take(MainRounds), .. kills.Take(KillRounds)];
            Array.ForEach(drawn, random.Shuffle);
            trials.AddRange(Judge(drawn));
        }

        var table = new MetricTable(2, "metric", "method", "covers 1, %", "median half-width, %");
        foreach (var same in trials.GroupBy(trial => (trial.Metric, trial.Method)))
        {
            var covering = same.Count(trial => Math.Abs(trial.Change.Mean) <= trial.HalfWidth);
            var halfWidth = Math.Exp(Quantiles.Median([.. same.Select(trial => trial.HalfWidth)])) - 1;
            table.Add(
                same.Key.Metric, same.Key.Method, MetricTable.Number(100.0 * covering / same.Count(), 1),
                MetricTable.Number(100 * halfWidth));
        }

        output.WriteLine($"{Trials} comparisons, each of {MainRounds} of {main.Length} rounds without faults "
            + $"and {Math.Min(KillRounds, kills.Length)} of {kills.Length} with kills.");
        table.Print(output);
    }

    private static IEnumerable<Trial> Judge(RunData[][] rounds)
    {
        var rules = new ComparisonRules { IsJudgedOnce = true };
        var model = new PairedRuns(
            Array.ConvertAll(rounds, runs => runs[0]), Array.ConvertAll(rounds, runs => runs[1]), rules);
        foreach (var outcome in model.Outcomes.Where(each => each.Pairs >= PairedComparison.MinPairs))
        {
            var metric = model.MetricOf(outcome);
            if (metric.StallNanos is not null)
            {
                yield return new Trial(metric.Label, "per round, t", outcome.Change);
            }
            else if (metric is { IsTail: true, IsPrimary: true })
            {
                var perRound = PairedComparison.Compare([outcome.Metric with { Pooled = null }], rules)[0].Change;
                yield return new Trial(metric.Label, "pooled, t", outcome.Change);
                yield return new Trial(metric.Label, "per round, t", perRound);
                yield return new Trial(metric.Label, "per round, e-value", perRound with { IsJudgedOnce = false });
            }
        }
    }

    private sealed record Trial(string Metric, string Method, PairedChange Change)
    {
        public double HalfWidth { get; } = Change.Reach(EvidenceOf95);
    }
}
