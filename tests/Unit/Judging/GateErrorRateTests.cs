using Testbed.Judging;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Tests.Unit.Architecture;

namespace Testbed.Tests.Unit.Judging;

/// <summary>
/// Measures the error rates that docs/design/methodology.md publishes. The files in Data are the <c>rounds.csv</c> of
/// real gates of equal builds. A simulated gate draws whole rounds from them in random order, and tosses a coin for
/// the baseline of each.
/// </summary>
public sealed class GateErrorRateTests(ITestOutputHelper output)
{
    [Theory]
    [Slow]
    [InlineData("quiet", 0)]
    [InlineData("busy", 0)]
    [InlineData("raft-busy", 0)]
    [InlineData("quiet", 0.5)]
    [InlineData("busy", 0.5)]
    public void At_most_one_in_a_hundred_gates_of_equal_builds_fails(string noise, double stallingShare)
    {
        const int gates = 1_000;

        Assert.InRange(CountRegressions(noise, gates, WithStalls), 0, gates / 100);

        GateRoundRow WithStalls(GateRoundRow row, Random random) => row.Metric != GateChecks.Stall ? row
            : row with { Baseline = row.Baseline + Stall(random), Candidate = row.Candidate + Stall(random) };

        double Stall(Random random) => random.NextDouble() < stallingShare ? 200_000 : 0;
    }

    [Theory]
    [Slow]
    [InlineData("quiet", Metrics.NodeCpu, 1.3)]
    [InlineData("busy", Metrics.NodeCpu, 1.3)]
    [InlineData("busy", "degraded_update_latency_p50_us", 2)]
    [InlineData("busy", "connections_goodput_per_s", 0.5)]
    public void Nine_in_ten_gates_find_a_regression(string noise, string metric, double factor)
    {
        const int gates = 200;

        int found = CountRegressions(
            noise, gates, (row, _) => row.Metric == metric ? row with { Candidate = row.Candidate * factor } : row);

        Assert.InRange(found, gates * 9 / 10, gates);
    }

    private int CountRegressions(string noise, int gates, Func<GateRoundRow, Random, GateRoundRow> change)
    {
        string data = Path.Combine(ProjectReferenceTests.Root, "tests", "Unit", "Judging", "Data");
        ILookup<string, GateRoundRow[]> recorded = Directory.GetFiles(data, noise + "*.csv").Order(StringComparer.Ordinal)
            .SelectMany(file => CsvRows.Read<GateRoundRow>(file).GroupBy(row => row.Attempt))
            .ToLookup(attempt => attempt.First().Kind, attempt => attempt.ToArray());

        var ends = Enumerable.Range(0, gates).AsParallel().Select(Gate).ToList();

        output.WriteLine($"seeds 0 to {gates - 1}: {string.Join(", ", ends.CountBy(end => end.Verdict))}, median "
            + Units.Seconds(Quantiles.Median(ends.ConvertAll(end => end.Seconds))));
        return ends.Count(end => end.Verdict == GateVerdict.Regression);

        (GateVerdict Verdict, double Seconds) Gate(int seed)
        {
            Random random = new(seed);
            Dictionary<string, List<GateRoundRow[]>> unused = [];
            return SimulatedGate.Run(budgetSeconds: 600, kind =>
            {
                // A round recurs only after all others, since duplicates would understate the noise.
                string name = GateRounds.NameOf(kind);
                if (unused.GetValueOrDefault(name) is not [_, ..] left)
                {
                    left = unused[name] = [.. recorded[name]];
                }

                GateRoundRow[] rows = left[random.Next(left.Count)];
                left.Remove(rows);
                bool swaps = random.Next(2) == 1;
                return Array.ConvertAll(rows, row => change(swaps ? Swapped(row) : row, random));
            });
        }
    }

    private static GateRoundRow Swapped(GateRoundRow row) =>
        row with { Baseline = row.Candidate, Candidate = row.Baseline };
}
