using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Faults;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Tests.Unit.Runs;

namespace Testbed.Tests.Unit.Reports;

public sealed class FaultNewsTests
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
        Assert.StartsWith(opening, HeadlineOf(faults).Lead, StringComparison.Ordinal);

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Every_kind_of_fault_gets_a_sentence(string kind) => Assert.Matches(
        @"^1 of 5 nodes (was (?!with )|had )[a-z ]+\. No operation failed, and the longest wait was [\d.]+ ms\.$",
        HeadlineOf($"{kind} n1 10 20").Lead);

    [Fact]
    public void The_longest_wait_is_that_of_the_slowest_answer()
    {
        using MemoryRun run = new();
        int count = 0;
        run.Store.Millis = _ => ++count == 300 ? 49 : 1;

        string text = run.Make(1, "--kill=1", "--duration=6s", "--rate=100").Text;

        Assert.Matches(@"^VALID  1 of 3 nodes was killed\. No operation failed, and the longest wait was (49|50)\.\d ms\.", text);
    }

    [Fact]
    public void A_few_failures_are_counted_once_and_never_denied()
    {
        RunData run = new FakeRun().Build();
        string failures = SuccessRule.Failures(run.Summary.Operations)!;
        run = run with { Summary = run.Summary with { VerdictReason = "all is linearizable; " + failures } };

        RunHeadline headline = RunHeadline.Of(new Findings(run));

        Assert.StartsWith("2 of 5 nodes were killed. " + failures, headline.Lead, StringComparison.Ordinal);
        Assert.Equal("The reason for the verdict: all is linearizable", headline.Reason);
    }

    [Fact]
    public void The_banner_gives_the_number_of_lost_writes_once()
    {
        RunData run = VirtualRuns.OfFailovers();

        RunHeadline headline = RunHeadline.Of(new Findings(run));

        Assert.Equal(1, Regex.Count(headline.Answer + headline.Reason, $@"\b{run.Summary.LostWrites} acknowledged"));
        Assert.Contains("not promise", headline.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void The_timeline_opens_with_latency_and_draws_no_goodput_that_stayed_at_100_percent()
    {
        // Only updates fail in this run.
        IReadOnlyList<Panel> panels = TimelineChart.Build(new Findings(new FakeRun().Build())).Panels;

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
        return RunHeadline.Of(new Findings(new FakeRun { Kills = 0 }.Build() with { Faults = [.. rows] }));
    }
}
