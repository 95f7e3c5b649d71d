using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Reports.Charts;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Runs;

namespace Testbed.Tests.Unit.Reports;

public sealed class FaultMessageTests
{
    private const long Second = 1_000_000_000;

    public static TheoryData<string> Kinds => [.. FaultKinds.All.Select(kind => kind.Name)];

    [Theory]
    [InlineData("kill n1 10 20;kill n3 11 21", "2 of 5 nodes were killed. No operation failed, and")]
    [InlineData("kill n1 10 11;kill n3 12 13", "2 of 5 nodes were killed, one at a time.")]
    [InlineData("pause n1 10 13;pause n2 12 15;pause n3 14 16", "3 of 5 nodes were paused, at most 2 at a time.")]
    [InlineData("kill n1 10 11;kill n1 12 13", "1 of 5 nodes was killed, 2 times in all.")]
    [InlineData("reset n1 10 20;reset n2 10 20", "2 of 5 nodes had their connections reset.")]
    [InlineData("partition n0,n1|n2,n3,n4 10 20", "Groups of nodes were cut off from each other.")]
    [InlineData("kill n1 10 11;pause n1 12 13", "2 faults were injected (kill, pause).")]
    [InlineData("unplug n1 10 11", "1 fault was injected (unplug).")]
    [InlineData("kill n1 5 10", "1 of 5 nodes was killed. No measured operation failed")]
    public void The_headline_opens_with_the_faults(string faults, string opening) =>
        Assert.StartsWith(opening, HeadlineOf(faults).Whole, StringComparison.Ordinal);

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Every_kind_of_fault_gets_a_sentence(string kind) => Assert.Matches(
        @"^1 of 5 nodes (was (?!with )|had )[a-z ]+\. No operation failed, and the longest wait at the (kill|fault) was [\d.]+ ms\.$",
        HeadlineOf($"{kind} n1 10 20").Answer);

    /// <summary>The warm-up takes a second, so the fault lasts from 3 to 5 s on the store's clock.</summary>
    [Theory]
    [InlineData("kill", 3_020, @"at the kill was (49|50)\.\d ms\.")]
    [InlineData("kill", 2_000, @"at the kill was [12]\.\d+ ms\.")]
    [InlineData("kill", 4_000, @"at the kill was [12]\.\d+ ms\.")]
    [InlineData("kill", 6_500, @"at the kill was [12]\.\d+ ms\.")]
    [InlineData("pause", 4_000, @"at the fault was (49|50)\.\d ms\.")]
    [InlineData("pause", 6_500, @"at the fault was [12]\.\d+ ms\.")]
    public void A_slow_answer_is_blamed_on_a_fault_only_if_it_met_it(string kind, int slowAtMillis, string wait)
    {
        using MemoryRun run = new();
        double? start = null;
        int slow = 0;
        run.Store.Millis = _ =>
        {
            start ??= run.Millis;
            return run.Millis - start >= slowAtMillis && slow++ == 0 ? 49 : 1;
        };

        string text = run.Make(1, $"--fault={kind}:n1@2s for 2s", "--duration=6s", "--rate=200", "--arrival=constant").Text;

        Assert.Matches(@"^VALID  1 of 3 nodes was \w+\. No operation failed, and the longest wait " + wait, text);
    }

    [Theory]
    [InlineData(3_000, "Requests waited for")]
    [InlineData(1_500, "Apart from the faults, requests waited for")]
    [InlineData(12_000, "Apart from the faults, requests waited for")]
    public void A_stall_away_from_the_faults_is_not_blamed_on_them(int fromMillis, string sentence)
    {
        using MemoryRun run = new();
        double? start = null;
        run.Store.Millis = _ =>
        {
            start ??= run.Millis;
            double left = start.Value + fromMillis + 400 - run.Millis;
            return left is > 1 and <= 400 ? (int)left : 1;
        };

        var made = run.Make(1, "--fault=kill:n1@2s for 2s", "--duration=13s", "--rate=100");

        string answer = RunHeadline.Of(new RunAnalysis(RunData.Load(made.DirectoryPath))).Whole;
        Assert.Contains(". " + sentence, answer, StringComparison.Ordinal);
    }

    [Fact]
    public void A_few_failures_are_counted_once_and_never_denied()
    {
        RunData run = new FakeRun().Build();
        string failures = SuccessRule.Failures(run.Summary.Operations)!;
        run = run with { Summary = run.Summary with { VerdictReason = "all is linearizable; " + failures } };

        RunHeadline headline = RunHeadline.Of(new RunAnalysis(run));

        Assert.StartsWith("" + failures, headline.Whole, StringComparison.Ordinal);
        Assert.Equal(1, Regex.Count(headline.Whole, Regex.Escape(failures)));
    }

    [Fact]
    public void The_banner_gives_the_number_of_lost_writes_once()
    {
        RunData run = VirtualRuns.OfFailovers();

        RunHeadline headline = RunHeadline.Of(new RunAnalysis(run));

        Assert.Equal(1, Regex.Count(headline.Whole, $@"\b{run.Summary.LostWrites} acknowledged"));
        Assert.Contains("not promise", headline.Whole, StringComparison.Ordinal);
    }

    [Fact]
    public void The_timeline_opens_with_latency_and_draws_no_goodput_that_stayed_at_100_percent()
    {
        // Only updates fail in this run.
        IReadOnlyList<Panel> panels = TimelineChart.Build(new RunAnalysis(new FakeRun().Build())).Panels;

        Assert.StartsWith("Latency", panels[0].Title, StringComparison.Ordinal);
        Assert.NotNull(panels.Single(panel => panel.Title == "Goodput of reads").Empty);
        Assert.Null(panels.Single(panel => panel.Title == "Goodput of writes").Empty);
    }

    /// <param name="faults">Each fault's kind, target, start and end. The measurement begins at 7 s.</param>
    private static RunHeadline HeadlineOf(string faults)
    {
        IEnumerable<FaultRow> rows =
            from fault in faults.Split(';').Index()
            let words = fault.Item.Split(' ')
            let start = long.Parse(words[2], CultureInfo.InvariantCulture) * Second
            let end = long.Parse(words[3], CultureInfo.InvariantCulture) * Second
            select new FaultRow(fault.Index + 1, words[0], words[1], start, start, start, end, end, "", "");
        return RunHeadline.Of(new RunAnalysis(new FakeRun { Kills = 0 }.Build() with { Faults = [.. rows] }));
    }
}
