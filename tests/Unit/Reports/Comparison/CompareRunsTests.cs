using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Documents;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Runs of a comparison that are not good or come twice, and what is counted.</summary>
public sealed class CompareRunsTests : IDisposable
{
    private readonly ScratchDirectory _temporary = new();

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public void A_run_counts_once_by_whichever_path_it_is_given()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "making links needs a privilege");
        string a = Save("raft");
        string b = Save("ecc");
        string link = _temporary.In("link");
        Directory.CreateSymbolicLink(link, _temporary.FullPath);
        string again = Path.Combine(link, Path.GetFileName(a));
        foreach ((string[] left, string[] right) in new (string[], string[])[]
            { ([a, a], [b, b]), ([a, again], [b]), ([a], [again]), ([a, a + "/"], [b]) })
        {
            ComparisonResult result = Write(left, right);
            Assert.True(result.Refused);
            Wording.Hold(result.Text);
        }

        Assert.False(Write([a], [b]).Refused);
    }

    [Fact]
    public void Runs_can_be_held_against_limits_and_what_that_finds_is_in_text_and_page()
    {
        string a = Save("raft");
        string b = Save("ecc");
        ComparisonResult result = Write([a], [b], s => s with { ExitCode = 1, VerdictReason = "too slow" });
        Assert.Equal([1, 1], result.Runs.Select(r => r.ExitCode));
        Wording.HoldLine(result.Text, "LIMIT MISSED");
        Assert.StartsWith("NOT ALL RUNS ARE GOOD", result.Line, StringComparison.Ordinal);
        string page = File.ReadAllText(Path.Combine(_temporary.In("compared"), "index.html"));
        Assert.Contains("<div class=\"verdict open\"><b>NOT ALL RUNS ARE GOOD</b>", page,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_banner_is_never_green_and_says_when_a_run_got_no_answers()
    {
        RunData good = new FakeRun { Seconds = 3, Strategy = "raft" }.Build();
        RunData silent = new FakeRun { Seconds = 3 }.Build();
        silent = silent with
        {
            Summary = silent.Summary with
            {
                Operations = [.. silent.Summary.Operations.Select(o => o with { Failed = o.Ok, Ok = 0 })],
            },
        };
        Assert.Equal(("NOT ALL RUNS ARE GOOD", Look.Open), PairReport.Banner(Model([good], [silent])));
        Assert.Equal(("", null), PairReport.Banner(Model([good], [new FakeRun { Seconds = 3 }.Build()])));
        RunData invalid = new FakeRun { Seconds = 3, Verdict = VerdictKind.Invalid }.Build();
        Assert.Equal(Look.Bad, PairReport.Banner(Model([good], [invalid])).Look);
    }

    [Theory]
    [InlineData(new[] { 0.34, 0.34 }, MetricVerdict.Better)]
    [InlineData(new[] { 0.34 }, MetricVerdict.Better)]
    [InlineData(new[] { 1.5, 1.6 }, MetricVerdict.Worse)]
    [InlineData(new[] { 1.01, 0.99 }, MetricVerdict.Equivalent)]
    [InlineData(new[] { 0.5, 1.5 }, MetricVerdict.Inconclusive)]
    public void What_is_counted_needs_no_luck_so_pairs_that_agree_decide(double[] ratios, MetricVerdict verdict)
    {
        PairedMetric counted = new("c", "c", Direction.LowerIsBetter,
            [.. ratios.Select(_ => (double?)5)], [.. ratios.Select(r => (double?)(5 * r))], null)
        {
            IsCounted = true,
        };
        PairedMetric timed = counted with { Key = "t", IsCounted = false };
        IReadOnlyList<MetricOutcome> outcomes =
            PairedComparison.Compare([counted, timed], new ComparisonRules());
        Assert.Equal([verdict, MetricVerdict.Inconclusive], outcomes.Select(o => o.Verdict));
    }

    [Fact]
    public void The_few_metrics_that_decide_come_first_and_the_first_sentence_is_the_answer()
    {
        RunData[] before = [.. Enumerable.Range(0, 4).Select(i => Run(i, cpu: 60 + (0.1 * i)))];
        RunData[] after = [.. Enumerable.Range(0, 4).Select(i => Run(i + 10, cpu: 81 + (0.1 * i)))];
        PairedRuns model = Model(before, after);

        Assert.Equal(["cpu_us_per_op", "goodput_per_s", "read_latency_p50_us", "read_latency_p99_us",
            "update_latency_p50_us", "update_latency_p99_us"],
            model.Outcomes.Where(o => o.Metric.IsPrimary).Select(o => o.Metric.Key));
        Assert.Equal(Metrics.BusiestNodeCpu, model.Outcomes[1].Metric.Key);
        Wording.Hold(PairReport.Answer(model));
        Wording.Hold(PairReport.Answer(Model(before, before)));
    }

    [Fact]
    public void The_answer_counts_the_CPU_time_of_the_client_with_that_of_the_nodes()
    {
        static RunData[] Side(double nodes, double client) =>
        [
            .. Enumerable.Range(0, 4).Select(i => Run(i, nodes + (0.1 * i))).Select(run =>
                run with { Summary = run.Summary with { Instrument = new InstrumentMetrics(client, null, null) } }),
        ];

        Assert.StartsWith("baseline is better in CPU per operation (1.29x).",
            PairReport.Answer(Model(Side(126, 99), Side(121, 169))), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void A_decided_difference_is_not_the_whole_answer_while_a_larger_one_is_open(int pairs, bool isEccBaseline)
    {
        RunData[] Side(string strategy, double[] traffic) =>
        [
            .. from bytes in traffic.Take(pairs).Index()
               let run = new FakeRun(bytes.Index) { Seconds = 3, Kills = 0, Strategy = strategy }.Build()
               let network = new NetworkMetrics([new("n1", ["n1"])], [], []) { CrossSiteBytesPerOperation = bytes.Item }
               let costs = run.Summary.Bytes with { CpuMicrosPerOperation = 50 }
               select run with { Summary = run.Summary with { Network = network, Bytes = costs } },
        ];

        RunData[] raft = Side("raft", [1000, 1000, 1000]);
        RunData[] ecc = Side("ecc", [2000, 1000, 4000]);

        string headline = PairReport.Answer(isEccBaseline ? Model(ecc, raft) : Model(raft, ecc));

        Assert.StartsWith("ECC is better in stored bytes (3.0x). ", headline, StringComparison.Ordinal);
        Assert.Contains("The largest undecided difference in favour of Raft is in bytes between sites per op (2.0x).",
            headline, StringComparison.Ordinal);
    }

    [Fact]
    public void Kills_that_hit_the_leader_and_kills_that_spare_it_are_separate_rows()
    {
        static RunData Killed(int seed, string strategy, bool? hitsLeader)
        {
            RunData run = new FakeRun(seed) { Seconds = 6, Kills = 1, Rate = 100, Strategy = strategy }.Build();
            string RoleOf(NodeRow row) => (row.Node == run.Faults[0].Node) == hitsLeader ? "leader" : "";
            return run with { Nodes = [.. run.Nodes.Select(row => row with { Role = RoleOf(row) })] };
        }

        PairedRuns model = Model(
            [.. Enumerable.Range(0, 5).Select(i => Killed(i, "raft", hitsLeader: i < 2))],
            [.. Enumerable.Range(0, 5).Select(i => Killed(i, "ecc", hitsLeader: null))]);

        Assert.Equal(2, model.Find("leader_write_stall_us")!.Pairs);
        Assert.Equal(3, model.Find("follower_write_stall_us")!.Pairs);
        Assert.Null(model.Find("write_stall_us"));
        Assert.Equal(5, ComparisonFiles.Rows(model).Count(row => row.Metric == "write_stall_us"));
    }

    [Fact]
    public void Keys_without_a_prefix_in_the_file_describe_the_runs_without_kills_as_in_the_report()
    {
        static RunData[] Side(int seed)
        {
            RunData killed = Run(seed + 1, cpu: 90);
            return [Run(seed, cpu: 60), killed with { Manifest = killed.Manifest with { Round = "kill" } }];
        }

        ComparisonRow[] rows = [.. ComparisonFiles.Rows(Model(Side(0), Side(10)))];

        Assert.Equal(60, rows.Single(row => row.Metric == "cpu_us_per_op").Baseline);
        Assert.Distinct(rows.Select(row => (row.Metric, row.Pair)));
    }

    [Fact]
    public void A_useless_interval_does_not_set_the_scale_of_the_chart()
    {
        RunData[] before = [.. Enumerable.Range(0, 3).Select(i => Run(2 * i, cpu: 60))];
        PairedRuns model = Model(before, [Run(0, cpu: 6), Run(2, cpu: 60), Run(4, cpu: 600)]);

        Assert.True(model.Outcomes[0].RatioInterval!.Value.Low < 0.001);
        Assert.InRange(Math.Pow(10, PairReport.Charts(model).First().Panels[0].X.Min), 0.4, 0.5);
    }

    [Fact]
    public void Rules_fail_what_certainly_changed_too_much_and_leave_open_what_may_be_chance()
    {
        RunData[] before = [.. Enumerable.Range(0, 4).Select(i => Run(i, cpu: 60 + (0.1 * i)))];
        RunData[] after = [.. Enumerable.Range(0, 4).Select(i => Run(i + 10, cpu: 81 + (0.1 * i)))];
        FailState[] Judge(int pairs, params string[] rules) =>
            [.. new PairedRuns(before[..pairs], after[..pairs], new ComparisonRules
            {
                FailOn = [.. rules.Select(r => FailRule.Parse(r)!)],
            }).Fails.Select(f => f.State)];

        Assert.Equal([FailState.Failed, FailState.Failed, FailState.Kept, FailState.Kept, FailState.Open],
            Judge(4, "node-cpu>+20%", "cpu_us_per_op > 20 %", "node-cpu>+40%", "goodput<-5%", "scan_latency_p50_us>1%"));
        Assert.Equal([FailState.Open], Judge(1, "Node.CPU>+20%"));
    }

    [Fact]
    public void Three_pairs_that_cannot_decide_what_looks_clear_say_so_everywhere_and_how_many_can()
    {
        RunData[] before = [.. Enumerable.Range(0, 4).Select(i => Slowed(i, 1))];
        RunData[] after = [.. Enumerable.Range(0, 4).Select(i => Slowed(i + 10, 2))];
        const string enough = "; 4 pairs would decide them (compare --repeat 4).";

        PairedRuns three = Model(before[..3], after[..3]);
        Wording.Hold(PairReport.Answer(three));
        Assert.Contains(ComparisonNotes.Method(ComparisonModel.Of(three)),
            note => note.EndsWith(enough, StringComparison.Ordinal));
        Assert.Contains(enough, MarkdownWriter.Write(PairReport.Whole(three)), StringComparison.Ordinal);
        Assert.Contains(enough, HtmlWriter.Write(PairReport.Whole(three)), StringComparison.Ordinal);

        PairedRuns four = Model(before, after);
        Wording.Hold(PairReport.Answer(four));
        Assert.Null(four.PairsNeeded);

        static RunData Slowed(int run, double slowness)
        {
            RunData made = new FakeRun(run) { Seconds = 3, Kills = 0, Slowness = slowness }.Build();
            return made with { Manifest = made.Manifest with { Seed = (ulong)(run % 10) } };
        }
    }

    [Fact]
    public void First_sentence_banner_and_page_say_what_became_of_rules_as_the_exit_code_does()
    {
        RunData[] before = [.. Enumerable.Range(0, 4).Select(i => Run(i, cpu: 60 + (0.1 * i)))];
        RunData[] after = [.. Enumerable.Range(0, 4).Select(i => Run(i + 10, cpu: 81 + (0.1 * i)))];
        ComparisonRules rules = new() { FailOn = [FailRule.Parse("node-cpu>+20%")!] };

        PairedRuns failed = new(before, after, rules);
        Assert.Equal(("FAILED", Look.Bad), PairReport.Banner(failed));
        Assert.EndsWith(". FAILED: node-cpu>+20%", PairReport.Answer(failed), StringComparison.Ordinal);
        Wording.HoldLine(HtmlWriter.Write(PairReport.Whole(failed)), "changed to");
        ComparisonResult result = ComparisonReport.Write(before, after, _temporary.In("compared"), false, rules);
        Assert.Equal(PairReport.Answer(failed), result.Line);

        PairedRuns open = new(before[..1], after[..1], rules);
        Assert.Equal(("INCONCLUSIVE", Look.Open), PairReport.Banner(open));
        Assert.EndsWith(". Not decided: node-cpu>+20%", PairReport.Answer(open), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("read-p99>+20%", "read-p99>+20%")]
    [InlineData(" Read.P99 > 20,5 %", "read-p99>+20.5%")]
    [InlineData("goodput<-5%", "goodput<-5%")]
    [InlineData("goodput<5%", null)]
    [InlineData("goodput>-5%", null)]
    [InlineData("read-p99>20ms", null)]
    [InlineData("read-p99", null)]
    [InlineData("goodput<-100%", null)]
    public void A_rule_is_a_metric_and_a_change(string text, string? meant) =>
        Assert.Equal(meant, FailRule.Parse(text)?.ToString());

    [Theory]
    [InlineData(1.0, 30.0)]
    [InlineData(7.0, 35.0)]
    [InlineData(null, null)]
    public void The_busiest_node_has_its_share_of_the_node_CPU_time_unless_a_node_was_not_measured(
        double? secondsOfFirst, double? busiest)
    {
        RunData run = Run(0, 60);
        double?[] seconds = [secondsOfFirst, 3, 1, 0.5, 0.5];
        NodeTotals[] nodes = [.. run.Summary.Nodes.Select((node, i) => node with { CpuSeconds = seconds[i] })];
        PairedRuns model = Model([Run(1, 60)], [run with { Summary = run.Summary with { Nodes = nodes } }]);

        Assert.Equal(busiest, model.Find(Metrics.BusiestNodeCpu)?.CandidateValue);
        ComparisonRow written = ComparisonFiles.Rows(model).Single(row => row.Metric == Metrics.BusiestNodeCpu);
        Assert.Equal(busiest, written.Candidate);

        // A gate judges only primary metrics and checks.
        Assert.True(model.Metrics.Single(m => m.Key == Metrics.BusiestNodeCpu) is { IsPrimary: false, Check: null });
    }

    private static RunData Run(int seed, double cpu)
    {
        RunData run = new FakeRun(seed) { Seconds = 3, Kills = 0, Strategy = "raft" }.Build();
        return run with
        {
            Manifest = run.Manifest with { Seed = (ulong)(seed % 10 / 2) },
            Summary = run.Summary with
            {
                Bytes = run.Summary.Bytes with { CpuMicrosPerOperation = cpu },
            },
        };
    }

    private string Save(string strategy)
    {
        RunData run = new FakeRun { Seconds = 3, Kills = 0, Rate = 100, Strategy = strategy }.Build();
        RunDirectory directory =
            RunDirectory.Create(_temporary.FullPath, DateTimeOffset.UnixEpoch, strategy, "b", "kill2");
        directory.Write(run.Manifest with { RunId = directory.RunId });
        directory.Write(run.Summary with { RunId = directory.RunId });
        CsvRows.Write(directory.WindowsPath, run.Windows);
        return directory.FullPath;
    }

    private ComparisonResult Write(string[] left, string[] right, Func<Summary, Summary>? judge = null) =>
        ComparisonReport.Write(left, right, _temporary.In("compared"), force: false, judge);

    private static PairedRuns Model(IReadOnlyList<RunData> left, IReadOnlyList<RunData> right) =>
        new(left, right, new ComparisonRules());
}
