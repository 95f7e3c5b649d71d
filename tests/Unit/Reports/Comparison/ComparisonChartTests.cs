using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Planning;
using Testbed.Judging;
using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Documents;
using Testbed.Results;
using Testbed.Tests.Unit.Runs;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Charts of four healthy pairs, three kills of the leader and two of a follower.</summary>
public sealed partial class ComparisonChartTests
{
    private const long Milli = 1_000_000;

    private static readonly PairedRuns Model = new(Side("raft"), Side("ecc"), new ComparisonRules());
    private static readonly Document Page = PairReport.Whole(Model);

    [Fact]
    public void The_numbers_in_the_charts_are_those_of_the_table()
    {
        Assert.Equal(
            [Cell("stored / logical, payload", "Raft"), Cell("stored / logical, payload", "ECC")],
            Measurement().Matches(ChartNamed("compare-bytes").Title).Select(match => match.Value));
        Assert.All(["stall, Raft's primary killed", "stall, Raft's replica killed"], row => Assert.Equal(
            [$"Raft: {Cell(row, "Raft")}", $"ECC: {Cell(row, "ECC")}"],
            ChartNamed("compare-costs").Panels.Single(panel => panel.Title == ChartNames.Sentence(row) + " (log)")
                .Marks.OfType<TextMark>().Select(mark => mark.Text)));
    }

    [Fact]
    public void The_first_chart_repeats_the_key_rows_of_the_table()
    {
        Panel panel = Page.Blocks.OfType<ChartBlock>().First().Chart.Panels.Single();
        string[] rows = [.. panel.Y.Ticks.Select(tick => tick.Label)];

        Assert.Equal(
            [
                "stall, Raft's primary killed", "stall, Raft's replica killed", "time to catch up", "reads p50",
                "reads p99", "updates p50", "updates p99", "node CPU per operation", "stored per data byte",
                "memory of all nodes",
            ],
            rows);
        Assert.All(["Raft", "ECC", "ratio", "interval", "verdict"], header => Assert.Equal(
            rows.Select(row => Cell(row, header)), panel.Side.Single(column => column.Header == header).Cells));
    }

    [Theory]
    [InlineData("Raft, primary killed", 200)]
    [InlineData("Raft, replica killed", 1131)]
    public void Kills_at_different_times_meet_at_zero(string panel, double medianMillis)
    {
        LineMark raft = TimelinePanel(panel, "latency of writes").Marks.OfType<LineMark>()
            .Single(line => line.Name == "slowest");

        (double seconds, double peak) =
            raft.Xs.Zip(raft.Ys).Where(point => double.IsFinite(point.Second)).MaxBy(point => point.Second);

        Assert.Equal(0, seconds, 1e-9);
        Assert.Equal(medianMillis, Math.Pow(10, peak) / 1000, 1.0);
    }

    [Fact]
    public void Random_arrivals_do_not_look_like_dips_in_goodput()
    {
        BandMark band = TimelinePanel("Raft, primary killed", "goodput, % of offered").Marks.OfType<BandMark>().First();

        Assert.Equal([100], band.Lows.Concat(band.Highs).Distinct());
    }

    [Fact]
    public void Charts_page_and_terminal_count_the_same_pairs() => Assert.All(
        [
            Page.Subtitle, PlainWriter.Write(Page, 500), PlainWriter.Write(PairReport.Short(Model), 500),
            .. Page.Blocks.OfType<ChartBlock>().Select(block => block.Chart.Subtitle),
        ],
        text => Assert.Contains("4 pairs of runs, and 5 more with kills", text, StringComparison.Ordinal));

    [Fact]
    public void Page_and_terminal_open_with_the_failover_and_give_ECC_no_leader()
    {
        Table table = Assert.IsAssignableFrom<Table>(Block.Shown(Page.Blocks, Media.Page).First());

        Assert.StartsWith(
            "Clients stall for 200 ms when Raft loses its primary, and for 60.0 ms when ECC loses 1 node:", Page.Answer,
            StringComparison.Ordinal);
        Assert.Equal(
            ["failover time", "lost writes", "killed", "measured", "nodes", "version", "election timeout"],
            table.Columns(Media.Page)[0].Cells);
        Assert.Matches("\nkilled +its primary +1 node", PlainWriter.Write(PairReport.Short(Model), 100));
    }

    [Theory]
    [InlineData("raft", "ecc")]
    [InlineData("ecc", "raft")]
    public void A_side_that_wins_only_the_failover_is_not_denied_an_advantage(string baseline, string candidate)
    {
        string answer = PairReport.Answer(new(Rounds(baseline), Rounds(candidate), new ComparisonRules()));

        Assert.Matches("in this, \\w+ is (better|worse)", answer);
        Assert.DoesNotMatch("No difference|is equivalent|No advantage of ECC", answer);

        // Only the stall differs.
        static RunData[] Rounds(string store) =>
        [
            .. Enumerable.Range(0, 4).Select(round => Healthy("raft", round))
                .Concat(Enumerable.Range(0, 8).Select(round => Killed(store, 0)))
                .Select((run, seed) => run with
                {
                    Manifest = run.Manifest with { Strategy = store, Seed = (ulong)seed },
                }),
        ];
    }

    [Fact]
    public void A_write_that_is_lost_at_any_kill_is_in_the_answer()
    {
        RunData[] lossy = Side("ecc");
        Summary last = lossy[^1].Summary;
        lossy[^1] = lossy[^1] with { Summary = last with { Check = last.Check with { LostWrites = 7 } } };

        Document page = PairReport.Whole(new(Side("raft"), lossy, new ComparisonRules()));

        Assert.Contains("With ECC, acknowledged writes were lost", page.Answer, StringComparison.Ordinal);
        Assert.Matches("lost writes .* at least 7", PlainWriter.Write(page, 100));
    }

    [Fact]
    public void Runs_are_aligned_on_their_first_measured_fault_and_not_on_one_of_the_warm_up()
    {
        RunData plain = new FakeRun { Seconds = 30, Kills = 1 }.Build();
        const long earlier = 12_000 * Milli;
        FaultRow kill = plain.Faults[0];
        FaultRow transfer = kill with
        {
            Id = 9, Kind = FaultKinds.Transfer.Name, AppliedNs = kill.AppliedNs - earlier,
            ObservedNs = kill.ObservedNs - earlier, HealRequestedNs = kill.ObservedNs - earlier,
            HealedNs = kill.ObservedNs - earlier,
        };
        RunAnalysis run = new(plain with { Faults = [transfer, kill] });

        AlignedRun prepared = Assert.Single(AlignedRun.Of(run));

        Assert.Equal(2, run.Faults.Count);
        Assert.Equal(10, prepared.Zero, 0.1);
    }

    private static Chart ChartNamed(string name) =>
        Page.Blocks.OfType<ChartBlock>().Single(block => block.Chart.Name == name).Chart;

    private static Panel TimelinePanel(string title, string row) =>
        ChartNamed("compare-timeline").Panels.Single(panel => panel.Title == title && panel.Y.Label == row);

    private static string Cell(string row, string header)
    {
        ComparisonModel model = ComparisonModel.Of(Model);
        List<Column> columns = ComparisonTable.Of(model, model.Metrics).Columns(Media.Page);
        return columns.Single(column => column.Header == header).Cells[columns[0].Cells.ToList().IndexOf(row)];
    }

    private static RunData[] Side(string store) =>
    [
        .. Enumerable.Range(0, 4).Select(round => Healthy(store, round)),
        .. Enumerable.Range(0, 5).Select(round => Killed(store, round)),
    ];

    private static RunData Healthy(string store, int round)
    {
        RunData run = new FakeRun(round) { Strategy = store, Seconds = 2, Kills = 0, Slowness = 1 << round }.Build();
        ByteMetrics bytes = run.Summary.Bytes with { LogicalBytes = 10_000_000 + (round * 1_000_000) };
        return run with { Summary = run.Summary with { Bytes = bytes } };
    }

    /// <summary>Each round kills a second later than the one before, and stalls twice as long.</summary>
    private static RunData Killed(string store, int round)
    {
        RunData run = new FakeRun(round) { Strategy = store, Seconds = 3 * (round + 1), Kills = 1 }.Build();
        RunRequest options = new TestRun { Faults = new() { Kill = 1 } };
        FaultPlan plan = options.CompileFaults();
        FaultRow kill = run.Faults[0] with { Id = plan.Faults[0].Id };
        long stallNanos = (store == "raft" ? 100 * Milli : 30 * Milli) << round;
        string leader = round < 3 ? kill.Node : "n2";
        return run with
        {
            Manifest = run.Manifest with { Round = "kill", FaultPlan = plan.ToJson() },
            Faults = [kill],
            Summary = run.Summary with
            {
                Faults = [run.Summary.Faults[0] with { Id = kill.Id, WriteStallNs = stallNanos }],
            },
            Nodes = [.. run.Nodes.Select(row => row with { Role = row.Node == leader ? "leader" : "" })],
            Windows =
            [
                .. run.Windows.Where(row => row.Outcome == "ok")
                    .Select(row => row.TNs == kill.RequestedNs ? row with { LatencyMaxUs = stallNanos / 1e3 } : row),
            ],
        };
    }

    [GeneratedRegex(@"(?<=(?<!theory) )[\d.]+(x| [mu]?s\b)")]
    private static partial Regex Measurement();

    [Theory]
    [InlineData("redis:7 redis:8", "redis:7 redis:8")]
    [InlineData("postgres:16-alpine postgres:17-alpine", "16-alpine 17-alpine")]
    [InlineData("mariadb:11.4-ubi9-slim mariadb:11.8-ubi9-slim", "11.4-ubi9-slim 11.8-ubi9-slim")]
    [InlineData("a-long-name-of-build-1 a-long-name-of-build-2", "a-long…build-1 a-long…build-2")]
    public void Shortened_labels_still_tell_the_sides_apart(string labels, string expected) =>
        Assert.Equal(expected.Split(' '), ChartNames.Shortened(labels.Split(' '), 14));
}
