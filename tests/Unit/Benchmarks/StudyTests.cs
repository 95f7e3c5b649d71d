using Testbed.Benchmarks.Study;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Tests.Unit.Architecture;
using static Testbed.Benchmarks.Study.StudyMetrics;

namespace Testbed.Tests.Unit.Benchmarks;

/// <summary>The study says no more than its committed data show.</summary>
public sealed class StudyTests
{
    private static readonly RatioRow Example = new("short-a", "stall_us", "ecc/raft", 4, 500, 2_000, 0.25, 0.2, 0.3);

    private static readonly IReadOnlyList<RatioRow> Ratios = Read<RatioRow>("ratios.csv");

    private static readonly IReadOnlyList<StudyRunRow> Runs = Read<StudyRunRow>("runs.csv");

    public static TheoryData<string> Pages => [.. StudyTables.Pages];

    [Theory]
    [MemberData(nameof(Pages))]
    public void The_tables_are_what_the_data_give(string path)
    {
        var page = ReadPage(path);
        var tables = new StudyTables(Ratios);

        // Spoiling every table first shows one that the generator skips, such as for a broken marker.
        var stale = page.Replace("(95 % interval) |", "(stale) |", StringComparison.Ordinal);

        Assert.NotEqual(page, stale);
        Assert.Equal(page, tables.Update(stale));
    }

    [Theory]
    [InlineData("stalls less at a kill", "Lower", StallAtKill, "kills-a kills-b")]
    [InlineData("pays with slower updates", "Higher", UpdateP50, "short-a kills-a kills-b")]
    [InlineData("a longer time to catch up", "Higher", CatchUp, "kills-a kills-b")]
    [InlineData("under workload b, a lower peak throughput", "Lower", Metrics.Goodput, "peak-b")]
    [InlineData("the peak under workload a is inconclusive", "Inconclusive", Metrics.Goodput, "peak-a")]
    [InlineData("ECC's client uses more", "Higher", Metrics.GeneratorCpu, "healthy-a healthy-b")]
    [InlineData("its nodes use less at a light load", "Lower", Metrics.NodeCpu, "healthy-b")]
    [InlineData("even its nodes use more", "Higher", Metrics.NodeCpu, "peak-b")]
    [InlineData("leaves the medians inconclusive", "Inconclusive", ReadP50, "healthy-a healthy-b")]
    [InlineData("leaves the medians inconclusive", "Inconclusive", UpdateP50, "healthy-a healthy-b")]
    [InlineData("ECC's reads are slower too", "Higher", ReadP50, "peak-b")]
    [InlineData("Raft's updates remain quicker", "Higher", UpdateP50, "slow-a")]
    [InlineData("ECC's reads take half as long", "Lower", ReadP50, "delay-a")]
    [InlineData("their difference is inconclusive", "Inconclusive", UpdateP50, "delay-a")]
    [InlineData("less CPU time per operation", "Lower", Metrics.TotalCpu, "saturated-a-64KiB")]
    [InlineData("lead in throughput is inconclusive", "Inconclusive", Metrics.Goodput, "saturated-a-64KiB")]
    [InlineData("the difference in the stall is inconclusive", "Inconclusive", StallAtKill, "follower-a")]
    [InlineData("fewer bytes at every size", "Lower", Sent, "short-a size-a-16KiB size-a-64KiB size-a-256KiB")]
    [InlineData("updates are still slower", "Higher", UpdateP50, "size-a-16KiB")]
    [InlineData("saves CPU time from 64 KiB on", "Lower", Metrics.TotalCpu, "size-a-64KiB size-a-256KiB")]
    [InlineData("updates are quicker too", "Lower", UpdateP50, "size-a-64KiB")]
    [InlineData("at 256 KiB they are inconclusive", "Inconclusive", UpdateP50, "size-a-256KiB")]
    [InlineData("sends as many bytes as Raft", "Equal", Sent, "healthy-b")]
    [InlineData("more in runs with kills", "Higher", Sent, "kills-b")]
    [InlineData("With 128 B, Raft is ahead", "Lower", Metrics.Goodput, "bandwidth-a-128B")]
    [InlineData("higher peak throughput from 1 KiB on", "Higher", Metrics.Goodput, "bandwidth-a-1KiB")]
    [InlineData("higher peak throughput from 1 KiB on", "Higher", Metrics.Goodput, "bandwidth-a-16KiB bandwidth-b-16KiB")]
    [InlineData("wins with whole copies", "Higher", Metrics.Goodput, "bandwidth-a-16KiB", "ecc-copies/raft")]
    [InlineData("Coding adds to that", "Higher", Metrics.Goodput, "bandwidth-a-16KiB", "ecc/ecc-copies")]
    [InlineData("make Raft's reads quicker", "Higher", ReadP50, "lease-a", "ecc/raft-lease")]
    [InlineData("ECC (5,3) saves only a tenth", "Lower", Metrics.Memory, "three-a", "ecc/raft-3")]
    [InlineData("the code (3,2) saves memory", "Lower", Metrics.Memory, "three-a", "ecc-3/raft-3")]
    [InlineData("ECC stalls less", "Lower", WriteStall, "pause-a")]
    [InlineData("Raft's updates stay quicker", "Higher", UpdateP50, "fsync-a")]
    [InlineData("Raft's updates stay quicker", "Higher", UpdateP50, "grpc-a", "ecc-grpc/raft-grpc")]
    [InlineData("gRPC itself is costly", "Higher", Metrics.TotalCpu, "transport-a", "raft-grpc/raft")]
    public void The_intervals_support_what_the_text_says(
        string words, string relation, string metric, string cells, string sides = RatioRow.MainSides)
    {
        var rows = cells.Split(' ').Select(cell => RowOf(cell, metric, sides));

        AssertClaim(words, rows.All(row => row.Relation.ToString() == relation));
    }

    [Fact]
    public void The_data_support_what_the_text_says_of_the_size_of_a_difference()
    {
        AssertClaim("almost half of the memory", RowOf("healthy-a", Metrics.Memory) is { Low: > 0.5, High: < 0.55 });
        AssertClaim("almost half of the memory", RowOf("healthy-b", Metrics.Memory) is { Low: > 0.5, High: < 0.55 });
        AssertClaim("little more than a third", RowOf("large-a", Metrics.Memory) is { Low: > 0.33, High: < 0.37 });
        AssertClaim("more than the third", RowOf("healthy-a", Metrics.StoredTotal).Low > 1.0 / 3);
        AssertClaim(
            "longer than a killed one",
            RowOf("pause-a", WriteStall).Baseline > RowOf("kills-a", WriteStall).Baseline);
    }

    [Theory]
    [InlineData("overlap with its intervals for CPU time and medians", Metrics.TotalCpu, true)]
    [InlineData("overlap with its intervals for CPU time and medians", ReadP50, true)]
    [InlineData("overlap with its intervals for CPU time and medians", UpdateP50, true)]
    [InlineData("They do not agree on memory", Metrics.Memory, false)]
    public void The_text_says_where_the_intervals_of_short_and_long_runs_overlap(
        string words, string metric, bool overlap)
    {
        var brief = RowOf("short-a", metric);
        var main = RowOf("healthy-a", metric);

        AssertClaim(words, overlap == (brief.Low <= main.High && main.Low <= brief.High));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public void The_curves_over_the_rate_reach_saturation_as_the_text_says(string workload)
    {
        var sides = Read<CurveRow>("rates.csv").Where(row => row.Workload == workload).ToLookup(row => row.Side);
        var peak = RowOf($"peak-{workload}", Metrics.Goodput);
        double HighestOf(string side) => sides[side].Where(row => row.IsSustained).Max(row => row.Offered);

        Assert.All(sides, side => Assert.False(side.MaxBy(row => row.Offered)!.IsSustained));
        AssertClaim("ECC saturates first", HighestOf("ecc") < HighestOf("raft"));
        AssertClaim("ECC's curves end well below that peak", HighestOf("ecc") < 0.8 * peak.Candidate);
    }

    [Fact]
    public void The_runs_are_what_the_text_says_of_them()
    {
        static bool IsOf(StudyRunRow run, string question) => run.Cell.StartsWith(question, StringComparison.Ordinal);
        string[] headline = ["healthy-", "kills-", "peak-"];
        var sidesOfHeadline = Runs.Where(run => headline.Any(question => IsOf(run, question)))
            .CountBy(run => (run.Cell, run.Side));

        AssertClaim("four pairs of runs", sidesOfHeadline.Count(side => side.Value == 4) == 12);
        AssertClaim("No operation failed", Runs.Where(run => IsOf(run, "kills-")).All(run => run.NotOk == 0));
        AssertClaim("33 runs were disturbed", Runs.Count(run => run.IsDisturbed) == 33);
        AssertClaim(
            "All runs were VALID, except at rates",
            Runs.All(run => run.Verdict == "VALID" || (run.Verdict == "VOID" && IsOf(run, "rates-"))));
    }

    [Fact]
    public void Every_ratio_rests_on_all_runs_of_its_sides_and_these_are_valid()
    {
        Assert.NotEmpty(Ratios);
        Assert.All(Ratios, row =>
        {
            var own = Runs.Where(run => run.Cell == row.Cell && row.Sides.Split('/').Contains(run.Side));
            Assert.Equal(Enumerable.Repeat("VALID", 2 * row.Pairs), own.Select(run => run.Verdict));
        });
    }

    [Theory]
    [InlineData(0.5, 0.99, "Lower")]
    [InlineData(1.01, 2.0, "Higher")]
    [InlineData(0.9, 1.1, "Equal")]
    [InlineData(1.01, 1.05, "Equal")]
    [InlineData(0.89, 1.0, "Inconclusive")]
    [InlineData(1.0, 1.11, "Inconclusive")]
    [InlineData(null, null, "Inconclusive")]
    public void An_interval_supports_exactly_one_relation(double? low, double? high, string expected)
    {
        var row = Example with { Low = low, High = high };

        Assert.Equal(expected, row.Relation.ToString());
    }

    [Theory]
    [InlineData("<!-- study unknown -->\n<!-- end -->")]
    [InlineData("<!-- study headline -->\n<!-- end -->")]
    public void A_table_that_is_unknown_or_lacks_data_is_refused(string page)
    {
        var tables = new StudyTables([Example]);

        Assert.Throws<InvalidOperationException>(() => tables.Update(page));
    }

    /// <summary>The words must stand in the study, so that a check cannot outlive its sentence.</summary>
    private static void AssertClaim(string words, bool isSupported)
    {
        var text = ReadPage("docs/STUDY.md").Replace('\n', ' ');

        Assert.Contains(words, text, StringComparison.Ordinal);
        Assert.True(isSupported, $"the data do not support \"{words}\"; rewrite that sentence");
    }

    private static RatioRow RowOf(string cell, string metric, string sides = RatioRow.MainSides) =>
        Ratios.Single(row => row.Cell == cell && row.Metric == metric && row.Sides == sides);

    private static string ReadPage(string path) => File.ReadAllText(Path.Combine(ProjectReferenceTests.Root, path));

    private static IReadOnlyList<T> Read<T>(string name) =>
        CsvRows.Read<T>(Path.Combine(ProjectReferenceTests.Root, StudyCommand.DataDirectory, name));
}
