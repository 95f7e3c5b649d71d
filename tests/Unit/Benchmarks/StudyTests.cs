using System.Text.RegularExpressions;
using Testbed.Benchmarks.Study;
using Testbed.Evaluation;
using Testbed.Results;
using Testbed.Tests.Unit.Architecture;
using static Testbed.Benchmarks.Study.StudyMetrics;

namespace Testbed.Tests.Unit.Benchmarks;

/// <summary>The study says no more than its committed data show.</summary>
public sealed class StudyTests
{
    private const string Stalls = $"{StallAtKill} {WriteStall} read_stall_us";

    private static readonly RatioRow Example = new("saturated-a-64KiB", Metrics.Goodput, "ecc/raft", 4, 500, 2_000, 0.25, 0.2, 0.3);

    private static readonly IReadOnlyList<RatioRow> Ratios = Read<RatioRow>("ratios.csv");

    private static readonly IReadOnlyList<StudyRunRow> Runs = Read<StudyRunRow>("runs.csv");

    /// <summary>The rows of "choose ... when", each with the metrics on which it rests.</summary>
    private static readonly (string Words, Winner Store, string Metrics)[] Recommendations =
    [
        ("Updates must be fast", Winner.Raft, UpdateP50),
        ("Reads must be fast", Winner.Raft, ReadP50),
        ("share their CPUs", Winner.Raft, Metrics.Goodput),
        ("must catch up quickly", Winner.Raft, CatchUp),
        ("Memory for the data", Winner.Ecc, Metrics.Memory),
        ("limits the throughput", Winner.Ecc, Metrics.Goodput),
        ("The worst stall", Winner.Ecc, Stalls),
        ("Traffic between sites", Winner.Ecc, $"{Metrics.CrossSite} {RoundMetrics.CatchUpCrossSite}"),
    ];

    private static readonly Claim[] Claims =
    [
        new("pays with slower updates", Relation.Higher, UpdateP50, "healthy-a .*"),
        new("ECC's client uses more", Relation.Higher, Metrics.GeneratorCpu, "healthy-a .*"),
        new("Leases make Raft's reads quicker", Relation.Higher, ReadP50, "healthy-a raft-lease"),
        new("stalls less if Raft loses its leader", Relation.Lower, Stalls, "(kills|large|pause)-a raft"),
        new("more if Raft loses a follower", Relation.Higher, $"{StallAtKill} {WriteStall}", "kills-a raft-follower"),
        new("median read is then lower in ECC", Relation.Lower, ReadP50, "pause-a raft"),
        new("makes ECC catch up more slowly", Relation.Higher, CatchUp, "kills-a .*"),
        new("larger values, the difference is inconclusive", Relation.Inconclusive, CatchUp, "large-a raft"),
        new("ECC has the lower peak for workload b", Relation.Lower, Metrics.Goodput, "peak-b .*"),
        new("the interval just includes 1", Relation.Inconclusive, Metrics.Goodput, "peak-a raft"),
        new("less CPU time per operation", Relation.Lower, Metrics.TotalCpu, "saturated-a-64KiB raft"),
        new("leads even on shared CPUs", Relation.Higher, Metrics.Goodput, "saturated-a-64KiB raft"),
        new("With a budget for each node, ECC has the higher peak", Relation.Higher, Metrics.Goodput, "quota-. raft.*"),
        new("the higher peak at every size", Relation.Higher, Metrics.Goodput, "bandwidth-[^ ]* raft"),
        new("wins with whole copies", Relation.Higher, Metrics.Goodput, "bandwidth-a-1KiB ecc-copies/raft"),
        new("Raft's updates remain quicker", Relation.Higher, UpdateP50, "slow-a-one raft-follower"),
        new("a slow leader makes all its operations slower", Relation.Lower, $"{ReadP50} {UpdateP50}", "slow-a-one raft"),
        new("Raft's updates are quicker;", Relation.Higher, UpdateP50, "sites-.-(zones|regions) raft(-lease)?"),
        new("the updates are equal", Relation.Equal, UpdateP50, "sites-.* raft-far.*"),
        new("quicker than index reads at a far leader", Relation.Lower, ReadP50, "sites-.* raft-(far|beside)"),
        new("across zones also at a near one", Relation.Lower, ReadP50, "sites-a-zones raft"),
        new("a near leader's reads are quicker", Relation.Higher, ReadP50, "sites-.* raft-lease"),
        new("a far one's are equal", Relation.Equal, ReadP50, "sites-.* raft-far-lease"),
        new("ECC sends fewer bytes between sites", Relation.Lower, Metrics.CrossSite, "sites-a-.*|sites-b-regions raft-far"),
        new("a near leader sends fewer", Relation.Higher, Metrics.CrossSite, "sites-b-regions raft"),
        new("stalls less if the leader's site is lost", Relation.Lower, Stalls, "sites-a-regions-loss. raft"),
        new("a site without the leader is lost", Relation.Higher, Stalls, "sites-a-regions-loss. raft-near"),
        new("or a follower is killed", Relation.Higher, $"{StallAtKill} {WriteStall}", "sites-a-regions-n. .*"),
        new("or a follower is killed", Relation.Higher, Stalls, "sites-a-regions-n4 raft"),
        new("ECC finishes sooner", Relation.Lower, CatchUp, "sites-a-regions-n. raft"),
        new("fewer bytes for a node with a neighbour", Relation.Lower, RoundMetrics.CatchUpCrossSite, "sites-a-regions-n2 raft"),
        new("more for one without", Relation.Higher, RoundMetrics.CatchUpCrossSite, "sites-a-regions-n4 raft"),
        new("beats ECC in both", Relation.Higher, $"{CatchUp} {RoundMetrics.CatchUpCrossSite}", ".* raft-beside"),
    ];

    public static TheoryData<string> Pages => [.. StudyTables.Pages];

    [Theory]
    [MemberData(nameof(Pages))]
    public void The_tables_are_what_the_data_give(string path)
    {
        var page = ReadPage(path);
        var tables = new StudyTables(Ratios);

        // Spoiling every table first shows one that the generator skips, such as for a broken marker.
        var stale = page.Replace("| ECC | Raft |", "| stale |", StringComparison.Ordinal);

        Assert.NotEqual(page, stale);
        Assert.Equal(page, tables.Update(stale));
    }

    [Fact]
    public void The_intervals_support_what_the_text_says() => Assert.All(Claims, claim =>
    {
        var rows = Ratios.Where(claim.Covers).ToList();

        AssertClaim(claim.Words, rows.Count > 0 && rows.TrueForAll(row => row.Relation == claim.Relation));
    });

    [Fact]
    public void The_text_mentions_every_clear_result_against_a_recommendation()
    {
        var advice = ReadPage("docs/STUDY.md").Split('\n').SkipWhile(line => line != "| choose | when |").Skip(2)
            .TakeWhile(line => line.Length > 0).ToList();

        // In a closed loop, the latency only mirrors the throughput.
        var against = from recommendation in Recommendations
                      from row in Ratios
                      where recommendation.Metrics.Split(' ').Contains(row.Metric)
                      where row.Metric == Metrics.Goodput || row.Cell.Split('-')[0] is not ("peak" or "quota" or "saturated")
                      where row.Winner != Winner.None && row.Winner != recommendation.Store
                      select row;

        Assert.Equal(Recommendations.Length, advice.Count);
        Assert.All(advice.Zip(Recommendations), each => Assert.Matches($"(?i)^. {each.Second.Store}.*{each.Second.Words}", each.First));
        Assert.NotEmpty(against);
        Assert.All(against, row => Assert.Contains(Claims, claim => claim.Covers(row)));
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
        var rows = new StudyTables([Example]).Update("<!-- study peak -->\n<!-- end -->").Split('\n');

        Assert.Equal(3, rows.Count(row => row.Contains(StudyTables.NotMeasured, StringComparison.Ordinal)));
        Assert.Single(rows, row => row.EndsWith("| 0.25 (0.20 to 0.30) | 4 |", StringComparison.Ordinal));
    }

    /// <summary>The words must stand in the study, so that a check cannot outlive its sentence.</summary>
    private static void AssertClaim(string words, bool isSupported)
    {
        var text = ReadPage("docs/STUDY.md").Replace("\n  ", " ", StringComparison.Ordinal).Replace('\n', ' ');

        Assert.Contains(words, text, StringComparison.Ordinal);
        Assert.True(isSupported, $"the data do not support \"{words}\"; rewrite that sentence");
    }

    private static RatioRow RowOf(string cell, string metric, string sides = RatioRow.MainSides) =>
        Ratios.Single(row => row.Cell == cell && row.Metric == metric && row.Sides == sides);

    private static string ReadPage(string path) => File.ReadAllText(Path.Combine(ProjectReferenceTests.Root, path));

    private static IReadOnlyList<T> Read<T>(string name) =>
        CsvRows.Read<T>(Path.Combine(ProjectReferenceTests.Root, StudyCommand.DataDirectory, name));

    /// <summary>Words of the text, and the relation that they state for some rows.</summary>
    /// <param name="Cases">A pattern for a row's cell and sides, in which the usual candidate is left out.</param>
    private sealed record Claim(string Words, Relation Relation, string Keys, string Cases)
    {
        public bool Covers(RatioRow row) => Keys.Split(' ').Contains(row.Metric)
            && Regex.IsMatch($"{row.Cell} {row.Sides.Replace("ecc/", "", StringComparison.Ordinal)}", $"^(?:{Cases})$");
    }
}
