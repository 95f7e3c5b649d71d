using Testbed.Benchmarks.Study;
using Testbed.Results;
using Testbed.Tests.Unit.Architecture;

namespace Testbed.Tests.Unit.Benchmarks;

/// <summary>The study says no more than its committed data show.</summary>
public sealed class StudyTests
{
    private static readonly RatioRow Example = new("base-a", "stall_us", "ecc/raft", 4, 500, 2_000, 0.25, 0.2, 0.3);

    public static TheoryData<string> Pages => [.. StudyClaims.Pages];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_claim_and_its_figure_agree_with_the_data(string path)
    {
        var page = File.ReadAllText(Path.Combine(ProjectReferenceTests.Root, path));
        var claims = new StudyClaims(Read<RatioRow>("ratios.csv"));

        Assert.NotEqual(0, StudyClaims.Count(page));
        Assert.Equal(page.AsSpan().Count("<!--"), StudyClaims.Count(page));
        Assert.Empty(claims.Unsupported(page));
        Assert.Equal(claims.Update(page), page);
    }

    [Fact]
    public void Every_ratio_rests_on_all_runs_of_its_sides_and_these_are_valid()
    {
        var runs = Read<StudyRunRow>("runs.csv");

        Assert.NotEmpty(runs);
        Assert.All(runs, run => Assert.Equal("VALID", run.Verdict));
        Assert.All(Read<RatioRow>("ratios.csv"), row => Assert.Equal(
            2 * row.Pairs, runs.Count(run => run.Cell == row.Cell && row.Sides.Split('/').Contains(run.Side))));
    }

    [Theory]
    [InlineData(0.5, 0.99, "lower")]
    [InlineData(1.01, 2.0, "higher")]
    [InlineData(0.9, 1.1, "equal")]
    [InlineData(1.01, 1.05, "equal")]
    [InlineData(0.89, 1.0, "undecided")]
    [InlineData(1.0, 1.11, "undecided")]
    [InlineData(null, null, "undecided")]
    public void An_interval_supports_exactly_one_relation(double? low, double? high, string expected)
    {
        var claims = new StudyClaims([Example with { Low = low, High = high }]);
        string[] kinds = ["lower", "higher", "equal", "undecided"];

        Assert.Equal([expected], kinds.Where(kind => !claims.Unsupported($"<!-- {kind} base-a stall_us -->").Any()));
    }

    [Theory]
    [InlineData("<!-- lower base-b stall_us -->")]
    [InlineData("<!-- baseline base-a stall -->")]
    [InlineData("<!-- lower base-a stall_us ecc/raft-3 -->")]
    public void A_claim_without_a_row_is_unsupported(string page) =>
        Assert.Single(new StudyClaims([Example]).Unsupported(page));

    [Theory]
    [InlineData("is 9.99", "lower", "is 0.25")]
    [InlineData("is 1,200 ms", "candidate", "is 500 us")]
    [InlineData("is 3 s", "baseline", "is 2.00 ms")]
    [InlineData("lower in p99", "lower", "lower in p99")]
    public void The_figure_before_a_claim_becomes_that_of_the_data(string before, string kind, string after)
    {
        var claim = $"<!-- {kind} base-a stall_us -->";

        Assert.Equal(after + claim, new StudyClaims([Example]).Update(before + claim));
    }

    private static IReadOnlyList<T> Read<T>(string name) =>
        CsvRows.Read<T>(Path.Combine(ProjectReferenceTests.Root, StudyCommand.DataDirectory, name));
}
