using Testbed.Benchmarks.Study;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Tests.Unit.Architecture;
using static Testbed.Benchmarks.Study.StudyMetrics;

namespace Testbed.Tests.Unit.Benchmarks;

/// <summary>The study says no more than its committed data show.</summary>
public sealed class StudyTests
{
    private static readonly RatioRow Example = new("base-a", "stall_us", "ecc/raft", 4, 500, 2_000, 0.25, 0.2, 0.3);

    private static readonly IReadOnlyList<RatioRow> Ratios = Read<RatioRow>("ratios.csv");

    public static TheoryData<string> Pages => [.. StudyTables.Pages];

    [Theory]
    [MemberData(nameof(Pages))]
    public void The_tables_are_what_the_data_give(string path)
    {
        var page = ReadPage(path);
        var tables = new StudyTables(Ratios, Read<StudyRunRow>("runs.csv"));

        // Spoiling every table first shows one that the generator skips, such as for a broken marker.
        var stale = page.Replace("| 95 % interval |", "| stale |", StringComparison.Ordinal);

        Assert.NotEqual(page, stale);
        Assert.Equal(page, tables.Update(stale));
    }

    [Theory]
    [InlineData("Erasure coding saves memory", "Lower", PeakMemory, "memory-a memory-b")]
    [InlineData("a lower peak throughput", "Lower", Metrics.Goodput, "rate-a-max rate-b-max")]
    [InlineData("the code (3,2) saves memory", "Lower", PeakMemory, "memory-a", "ecc-3/raft-3")]
    [InlineData("nodes use less CPU time", "Lower", Metrics.NodeCpu, "base-a base-b")]
    [InlineData("its client uses more", "Higher", Metrics.GeneratorCpu, "base-a base-b")]
    [InlineData("median read is quicker", "Lower", ReadP50, "base-a base-b")]
    [InlineData("median update is slower", "Higher", UpdateP50, "base-a base-b")]
    [InlineData("The tails are inconclusive", "Inconclusive", ReadP99, "base-a base-b")]
    [InlineData("The tails are inconclusive", "Inconclusive", UpdateP99, "base-a base-b")]
    [InlineData("even its nodes use more", "Higher", Metrics.NodeCpu, "rate-a-max rate-b-max")]
    [InlineData("Lease reads reverse", "Higher", ReadP50, "lease-a lease-b", "ecc/raft-lease")]
    [InlineData("still needs less memory", "Lower", PeakMemory, "memory-a", "ecc/raft-3")]
    [InlineData("On 500 it needs more memory", "Higher", PeakMemory, "three-a", "ecc/raft-3")]
    [InlineData("more CPU time and longer", "Higher", Metrics.TotalCpu, "three-a", "ecc/raft-3")]
    [InlineData("longer for an update", "Higher", UpdateP50, "three-a", "ecc/raft-3")]
    [InlineData("saves CPU time from 64 KiB on", "Lower", Metrics.TotalCpu, "size-a-64KiB size-a-256KiB")]
    [InlineData("median update is inconclusive", "Inconclusive", UpdateP50, "size-a-64KiB size-a-256KiB")]
    [InlineData("sends fewer bytes", "Lower", Sent, "size-a-16KiB")]
    [InlineData("updates are still slower", "Higher", UpdateP50, "size-a-16KiB")]
    [InlineData("at 256 KiB is inconclusive", "Inconclusive", Metrics.TotalCpu, "size-b-256KiB")]
    [InlineData("higher throughput from 1 KiB on", "Higher", Metrics.Goodput, "cards-a-1KiB cards-a-16KiB")]
    [InlineData("16 KiB under few", "Higher", Metrics.Goodput, "cards-b-16KiB")]
    [InlineData("128 B is inconclusive", "Inconclusive", Metrics.Goodput, "cards-a-128B")]
    [InlineData("wins with whole copies", "Higher", Metrics.Goodput, "cards-a-16KiB", "ecc-copies/raft")]
    [InlineData("Coding adds to that", "Higher", Metrics.Goodput, "cards-a-16KiB", "ecc/ecc-copies")]
    [InlineData("stalls less than Raft after a pause", "Lower", WriteStall, "pause-a pause-b")]
    [InlineData("the stalls are inconclusive", "Inconclusive", WriteStall, "kill-a-1 kill-a-2 kill-b-2")]
    [InlineData("median update stays slower", "Higher", UpdateP50, "kill-a-1 kill-a-2 kill-b-2")]
    [InlineData("takes longer to catch up", "Higher", CatchUp, "rebuild-a-50MB")]
    [InlineData("p99 meanwhile is inconclusive", "Inconclusive", RecoveryUpdateP99, "rebuild-a-50MB")]
    [InlineData("as is the single pair", "Inconclusive", CatchUp, "rebuild-a-1GB")]
    [InlineData("Raft's updates stay quicker", "Higher", UpdateP50, "fsync-a fsync-b")]
    [InlineData("Raft's updates stay quicker", "Higher", UpdateP50, "grpc-a grpc-b", "ecc-grpc/raft-grpc")]
    [InlineData("CPU time is equal", "Equal", Metrics.TotalCpu, "grpc-a grpc-b", "ecc-grpc/raft-grpc")]
    [InlineData("the transport itself is costly", "Higher", Metrics.TotalCpu, "transport-a", "raft-grpc/raft")]
    public void The_intervals_support_what_the_text_says(
        string words, string relation, string metric, string cells, string sides = RatioRow.MainSides)
    {
        var rows = cells.Split(' ').Select(cell => RowOf(cell, metric, sides));

        AssertClaim(words, rows.All(row => row.Relation.ToString() == relation));
    }

    [Fact]
    public void The_data_support_what_the_text_says_of_the_size_of_a_difference()
    {
        AssertClaim("saves little memory", RowOf("base-a", PeakMemory) is { Low: > 0.8, High: < 1 });
        AssertClaim("more than the third", RowOf("memory-a", PeakMemory).Low > 1.0 / 3);
        AssertClaim("fall further behind", RowOf("rate-a-max", UpdateP50).Low > RowOf("base-a", UpdateP50).High);
        AssertClaim(
            "A killed leader costs less",
            RowOf("kill-a-1", WriteStall).Baseline < RowOf("pause-a", WriteStall).Baseline);
    }

    [Fact]
    public void Every_ratio_rests_on_all_runs_of_its_sides_and_these_are_valid()
    {
        var runs = Read<StudyRunRow>("runs.csv");

        Assert.NotEmpty(runs);
        Assert.All(runs, run => Assert.Equal("VALID", run.Verdict));
        Assert.All(Ratios, row => Assert.Equal(
            2 * row.Pairs, runs.Count(run => run.Cell == row.Cell && row.Sides.Split('/').Contains(run.Side))));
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
        var tables = new StudyTables([Example], []);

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
