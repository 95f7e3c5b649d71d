using System.Globalization;
using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Results;
using Testbed.Tests.Unit.Architecture;

namespace Testbed.Tests.Unit.Judging;

/// <summary>
/// Measures the error rates that docs/design/comparisons.md publishes. The files in Data are the <c>rounds.csv</c> of
/// real gates of equal builds, as tests/Benchmarks/regressions.sh records them. A simulated gate draws whole rounds
/// from all files STORE-NOISE-*.csv in random order, and tosses a coin for the baseline of each.
/// </summary>
public sealed class GateErrorRateTests(ITestOutputHelper output)
{
    private const int Gates = 1_000;

    private static readonly string Data = Path.Combine(ProjectReferenceTests.Root, "tests", "Unit", "Judging", "Data");

    /// <summary>The recordings that pass less than 98 % of gates, and their labels in the published table.</summary>
    private static readonly Dictionary<string, string> OftenUndecided = new()
    {
        ["miniraft-quiet"] = "`examples/miniraft`",
        ["etcd-overloaded"] = "etcd with `--rate 1000`",
        ["redis-quiet"] = "Redis with replicas",
    };

    public static TheoryData<string> Recordings => [.. Directory.GetFiles(Data).Select(RecordingOf).Distinct()];

    [Theory]
    [Slow]
    [MemberData(nameof(Recordings))]
    public void Equal_builds_fail_at_most_one_gate_in_a_hundred_and_pass_at_the_published_rates(string recording)
    {
        ILookup<GateVerdict, double> ends = Simulate(recording, Gates, budgetSeconds: 600, (row, _) => row);

        Assert.InRange(ends[GateVerdict.Regression].Count(), 0, Gates / 100);

        // A gate may stay undecided only because too little time is left for another round.
        Assert.All(ends[GateVerdict.Undecided], seconds => Assert.InRange(seconds, 500, 700));
        double passedPercent = 100.0 * ends[GateVerdict.Passed].Count() / Gates;
        if (OftenUndecided.TryGetValue(recording, out string? label))
        {
            Assert.Equal(PublishedPassedPercent(label), passedPercent, tolerance: 0.5);
        }
        else
        {
            Assert.InRange(passedPercent, 98, 100);
        }
    }

    [Theory]
    [Slow]
    [InlineData("cluster-quiet")]
    [InlineData("cluster-busy")]
    public void If_half_of_all_soak_runs_stall_96_of_a_hundred_gates_pass_and_at_most_one_fails(string recording)
    {
        ILookup<GateVerdict, double> ends = Simulate(recording, Gates, budgetSeconds: 600, WithStalls);

        Assert.InRange(ends[GateVerdict.Passed].Count(), Gates * 96 / 100, Gates);
        Assert.InRange(ends[GateVerdict.Regression].Count(), 0, Gates / 100);

        static GateRoundRow WithStalls(GateRoundRow row, Random random) => row.Metric != GateChecks.Stall ? row
            : row with { Baseline = row.Baseline + Stall(random), Candidate = row.Candidate + Stall(random) };

        static double Stall(Random random) => random.NextDouble() < 0.5 ? 200_000 : 0;
    }

    [Theory]
    [Slow]
    [InlineData(Metrics.NodeCpu, 1.3, 0)]
    [InlineData("degraded_update_latency_p50_us", 2, 0)]
    [InlineData("connections_goodput_per_s", 0.5, 0)]
    [InlineData("follower-stall", 1, 700_000)]
    [InlineData(GateChecks.LeaderStall, 1, 700_000)]
    [InlineData("descriptors", 1, 300)]
    [InlineData("lost-writes", 1, 1)]
    public void Nine_in_ten_gates_on_a_busy_machine_find_a_regression_in_four_minutes(
        string metric, double factor, double added)
    {
        const int gates = 200;

        ILookup<GateVerdict, double> ends = Simulate("cluster-busy", gates, budgetSeconds: 240, (row, _) =>
            row.Metric == metric ? row with { Candidate = (row.Candidate * factor) + added } : row);

        Assert.InRange(ends[GateVerdict.Regression].Count(), gates * 9 / 10, gates);
    }

    [Theory]
    [Slow]
    [InlineData("etcd-quiet")]
    [InlineData("miniraft-quiet")]
    public void Nine_in_ten_gates_find_a_failover_that_takes_twice_as_long_in_four_minutes(string recording)
    {
        const int gates = 200;

        ILookup<GateVerdict, double> ends = Simulate(recording, gates, budgetSeconds: 240, (row, _) =>
            row.Metric == GateChecks.LeaderStall ? row with { Candidate = 2 * row.Candidate } : row);

        Assert.InRange(ends[GateVerdict.Regression].Count(seconds => seconds <= 240), gates * 9 / 10, gates);
    }

    private static double PublishedPassedPercent(string label)
    {
        string page = Path.Combine(ProjectReferenceTests.Root, "docs", "design", "comparisons.md");
        string row = File.ReadLines(page).Single(line => line.StartsWith("| " + label, StringComparison.Ordinal));
        string firstShare = row.Split('|').First(cell => cell.Contains('%'));
        return double.Parse(firstShare.Trim(' ', '%'), CultureInfo.InvariantCulture);
    }

    private static string RecordingOf(string file) => string.Join('-', Path.GetFileName(file).Split('-')[..^1]);

    /// <summary>Returns the durations of the simulated gates, by verdict.</summary>
    private ILookup<GateVerdict, double> Simulate(
        string recording, int gates, double budgetSeconds, Func<GateRoundRow, Random, GateRoundRow> change)
    {
        ILookup<string, GateRoundRow[]> recorded = Directory.GetFiles(Data)
            .Where(file => RecordingOf(file) == recording).Order(StringComparer.Ordinal)
            .SelectMany(file => CsvRows.Read<GateRoundRow>(file).GroupBy(row => row.Attempt))
            .ToLookup(attempt => attempt.First().Kind, attempt => attempt.ToArray());

        var ends = Enumerable.Range(0, gates).AsParallel().Select(Gate).ToList();

        output.WriteLine($"{recording}: {string.Join(", ", recorded.Select(kind => $"{kind.Count()} {kind.Key}"))}; "
            + $"{recorded.SelectMany(kind => kind).Count(rows => rows[0].IsDiscarded)} of them discarded");
        output.WriteLine($"seeds 0 to {gates - 1}: {string.Join(", ", ends.CountBy(end => end.Verdict))}, median "
            + Units.Seconds(Quantiles.Median(ends.ConvertAll(end => end.Seconds)))
            + $", longest {Units.Seconds(ends.Max(end => end.Seconds))}");
        output.WriteLine("checks: " + string.Join(", ", ends.CountBy(end => $"{end.Verdict} {end.Check}")));
        return ends.ToLookup(end => end.Verdict, end => end.Seconds);

        SimulatedEnd Gate(int seed)
        {
            Random random = new(seed);
            Dictionary<string, List<GateRoundRow[]>> unused = [];
            return SimulatedGate.Run(
                budgetSeconds, Draw, kind => recorded[kind].Any(rows => !rows[0].IsDiscarded));

            GateRoundRow[] Draw(string kind)
            {
                // A round recurs only after all others, since duplicates would understate the noise.
                string name = kind;
                if (unused.GetValueOrDefault(name) is not [_, ..] left)
                {
                    left = unused[name] = [.. recorded[name]];
                }

                GateRoundRow[] rows = left[random.Next(left.Count)];
                left.Remove(rows);
                bool swaps = random.Next(2) == 1;
                return Array.ConvertAll(rows, row => change(swaps ? Swapped(row) : row, random));
            }
        }
    }

    private static GateRoundRow Swapped(GateRoundRow row) =>
        row with { Baseline = row.Candidate, Candidate = row.Baseline };
}
