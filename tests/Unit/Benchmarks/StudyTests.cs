using Testbed.Benchmarks.Study;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Tests.Unit.Architecture;
using static Testbed.Benchmarks.Study.StudyMetrics;

namespace Testbed.Tests.Unit.Benchmarks;

/// <summary>The study says no more than its committed data show.</summary>
public sealed class StudyTests
{
    private static readonly RatioRow Example = new("pause-a", WriteStall, "ecc/raft", 4, 500, 2_000, 0.25, 0.2, 0.3);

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
    [InlineData("pays with slower updates", "Higher", UpdateP50, "healthy-a")]
    [InlineData("ECC's client uses more", "Higher", Metrics.GeneratorCpu, "healthy-a")]
    [InlineData("ECC has the lower peak", "Lower", Metrics.Goodput, "peak-a peak-b")]
    [InlineData("With a budget for each node, ECC has the higher peak", "Higher", Metrics.Goodput, "quota-a quota-b")]
    [InlineData("Raft's updates remain quicker", "Higher", UpdateP50, "slow-a-one")]
    [InlineData("ECC's reads take half as long", "Lower", ReadP50, "delay-a")]
    [InlineData("less CPU time per operation", "Lower", Metrics.TotalCpu, "saturated-a-64KiB")]
    [InlineData("leads even on shared CPUs", "Higher", Metrics.Goodput, "saturated-a-64KiB")]
    [InlineData("makes ECC catch up more slowly", "Higher", CatchUp, "kills-a kills-b")]
    [InlineData("larger values, the difference is inconclusive", "Inconclusive", CatchUp, "large-a large-b")]
    [InlineData("also beats Raft", "Higher", Metrics.Goodput, "quota-a quota-b", "ecc-copies/raft")]
    [InlineData("With 128 B, the difference is inconclusive", "Inconclusive", Metrics.Goodput, "bandwidth-a-128B")]
    [InlineData("higher peak throughput from 1 KiB on", "Higher", Metrics.Goodput, "bandwidth-a-1KiB")]
    [InlineData("higher peak throughput from 1 KiB on", "Higher", Metrics.Goodput, "bandwidth-a-16KiB bandwidth-b-16KiB")]
    [InlineData("wins with whole copies", "Higher", Metrics.Goodput, "bandwidth-a-1KiB bandwidth-a-16KiB", "ecc-copies/raft")]
    [InlineData("Coding adds to that", "Higher", Metrics.Goodput, "bandwidth-a-16KiB", "ecc/ecc-copies")]
    [InlineData("make Raft's reads quicker", "Higher", ReadP50, "lease-a", "ecc/raft-lease")]
    [InlineData("ECC stalls less", "Lower", WriteStall, "pause-a")]
    [InlineData("Raft's updates are quicker than ECC's", "Higher", UpdateP50, "sites-a-zones sites-a-regions")]
    [InlineData("With a far one, ECC's reads are quicker", "Lower", ReadP50, "sites-a-zones sites-a-regions", "ecc/raft-far")]
    [InlineData("the updates are equal", "Equal", UpdateP50, "sites-a-zones sites-a-regions", "ecc/raft-far")]
    [InlineData("ECC sends fewer bytes between sites", "Lower", Metrics.CrossSite, "sites-a-zones sites-a-regions")]
    [InlineData("stalls less when a site is lost", "Lower", WriteStall, "sites-a-zones-loss sites-a-regions-loss")]
    [InlineData("still limits ECC, so it catches up more slowly", "Higher", CatchUp, "sites-a-zones-rebuild")]
    [InlineData("ECC catches up sooner", "Lower", CatchUp, "sites-a-regions-rebuild")]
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
        AssertClaim("little more than a third", RowOf("large-a", Metrics.Memory) is { Low: > 0.33, High: < 0.42 });
        AssertClaim("more than the third", RowOf("healthy-a", Metrics.StoredTotal).Low > 1.0 / 3);
        AssertClaim(
            "longer than a killed one",
            RowOf("pause-a", WriteStall).Baseline > RowOf("kills-a", WriteStall).Baseline);
    }

    [Theory]
    [InlineData("quota-a")]
    [InlineData("quota-b")]
    public void With_a_quota_the_nodes_are_the_limit_and_the_client_is_not(string cell)
    {
        var quota = RowOf(cell, QuotaShare);
        var client = RowOf(cell, ClientCpus);

        AssertClaim("the nodes are the limit", Math.Min(quota.Candidate, quota.Baseline) > 0.9);
        AssertClaim("the client is not", Math.Max(client.Candidate, client.Baseline) < 0.9);
    }

    [Fact]
    public void The_runs_are_what_the_text_says_of_them()
    {
        string[] questions = ["kills", "large"];
        var withKills = Runs.Where(run => run.IsUsed && questions.Contains(run.Cell.Split('-')[0])).ToList();

        Assert.NotEmpty(withKills);
        AssertClaim("No operation failed", withKills.TrueForAll(run => run.NotOk == 0));
        AssertClaim("The load outlasted every catch-up", withKills.TrueForAll(run => run.LoadAfterCatchUp > 0));
    }

    [Fact]
    public void Every_ratio_rests_on_exactly_the_pairs_that_are_valid_and_undisturbed()
    {
        Assert.NotEmpty(Ratios);
        Assert.All(Ratios, row =>
        {
            var runs = Runs.Where(run => run.Cell == row.Cell).ToList();
            var sides = runs.DistinctBy(run => run.Side).Count();
            var usable = runs.GroupBy(run => run.Pair)
                .Where(pair => pair.Count(run => run is { Verdict: "VALID", IsDisturbed: false }) == sides)
                .ToList();

            Assert.Equal(usable.Count, row.Pairs);
            Assert.Equal(usable.SelectMany(pair => pair), runs.Where(run => run.IsUsed));
        });
    }

    [Fact]
    public void The_values_of_every_row_agree_with_its_ratio() =>
        Assert.All(Ratios, row => Assert.InRange(row.Candidate / row.Baseline / row.Ratio, 0.998, 1.002));

    [Fact]
    public void Every_row_of_the_README_is_decided() => Assert.All(
        StudyLines.ByTable[StudyLines.Summary],
        line => Assert.Contains(line.Find(Ratios), each => each.Row.Relation != Relation.Inconclusive));

    [Theory]
    [MemberData(nameof(Pages))]
    public void No_table_lacks_a_cell(string path) =>
        Assert.DoesNotContain($"| {StudyTables.NotMeasured} |", ReadPage(path), StringComparison.Ordinal);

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

    [Fact]
    public void An_unknown_table_is_refused()
    {
        var tables = new StudyTables([Example]);

        Assert.Throws<InvalidOperationException>(() => tables.Update("<!-- study unknown -->\n<!-- end -->"));
    }

    [Fact]
    public void A_table_says_which_cells_were_not_measured()
    {
        var rows = new StudyTables([Example]).Update("<!-- study cases -->\n<!-- end -->").Split('\n');

        Assert.Equal(4, rows.Count(row => row.Contains(StudyTables.NotMeasured, StringComparison.Ordinal)));
        Assert.Single(rows, row => row.EndsWith("| 0.25 (0.20 to 0.30) | 4 |", StringComparison.Ordinal));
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
