using Testbed.Reports;

namespace Testbed.Tests.Unit.Reports;

/// <summary>
/// Whole series of runs from drawn metrics. Their noise has the shape of that of real runs: slow times of the
/// machine that last for several runs and meet all metrics, tails far noisier than the rest, and single runs
/// beside which something else had the CPUs.
/// </summary>
public sealed class SeriesRuleTests(ITestOutputHelper output)
{
    private const ulong Seed = 20_261_220;

    /// <summary>As many as ten minutes have on a busy machine.</summary>
    private const int Rounds = 11;

    private const double BusyRuns = 0.08;

    private static readonly ComparisonRules Rules = new(Level: 0.02, MinimumEffect: 0.1);

    /// <summary>Standard deviation of one run's logarithm: node CPU, goodput, p50 and p99 of reads, writes.
    /// </summary>
    private static readonly double[] Noise = [0.05, 0.006, 0.1, 0.35, 0.12, 0.35];

    /// <summary>What a busy machine adds to the same: half to one and a half times as much.</summary>
    private static readonly double[] Busy = [0.4, -0.02, 0.6, 1.2, 0.6, 1.2];

    [Theory]
    [InlineData(1, 10)]
    [InlineData(2, 40)]
    [Slow]
    public void A_build_against_itself_is_called_worse_in_at_most_one_of_a_hundred_series(
        double noise, int undecided)
    {
        var ends = Series(1_000, noise, slower: 0);

        Assert.InRange(ends.Count(e => e.Verdict == SeriesVerdict.Worse), 0, 10);
        Assert.InRange(ends.Count(e => e.Verdict == SeriesVerdict.Open), 0, undecided);
    }

    [Fact]
    public void Nodes_that_need_30_percent_more_CPU_time_are_caught_in_a_few_rounds()
    {
        var ends = Series(500, 1, slower: 0.3);

        Assert.InRange(ends.Count(e => e.Verdict == SeriesVerdict.Worse), 495, 500);
        Assert.InRange(ends.Average(e => e.Rounds), 2, 3.5);
        Assert.InRange(Series(500, 2, slower: 0.3).Count(e => e.Verdict == SeriesVerdict.Worse), 475, 500);
    }

    [Fact]
    public void With_time_for_two_rounds_only_most_equal_builds_end_well_and_hardly_any_slower_one()
    {
        Assert.InRange(
            Series(500, 1, slower: 0, rounds: 2).Count(e => e.Verdict == SeriesVerdict.NotWorse), 375, 500);
        Assert.InRange(
            Series(500, 1, slower: 0.3, rounds: 2).Count(e => e.Verdict == SeriesVerdict.NotWorse), 0, 10);
    }

    [Fact]
    public void Few_pairs_end_nothing_well()
    {
        SeriesVerdict Judge(int pairs, bool isLast)
        {
            double?[] same = [.. Enumerable.Repeat((double?)1, pairs)];
            PairedMetric metric = new("m", "m", Direction.LowerIsBetter, same, same, null);
            return SeriesRule.Judge(PairedComparison.Compare([metric], Rules), Rules, isLast);
        }

        Assert.Equal(SeriesVerdict.Open, Judge(3, isLast: true));
        Assert.Equal(SeriesVerdict.Open, Judge(3, isLast: false));
        Assert.Equal(SeriesVerdict.NotWorse, Judge(4, isLast: true));
        Assert.Equal(SeriesVerdict.NotWorse, Judge(4, isLast: false));
        Assert.Equal(SeriesVerdict.Open, SeriesRule.Judge([], Rules, isLast: true));
    }

    private List<(SeriesVerdict Verdict, int Rounds)> Series(
        int count, double noise, double slower, int rounds = Rounds)
    {
        SplitMix random = new(Seed);
        List<(SeriesVerdict Verdict, int Rounds)> ends = [];
        for (int i = 0; i < count; i++)
        {
            ends.Add(One(ref random, noise, slower, rounds));
        }

        output.WriteLine($"seed {Seed}: " + string.Join(", ", ends.GroupBy(e => e.Verdict)
            .Select(g => $"{g.Count()} {g.Key} after {g.Average(e => e.Rounds):0.0} rounds")));
        return ends;
    }

    private static (SeriesVerdict Verdict, int Rounds) One(
        ref SplitMix random, double noise, double slower, int rounds)
    {
        List<double?>[][] values =
            [.. new int[2].Select(_ => Noise.Select(_ => new List<double?>()).ToArray())];
        List<ulong> seeds = [];
        double weather = 0;
        for (int round = 1; ; round++)
        {
            foreach (int side in round % 2 == 1 ? new[] { 0, 1, 1, 0 } : [1, 0, 0, 1])
            {
                weather = (weather / 2) + (Math.Sqrt(0.75) * HeavyTailed(ref random));
                double busy = Uniform(ref random) < BusyRuns ? 0.5 + Uniform(ref random) : 0;
                for (int figure = 0; figure < Noise.Length; figure++)
                {
                    double luck = (0.6 * weather) + (0.8 * HeavyTailed(ref random));
                    double change = side == 1 && figure == 0 ? 1 + slower : 1;
                    values[side][figure].Add(
                        100 * change * Math.Exp((noise * Noise[figure] * luck) + (busy * Busy[figure])));
                }
            }

            seeds.AddRange([(ulong)round, (ulong)round]);
            SeriesVerdict verdict = SeriesRule.Judge(
                PairedComparison.Compare([.. Noise.Select((_, f) => Metric(f, values, seeds))], Rules), Rules,
                isLast: round == rounds);
            if (verdict != SeriesVerdict.Open || round == rounds)
            {
                return (verdict, round);
            }
        }
    }

    private static PairedMetric Metric(int figure, List<double?>[][] values, List<ulong> seeds) => new(
        $"m{figure}", $"m{figure}", figure == 1 ? Direction.HigherIsBetter : Direction.LowerIsBetter,
        values[0][figure], values[1][figure],
        Math.Max(NoiseFloor.Of(values[0][figure])!.Value, NoiseFloor.Of(values[1][figure])!.Value))
    {
        HasOutliers = figure == 0, IsPrimary = true, Stake = figure == 0 ? 5 : 1, Seeds = seeds,
    };

    /// <summary>Student's t with three degrees of freedom, of variance 1.</summary>
    private static double HeavyTailed(ref SplitMix random)
    {
        double squares = 0;
        for (int i = 0; i < 3; i++)
        {
            squares += Math.Pow(Normal(ref random), 2);
        }

        return Normal(ref random) / Math.Sqrt(squares);
    }

    private static double Normal(ref SplitMix random) =>
        Math.Sqrt(-2 * Math.Log(1 - Uniform(ref random))) * Math.Cos(2 * Math.PI * Uniform(ref random));

    private static double Uniform(ref SplitMix random) => (random.Next() >> 11) * (1.0 / (1UL << 53));
}
