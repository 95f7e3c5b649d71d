using Testbed.Judging;
using Testbed.Tests.Unit.Reports;

namespace Testbed.Tests.Unit.Judging;

/// <summary>
/// Measures the gate's errors on generated heaps, beside those of a rule that only counts pairs. Sizes are multiples of
/// the floor. A heap grows by 0.2 to 20, varies by 2 to 40 % between launches, and gets 3 to 10 soak rounds.
/// A leak round takes the time of two, and makes 3 to 10 times the writes. Half of the heaps have levelled off by then,
/// and the others grow by a random power of that multiple.
/// </summary>
public sealed class LeakErrorRateTests(ITestOutputHelper output)
{
    private const int Gates = 5_000;

    /// <summary>The rule's constants were chosen with other seeds.</summary>
    private const int Seed = 20_270_106;

    /// <summary>The ways in which launches differ. Each has a mean of 0 and a deviation of 1.</summary>
    private static readonly Dictionary<string, Func<Random, double>> Noises = new()
    {
        ["normal"] = Normal,
        ["uniform"] = random => (random.NextDouble() - 0.5) * Math.Sqrt(12),
        ["skewed"] = random => -Math.Log(1 - random.NextDouble()) - 1,
        ["two sizes"] = random => (random.Next(2) == 0 ? -0.99 : 0.99) + (0.14 * Normal(random)),
    };

    private static readonly RepeatRule Rule = GateLeakTests.GrowthRule();
    private static readonly RepeatRule Counting = Rule with { BoundsLeak = false };

    private enum Heaps
    {
        All,

        /// <summary>Heaps whose growth varies by over two floors between launches.</summary>
        Noisiest,
    }

    [Fact]
    public void At_most_2_percent_of_gates_pass_a_leak_of_three_floors_whatever_the_noise() =>
        Assert.All(Noises.Keys, kind =>
        {
            Assert.InRange(Simulate(kind, Counting, leak: 3)[FailState.Kept].Count(), (Gates / 50) + 1, Gates);
            Assert.InRange(Simulate(kind, Rule, leak: 3)[FailState.Kept].Count(), 0, Gates / 50);
            Assert.InRange(Simulate(kind, Rule, leak: 3, Heaps.Noisiest)[FailState.Kept].Count(), 0, Gates / 50);
        });

    /// <summary>Failures are so rare that only their sum over all kinds of noise can be compared.</summary>
    [Fact]
    public void Equal_builds_fail_no_more_often_than_by_counting_and_eight_of_nine_pass()
    {
        ILookup<FailState, int>[] ends = [.. Noises.Keys.Select(kind => Simulate(kind, Rule, leak: 0))];
        int failedByCounting = Noises.Keys.Sum(kind => Simulate(kind, Counting, leak: 0)[FailState.Failed].Count());

        Assert.InRange(ends.Sum(each => each[FailState.Failed].Count()), 0, failedByCounting);
        Assert.All(ends, each => Assert.InRange(each[FailState.Kept].Count(), Gates * 8 / 9, Gates));
    }

    [Fact]
    public void Seven_of_ten_gates_fail_a_leak_of_three_floors_instead_of_leaving_it_undecided() =>
        Assert.All(Noises.Keys, kind =>
            Assert.InRange(Simulate(kind, Rule, leak: 3)[FailState.Failed].Count(), Gates * 7 / 10, Gates));

    private static double Normal(Random random) =>
        Math.Sqrt(-2 * Math.Log(1 - random.NextDouble())) * Math.Cos(2 * Math.PI * random.NextDouble());

    private static FailState Gate(Random random, Func<Random, double> noise, RepeatRule rule, Heaps heaps, double leak)
    {
        double growth;
        double deviation;
        do
        {
            growth = 0.2 * Math.Pow(100, random.NextDouble());
            deviation = growth * (0.02 + (0.38 * random.NextDouble()));
        }
        while (heaps == Heaps.Noisiest && deviation <= 2);

        double loadedDeviation = deviation * random.NextDouble() / 2;
        int soaksLeft = random.Next(3, 11);
        double multiple = 3 + (7 * random.NextDouble());
        double furtherGrowth = Math.Pow(multiple, random.Next(2) * random.NextDouble());
        PairedCheck check = new("memory-growth", "soak", rule, []);
        do
        {
            if (check.NeedsLeakRound)
            {
                FlooredPair longer = Launch(furtherGrowth, multiple * leak);
                MagnifiedPair pair = new(new(longer.Baseline, multiple), new(longer.Candidate, multiple));
                check = check with { Magnified = [.. check.Magnified, pair] };
                soaksLeft -= 2;
            }
            else
            {
                check = check with { Pairs = [.. check.Pairs, Launch(scale: 1, leak)] };
                soaksLeft--;
            }
        }
        while (soaksLeft > 0 && (check.State == FailState.Open || check.NeedsLeakRound));

        return check.State!.Value;

        FlooredPair Launch(double scale, double leaked)
        {
            // A launch that is larger after loading has that much less left to grow.
            double baseline = loadedDeviation * noise(random);
            double candidate = loadedDeviation * noise(random);
            double credit = Math.Max(0, baseline - candidate);
            return new(Grown(-baseline), Grown(leaked - candidate), Floor: 1 + credit) { Credit = credit };

            double Grown(double added) => Math.Max(0, (scale * (growth + (deviation * noise(random)))) + added);
        }
    }

    private ILookup<FailState, int> Simulate(string kind, RepeatRule rule, double leak, Heaps heaps = Heaps.All)
    {
        Random seeds = new(Seed);
        ILookup<FailState, int> ends = Enumerable.Range(0, Gates)
            .ToLookup(_ => Gate(new Random(seeds.Next()), Noises[kind], rule, heaps, leak));
        output.WriteLine($"seed {Seed}, {kind}, {heaps}, {(rule.BoundsLeak ? "bounded" : "counted")}, leak {leak}: "
            + string.Join(", ", Enum.GetValues<FailState>().Select(state => $"{state} {ends[state].Count()}")));
        return ends;
    }
}
