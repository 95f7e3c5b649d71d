using Testbed.Reports;

namespace Testbed.Tests.Unit.Reports;

/// <summary>
/// Whole gates from drawn metrics. Their noise has the shape of that of real rounds: a drift of the machine that both
/// sides share, tails far noisier than the rest, and single rounds in which one side met other work.
/// </summary>
public sealed class SeriesRuleTests(ITestOutputHelper output)
{
    private const ulong Seed = 20_261_220;

    /// <summary>As many main rounds as three minutes have.</summary>
    private const int Rounds = 18;

    private const double Drift = 0.15;
    private const double BusyRuns = 0.04;

    private static readonly ComparisonRules Rules = new(Level: 0.02, MinimumEffect: 0.02);

    /// <summary>Standard deviation of one run's logarithm: node CPU, goodput, p50 and p99 of reads, writes.</summary>
    private static readonly double[] Noise = [0.012, 0.001, 0.02, 0.2, 0.02, 0.2];

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [Slow]
    public void A_build_against_itself_is_called_worse_in_at_most_one_of_a_hundred_gates(double noise) =>
        Assert.InRange(Gates(1_000, noise, figure: 0, slower: 0).Count(e => e.Verdict == SeriesVerdict.Worse), 0, 10);

    [Theory]
    [InlineData(0, 0.05)]
    [InlineData(2, 0.1)]
    public void Five_per_cent_of_CPU_time_and_ten_of_a_median_are_found_in_nine_of_ten_gates(int figure, double more) =>
        Assert.InRange(Gates(200, 1, figure, more).Count(e => e.Verdict == SeriesVerdict.Worse), 180, 200);

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(1, 0.01)]
    public void No_gate_passes_with_an_interval_of_CPU_time_that_reaches_beyond_the_margin(double noise, double slower)
    {
        var passed = Gates(100, noise, figure: 0, slower).FindAll(e => e.Verdict == SeriesVerdict.NotWorse);

        Assert.NotEmpty(passed);
        Assert.All(passed, end => Assert.InRange(end.Outcomes[0].RatioInterval!.Value.High, 0, 1.02));

        // Before the time is over, that holds for the medians, too.
        Assert.All(passed.Where(end => end.Outcomes[0].Pairs < Rounds),
            end => Assert.InRange(end.Outcomes[2].RatioInterval!.Value.High, 0, 1.02));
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

    private List<GateEnd> Gates(int count, double noise, int figure, double slower)
    {
        SplitMix random = new(Seed);
        List<GateEnd> ends = [];
        for (int i = 0; i < count; i++)
        {
            ends.Add(One(ref random, noise, figure, slower));
        }

        output.WriteLine($"seed {Seed}: " + string.Join(", ", ends.CountBy(end => end.Verdict)));
        return ends;
    }

    private static GateEnd One(ref SplitMix random, double noise, int slowFigure, double slower)
    {
        List<double?>[][] values = [.. new int[2].Select(_ => Noise.Select(_ => new List<double?>()).ToArray())];
        for (int round = 1; ; round++)
        {
            double drift = Drift * HeavyTailed(ref random);
            for (int side = 0; side < 2; side++)
            {
                double busy = Uniform(ref random) < BusyRuns ? 4 : 0;
                for (int figure = 0; figure < Noise.Length; figure++)
                {
                    double change = side == 1 && figure == slowFigure ? 1 + slower : 1;
                    double luck = noise * Noise[figure] * (HeavyTailed(ref random) + busy);
                    values[side][figure].Add(100 * change * Math.Exp(drift + luck));
                }
            }

            var outcomes = PairedComparison.Compare([.. Noise.Select((_, figure) => Metric(figure, values))], Rules);
            SeriesVerdict verdict = SeriesRule.Judge(outcomes, Rules, isLast: round == Rounds);
            if (verdict != SeriesVerdict.Open || round == Rounds)
            {
                return new GateEnd(verdict, outcomes);
            }
        }
    }

    private static PairedMetric Metric(int figure, List<double?>[][] values) => new(
        $"m{figure}", $"m{figure}", figure == 1 ? Direction.HigherIsBetter : Direction.LowerIsBetter,
        values[0][figure], values[1][figure], NoiseRatio: null)
    {
        HasOutliers = figure == 0, IsPrimary = true, AlphaWeight = figure == 0 ? 5 : 1, IsSliced = true,
        IsSteady = figure is not (3 or 5),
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

    private sealed record GateEnd(SeriesVerdict Verdict, IReadOnlyList<MetricOutcome> Outcomes);
}
