using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Harness;
using Testbed.Harness.Machine;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Operations;
using Testbed.Reports.Charts;
using Testbed.Reports.Runs;
using Testbed.Reports.Text;
using Testbed.Results;
using Testbed.Tests.Unit.Clusters;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Whole runs in virtual time, on three nodes whose elections take two seconds.</summary>
[Slow]
public sealed partial class FailoverRunTests : IDisposable
{
    private const long Second = 1_000_000_000;

    private readonly VirtualClock _time = new();
    private readonly ScratchDirectory _results = new();
    private readonly EventView _view = new();
    private readonly FakeHost _host;
    private readonly MemoryStore _store;
    private TimeSpan _election = TimeSpan.FromSeconds(2);
    private Action _elected = () => { };
    private Func<string, CancellationToken, Task<ProgramResult>> _shell =
        (_, _) => throw new InvalidOperationException("no trigger");
    private int _leader;
    private long? _lostAt;

    public FailoverRunTests()
    {
        _host = new FakeHost(_time) { StartTime = TimeSpan.FromMilliseconds(300) };
        _host.Says = node => new() { ["role"] = node == Leader() ? "leader" : "follower" };
        _store = new MemoryStore(_host, _time) { Serves = () => Leader() is not null, IsLinearizable = false };
    }

    public void Dispose()
    {
        var kept = Directory.GetDirectories(_results.FullPath).Select(run => new PrivateFiles(run).DirectoryPath);
        kept.Where(Directory.Exists).ToList().ForEach(directory => Directory.Delete(directory, recursive: true));
        _results.Dispose();
    }

    [Fact]
    public void Each_failover_has_a_successor_and_the_length_of_its_outage()
    {
        var run = Run("--failovers=3");

        var failovers = run.Summary.Failovers!;
        Assert.Equal((VerdictKind.Valid, 3), (run.Summary.Verdict, failovers.Planned));
        Assert.Equal(["n0 n1", "n1 n2", "n2 n0"], failovers.Attempts.Select(each => $"{each.Primary} {each.Successor}"));
        Assert.Equal(
            run.Summary.Outages!.Select(each => (long?)each.WriteNs),
            failovers.Attempts.Select(each => each.WritesDownNs));
        Assert.All(failovers.Attempts, each => Assert.InRange(each.WritesDownNs!.Value / 1e9, 1.9, 2.1));
        Assert.All(failovers.Attempts, each => Assert.True(each.RejoinedNs > each.TakeoverNs));
        Assert.InRange(run.Summary.MeasuredNs / Second, 26, 40);
        Assert.Equal(3, CsvRows.Read<FailoverRow>(RunDirectory.Open(run.DirectoryPath).FailoversPath).Count);
        Assert.Matches(@"^VALID  3 failovers: writes were down for [\d.]+ s \(median\), and about [\d.]+ s at worst\. No acknowledged write was lost\.", run.Text);
        Assert.Matches(@"\n3 +n2 +n0 ", SummaryForms.ForScreen(run.Run, 80));
    }

    [Theory]
    [InlineData(Leadership.TooManyPrimaries, "was lost so far, but a primary")]
    [InlineData(Leadership.Normal, "was lost. n0 and n1 both claimed")]
    public void After_a_split_brain_the_absence_of_lost_writes_is_qualified(Leadership left, string words)
    {
        var run = Run("--failovers=1");
        var summary = run.Summary with
        {
            SplitBrains = [new SplitBrain(["n0", "n1"], 0, Second, Second, false)],
            FinalState = new(left, ["n0", "n1"], [], []),
        };

        var headline = RunHeadline.Of(new RunAnalysis(run.Run with { Summary = summary }));

        Assert.Contains(words, headline.Whole, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "refuse writes once")]
    [InlineData(50, "refuse writes sooner once")]
    public void The_advice_after_a_split_brain_allows_for_a_primary_that_did_refuse_writes(long refused, string advice)
    {
        var run = Run("--failovers=1");
        var summary = run.Summary with
        {
            SplitBrains = [new SplitBrain(["n0", "n1"], 0, Second, Second, true)],
            KeptWrites = new(100, 50, 100, 1) { Outages = [new SideOutage(0, 10 * Second, refused, HasEnded: true)] },
        };

        var screen = SummaryForms.ForScreen(run.Run with { Summary = summary }, 120);

        Assert.Contains(advice, screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(12)]
    [InlineData(int.MaxValue)]
    public void Lost_writes_are_counted_exactly_at_the_failover_that_lost_them(int newest)
    {
        var lost = 0;
        _elected = () =>
        {
            var keys = _store.Data.Submitted.Select(each => each.Key).Distinct().Where(_store.Data.Records.ContainsKey);
            lost += keys.TakeLast(_leader == 2 ? newest : 0).ToList().Count(_store.Data.Records.Remove);
        };

        var run = Run("--failovers=3");

        Assert.True(lost >= 12 && run.Summary.Check.IsLossExact);
        Assert.Equal([0, lost, 0], run.Summary.Failovers!.Attempts.Select(each => each.LostWrites));
        Assert.StartsWith($"FOUND, WRITES LOST  {lost:N0} acknowledged writes were lost, all in failover 2.", run.Text, StringComparison.Ordinal);

        // A split brain is the cause of the losses, so they follow it directly.
        var split = run.Summary with { SplitBrains = [new SplitBrain(["n0", "n1"], 0, Second, Second, true)] };
        Assert.Contains(
            $"for 1.00 s. {lost:N0} acknowledged writes were lost, all in failover 2. 3 failovers",
            RunHeadline.Of(new RunAnalysis(run.Run with { Summary = split })).Whole, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 60, "pool_size")]
    [InlineData(true, 8, null)]
    [InlineData(false, 20, null)]
    public void Only_a_pool_that_stays_full_ends_the_wait_for_steady_writes_early(
        bool isPool, int seconds, string? remedy)
    {
        var begun = _time.GetTimestamp();
        var operations = 0;
        _store.Serve = async operation =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(1), _time);
            var now = _time.GetElapsedTime(begun).TotalSeconds;
            var isTroubled = now > 2 && now < seconds && ++operations % 3 == 0;
            if (isTroubled || Leader() is null)
            {
                operation.EndedInQueue = isTroubled && isPool;
                operation.CompleteAs(Outcome.Failed, reason: "an error");
                return;
            }

            _store.Data.Submit(operation);
        };

        var run = Run("--failovers=1", "--failover-wait=40s");

        Assert.Equal(remedy is null ? 1 : 0, run.Summary.Failovers!.Completed.Count);
        if (remedy is not null)
        {
            Assert.InRange(run.Summary.MeasuredNs / Second, 5, 12);
            var headline = RunHeadline.Of(new RunAnalysis(run.Run));
            Assert.Contains("found no free connection", headline.Answer, StringComparison.Ordinal);
            Assert.Contains(remedy, Assert.Single(headline.Next), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_series_without_a_successor_is_void_and_brings_the_primary_back()
    {
        _election = TimeSpan.FromHours(1);

        var run = Run("--failovers=3", "--failover-wait=10s");

        Assert.Equal(CauseKind.NoFailover, Assert.Single(VerdictTable.Deciding(run.Summary.Causes)).Kind);
        Assert.StartsWith("VOID  No failover took place: nobody took over from n0 within 10s", run.Text, StringComparison.Ordinal);
        Assert.Equal(4, _host.Launches.Count);
        Assert.True(Assert.Single(run.Summary.Outages!).HasEnded);
    }

    [Theory]
    [InlineData("--failovers=1", "--failover-wait=10s")]
    [InlineData("--trigger=switch", "--failover-wait=10s")]
    [InlineData("--fault=kill:n0@7s for 4s", "--duration=14s")]
    public void Without_the_answer_of_every_member_no_run_says_that_nobody_took_over(string fault, string limit)
    {
        _election = TimeSpan.FromHours(1);
        _shell = (_, _) => Task.FromResult(new ProgramResult(0, "", ""));
        var begun = _time.GetTimestamp();
        _host.Says = node => new()
        {
            ["role"] = node switch
            {
                0 => "leader",
                2 when _time.GetElapsedTime(begun).TotalSeconds > 3 => "",
                _ => "follower",
            },
        };

        var run = Run(fault, limit);

        var line = RunHeadline.Of(new RunAnalysis(run.Run)).Whole;
        Assert.Equal(["n2"], Assert.Single(run.Summary.Failovers!.Attempts).Unasked!);
        Assert.Contains("n2 could not be asked", line, StringComparison.Ordinal);
        Assert.DoesNotMatch("(?i)nobody took over|took place", line);
    }

    [Theory]
    [InlineData(1, ", although n1 took over from n0")]
    [InlineData(3, ", although n1 took over from n0")]
    [InlineData(3600, "failed with exit code 22")]
    public void A_trigger_that_fails_does_not_deny_the_failover_that_may_follow(int seconds, string words)
    {
        long? startedAt = null;
        _shell = (_, _) =>
        {
            startedAt = _time.GetTimestamp();
            return Task.FromResult(new ProgramResult(22, "status unknown", ""));
        };
        _host.Says = node =>
        {
            var hasSwitched = startedAt is { } at && _time.GetElapsedTime(at).TotalSeconds >= seconds;
            return new() { ["role"] = node == (hasSwitched ? 1 : 0) ? "leader" : "follower" };
        };

        var run = Run("--trigger=curl");

        Assert.StartsWith("VOID  No failover counted: ", run.Text, StringComparison.Ordinal);
        Assert.Contains(words, run.Summary.VerdictReason, StringComparison.Ordinal);
        Assert.InRange(run.Summary.MeasuredNs / Second, 0, 15);
    }

    [Theory]
    [InlineData(20, true)]
    [InlineData(2.2, false)]
    public void New_connections_that_fail_beyond_the_loads_outage_are_in_the_first_line_and_the_threshold(
        double seconds, bool isOwnOutage)
    {
        var run = Run("--failovers=1");
        var start = run.Summary.Outages![0].StartNs;
        var refusal = new SideOutage(start, start + (long)(seconds * Second), 9, HasEnded: true);
        var summary = run.Summary with { FreshWrites = new SideWriteMetrics(99, 90, 99, 99) { Outages = [refusal] } };

        var lead = RunHeadline.Of(new RunAnalysis(run.Run with { Summary = summary })).Whole;

        Assert.Equal(isOwnOutage, lead.Contains("New connections failed for about 20.0 s", StringComparison.Ordinal));
        Assert.Equal(isOwnOutage, PhaseValues.WorstOutage(summary).Value > 10 * Second);
    }

    [Theory]
    [InlineData(0, "was left waiting for about 20.0 s")]
    [InlineData(9, "had its writes refused for about 20.0 s")]
    public void A_kept_connection_that_is_down_beyond_the_loads_outage_is_in_the_first_line_and_the_threshold(
        long refused, string words)
    {
        var run = Run("--failovers=1");
        var start = run.Summary.Outages![0].StartNs;
        var outage = new SideOutage(start, start + (20 * Second), refused, HasEnded: true);
        var summary = run.Summary with { KeptWrites = new SideWriteMetrics(99, 90, 99, 1) { Outages = [outage] } };

        var headline = RunHeadline.Of(new RunAnalysis(run.Run with { Summary = summary }));

        Assert.Contains(words, headline.Whole, StringComparison.Ordinal);
        Assert.Equal(20 * Second, PhaseValues.WorstOutage(summary).Value);
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(7, null)]
    public void No_limit_is_met_if_a_stall_of_the_relay_could_hide_a_longer_outage(long stallSeconds, bool? isMet)
    {
        var run = Run("--failovers=1");
        var summary = run.Summary with { Blind = [new BlindPeriod(-stallSeconds * Second, 0)] };

        Assert.Equal(isMet, Assert.Single(ThresholdCheck.Judge(summary, [Threshold.Of("outage", "<", 5 * Second, "5s")]).Limits).IsMet);
    }

    /// <summary>The failovers take 2, 4 and 6 s. The relay stalls some seconds after one of their faults.</summary>
    [Theory]
    [InlineData(0, 3, 1, "at least 2|4|6", "4 (median), and 6 at worst")]
    [InlineData(0, 3, 3, "at least 2|4|6", "at least 4 (median), and 6 at worst")]
    [InlineData(1, 5, 1, "2|at least 4|6", "at least 4 (median), and 6 at worst")]
    [InlineData(1, 5, 3, "2|at least 4|6", "at least 4 (median), and at least 6 at worst")]
    [InlineData(2, 2, 2, "2|4|about 6", "4 (median), and about 6 at worst")]
    public void A_stall_of_the_relay_qualifies_exactly_the_figures_that_it_could_change(
        int failover, long afterSeconds, long seconds, string rows, string figures)
    {
        _elected = () => _election += TimeSpan.FromSeconds(2);
        var run = Run("--failovers=3", "--rate=300");
        var from = run.Summary.Failovers!.Attempts[failover].StartNs + (afterSeconds * Second);
        var summary = run.Summary with { Blind = [new BlindPeriod(from, from + (seconds * Second))] };

        var findings = new RunAnalysis(run.Run with { Summary = summary });

        Assert.Equal(rows, Rounded(string.Join('|', findings.Failovers.Select(IncidentText.WritesDown))));
        Assert.Contains("down for " + figures, Rounded(RunHeadline.Of(findings).Whole), StringComparison.Ordinal);

        static string Rounded(string text) => Regex.Replace(
            text, @"([\d.]+) s\b", time => $"{double.Parse(time.Groups[1].Value, CultureInfo.InvariantCulture):F0}");
    }

    [Theory]
    [InlineData(true, false, "X")]
    [InlineData(true, true, "about X")]
    [InlineData(false, false, "at least X")]
    [InlineData(false, true, "about X or more")]
    public void A_failover_and_its_outage_are_qualified_in_the_same_words(bool hasEnded, bool isUncertain, string words)
    {
        var run = Run("--failovers=1", "--rate=300");
        var seen = Assert.Single(run.Summary.Outages!);
        var outage = seen with
        {
            HasEnded = hasEnded,
            MinLengthNs = seen.LengthNs - (isUncertain ? Second : 0),
            MaxLengthNs = hasEnded ? seen.LengthNs : null,
        };
        var findings = new RunAnalysis(run.Run with { Summary = run.Summary with { Outages = [outage] } });

        string[] figures =
        [
            OutageText.Qualified(outage.LengthNs, outage),
            IncidentText.WritesDown(Assert.Single(findings.Failovers)),
            IncidentText.Worst(findings),
        ];

        Assert.Equal([words, words, words], figures.Select(figure => Regex.Replace(figure, @"[\d.]+ s\b", "X")));
    }

    [Theory]
    [InlineData(0, "were down")]
    [InlineData(5, "were also down")]
    public void Other_downtime_is_called_additional_only_if_a_failover_had_some(long failedInFailover, string words)
    {
        var run = Run("--failovers=1");
        var own = Assert.Single(run.Summary.Outages!) with { Failed = failedInFailover };
        var other = own with
        {
            StartNs = own.StartNs + (60 * Second), EndNs = own.EndNs + (60 * Second), FaultIds = [], Failed = 5,
        };
        var summary = run.Summary with { Outages = [own, other] };

        var headline = RunHeadline.Of(new RunAnalysis(run.Run with { Summary = summary }));

        Assert.Contains($"Apart from the failovers, reads and writes {words} for", headline.Whole, StringComparison.Ordinal);
    }

    [Fact]
    public void No_second_node_is_killed_while_the_first_has_not_rejoined()
    {
        _host.Says = node => new()
        {
            ["role"] = node == Leader() || (node == 0 && _host.Launches.Count > 3) ? "leader" : "follower",
        };

        var run = Run("--failovers=2");

        Assert.Equal((VerdictKind.Void, 4), (run.Summary.Verdict, _host.Launches.Count));
        Assert.StartsWith("only 1 of 2 failovers took place: the cluster was not complete again", run.Summary.VerdictReason, StringComparison.Ordinal);

        // The old primary only claims its role, and nothing shows that it could commit.
        Assert.Single(run.Run.Roles().Rivalries());
        Assert.Null(run.Summary.SplitBrains);
    }

    [Theory]
    [InlineData("--failover-by=kill", 3)]
    [InlineData("--trigger=switch", 0)]
    public void A_last_round_that_leaves_the_cluster_incomplete_passes_only_after_a_trigger(string how, int exitCode)
    {
        var isBack = false;
        _shell = async (_, cancel) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), _time, cancel);
            _leader = 1;
            await Task.Delay(TimeSpan.FromSeconds(2), _time, cancel);
            isBack = true;
            return new ProgramResult(0, "switched", "");
        };
        _host.Says = node => new()
        {
            ["role"] = node == Leader() || (node == 0 && (isBack || _host.Launches.Count > 3)) ? "leader" : "follower",
        };

        var run = Run("--failovers=1", how);

        Assert.Equal(("VALID, PARTLY JUDGED", exitCode), (RunStatus.Of(run.Summary).Word, run.Summary.ExitCode));
        Assert.Contains("the cluster was not complete again", run.Summary.VerdictReason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_takes_over_after_the_wait_is_named_as_a_late_successor()
    {
        _election = TimeSpan.FromHours(1);
        _host.Says = node => new()
        {
            ["role"] = node == 0 || (node == 1 && _host.Launches.Count > 3) ? "leader" : "follower",
        };

        var run = Run("--failovers=1", "--failover-wait=10s");

        Assert.Equal("n1", Assert.Single(run.Summary.Failovers!.Attempts).LateSuccessor);
        Assert.Matches(@"\n1 +n0 +n1 \(late\) ", run.Text);
        Assert.DoesNotContain("took place", run.Summary.VerdictReason, StringComparison.Ordinal);
    }

    [Fact]
    public void An_outage_that_only_the_restart_ends_is_not_taken_for_the_time_of_a_failover()
    {
        _store.Serves = () => Leader() is not null && _host.IsServing(0);

        var run = Run("--failovers=1", "--failover-wait=10s");

        Assert.Contains("Writes did not succeed at the successor n1", run.Text.Split('\n')[0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_write_that_a_deposed_primary_acknowledged_belongs_to_its_failover()
    {
        Failover Triggered(int id, long start) =>
            new(id, "a", start * Second, FailoverOutcome.TookOver) { TakeoverNs = (start + 2) * Second };
        Dictionary<LossPeriod, long> losses = new()
        {
            [new(14 * Second, 60 * Second)] = 3, [new(44 * Second, 60 * Second)] = 5,
        };

        var failovers = FailoverAnalysis.WithLosses([Triggered(1, 10), Triggered(2, 40)], losses);

        Assert.Equal([3, 5], failovers.Select(each => each.LostWrites));
    }

    [Fact]
    public void A_duration_limits_the_series()
    {
        var run = Run("--failovers=9", "--duration=20s");

        Assert.Equal((VerdictKind.Void, 20 * Second), (run.Summary.Verdict, run.Summary.MeasuredNs));
        Assert.All(run.Summary.Nodes, node => Assert.False(node.IsDown));
    }

    [Theory]
    [InlineData("outage < 3s", 0)]
    [InlineData("outage < 1s", 1)]
    public void A_threshold_limits_the_worst_outage(string limit, int exitCode) =>
        Assert.Equal(exitCode, Run("--failovers=2", "--limit=" + limit).Summary.ExitCode);

    [Theory]
    [InlineData("outage < 1s", 7, true, false)]
    [InlineData("outage < 5s", 7, true, null)]
    [InlineData("outage < 10s", 7, true, true)]
    [InlineData("downtime < 5s", 7, true, null)]
    [InlineData("outage < 10s", 0, false, null)]
    [InlineData("outage < 1s", 0, false, false)]
    public void A_lower_bound_meets_no_limit_that_it_may_exceed(string limit, int hidden, bool hasEnded, bool? isMet)
    {
        var run = Run("--failovers=1");
        var outage = run.Summary.Outages![0] with { HiddenNs = hidden * Second, HasEnded = hasEnded };
        outage = outage with { MinLengthNs = outage.LengthNs, MaxLengthNs = outage.LengthNs };
        var summary = run.Summary with { Outages = [outage] };
        var words = limit.Split(' ');
        var threshold = Threshold.Of(words[0], "<", long.Parse(words[2][..^1], provider: null) * Second, words[2]);

        var lead = RunHeadline.Of(new RunAnalysis(run.Run with { Summary = summary })).Whole;

        Assert.Equal(isMet, threshold.Hold(summary).Finding.IsMet);
        Assert.Contains("writes were down for at least", lead, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public void A_summary_whose_failover_names_a_missing_outage_is_refused_as_malformed(int position)
    {
        var run = Run("--failovers=1");
        var failover = run.Summary.Failovers!.Attempts[0] with { Outages = [position] };
        var directory = RunDirectory.Open(run.DirectoryPath);
        var damaged = run.Summary with { Failovers = new(1, [failover]) };
        File.WriteAllText(directory.SummaryPath, RunDirectory.TextOf(damaged));

        var refusal = Assert.Throws<ResultsException>(directory.ReadSummary);

        Assert.Contains("malformed", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, true, "")]
    [InlineData(7, true, "at least ")]
    [InlineData(0, false, "at least ")]
    public void The_table_and_both_charts_give_a_failover_the_same_length_and_bound(
        int hidden, bool hasEnded, string bound)
    {
        var run = Run("--failovers=1").Run;
        var outage = run.Summary.Outages![0] with { HiddenNs = hidden * Second, HasEnded = hasEnded };
        outage = outage with { MinLengthNs = outage.LengthNs, MaxLengthNs = outage.LengthNs };
        run = run with { Summary = run.Summary with { Outages = [outage] } };
        var length = bound + Units.Nanos(outage.WriteNs);

        var labels = FailoverChart.Build(new RunAnalysis(run)).SelectMany(chart => chart.Panels)
            .SelectMany(panel => panel.Marks.OfType<TextMark>());

        Assert.Equal(2, labels.Count(label => label.Text == length));
        Assert.Matches($@"\n1 +n0 +n1 +{length} ", SummaryForms.ForScreen(run, 100));
    }

    [Theory]
    [InlineData(0.4)]
    [InlineData(3)]
    public void An_outage_in_two_pieces_has_their_sum_in_the_first_line_the_table_and_the_threshold(double between)
    {
        long? electedAt = null;
        _elected = () => electedAt = _time.GetTimestamp();
        _store.Serves = () => Leader() is not null && (electedAt is not { } at
            || (_time.GetElapsedTime(at).TotalSeconds - between) is < 0 or > 2);

        var run = Run("--failovers=1", "--limit=outage < 3s");

        var down = run.Summary.Failovers!.WorstWritesDownNs;
        Assert.InRange(down!.Value / 1e9, 3.8, 4.2);
        Assert.Equal(1, run.Summary.ExitCode);
        Assert.Contains("writes were down for about " + Units.Nanos(down), run.Text, StringComparison.Ordinal);
        Assert.Matches($@"\n1 +n0 +n1 +(about )?{Units.Nanos(down)} ", SummaryForms.ForScreen(run.Run, 100));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(11.9)]
    public void No_failover_begins_while_writes_fail_that_began_to_fail_during_the_last_probes(double from)
    {
        var begun = _time.GetTimestamp();
        var says = _host.Says;
        _host.Says = node => Seconds() is > 4 and < 12 ? new() { ["role"] = "follower" } : says(node);
        _store.Serves = () => Leader() is not null && (Seconds() < from || Seconds() > 13);

        var summary = Run("--failovers=1").Summary;

        var failover = Assert.Single(summary.Failovers!.Completed);
        Assert.Equal([[], [1]], summary.Outages!.Select(outage => outage.FaultIds));
        Assert.InRange((failover.StartNs - summary.Outages![0].EndNs) / 1e9, 4.9, 7);
        Assert.InRange(failover.WritesDownNs!.Value / 1e9, 1.9, 2.1);

        double Seconds() => _time.GetElapsedTime(begun).TotalSeconds;
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(5, true)]
    public void A_downtime_that_began_before_its_fault_is_named_as_such(int seconds, bool isNamed)
    {
        var run = Run("--failovers=1").Run;
        var outage = run.Summary.Outages![0];
        outage = outage with { StartNs = outage.StartNs - (seconds * Second) };

        var headline = RunHeadline.Of(new RunAnalysis(run with { Summary = run.Summary with { Outages = [outage] } }));

        Assert.Equal(isNamed, Regex.IsMatch(headline.Whole, @"failover 1 began [45]\.\d+ s before its kill"));
    }

    [Theory]
    [InlineData("pause:primary@8s for 3s")]
    [InlineData("kill:primary@8s for 3s")]
    [InlineData("kill:primary@6500ms for 3s")]
    public void A_failover_is_not_charged_with_the_outage_of_a_fault_that_follows_it(string later)
    {
        var run = Run("--duration=20s", "--allow-outage=true", "--fault=kill:primary@3s for 11s;" + later);

        var failover = run.Summary.Failovers!.Attempts[0];
        Assert.Equal([[1], [2]], run.Summary.Outages!.Select(outage => outage.FaultIds));
        Assert.Equal([0], failover.Outages);
        Assert.InRange(failover.WritesDownNs!.Value / 1e9, 1.9, 2.1);
    }

    [Theory]
    [InlineData(-1, new[] { 1, 2 }, true)]
    [InlineData(2, new[] { 1, 2 }, false)]
    [InlineData(2, new[] { 1 }, true)]
    public void An_outage_after_the_takeover_counts_for_the_failover_only_if_it_has_no_other_suspect(
        int secondsAfterTakeover, int[] faultIds, bool counts)
    {
        var run = Run("--failovers=1").Run.Summary;
        var failover = run.Failovers!.Attempts[0];
        var start = failover.TakeoverNs!.Value + (secondsAfterTakeover * Second);
        var outage = new Outage(start, start + (60 * Second), 0, 60 * Second) { FaultIds = faultIds };

        var found = FailoverAnalysis.WithOutages(failover, run with { Outages = [outage] });

        Assert.Equal((counts, counts), (found.Outages.Contains(0), found.WritesDownNs >= outage.WriteNs));
    }

    [Fact]
    public void An_outage_of_reads_belongs_to_its_failover_but_not_to_the_downtime_of_writes()
    {
        var run = Run("--failovers=1").Run;
        var writes = Assert.Single(run.Summary.Outages!);
        var reads = new Outage(writes.EndNs + Second, writes.EndNs + (2 * Second), Second, 0) { FaultIds = [1] };

        var findings = new RunAnalysis(run with { Summary = run.Summary with { Outages = [writes, reads] } });

        var incident = Assert.Single(findings.Incidents);
        Assert.Equal([writes, reads], incident.Outages);
        Assert.Equal([writes], incident.WriteOutages);
        Assert.False(incident.IsLowerBound);
        Assert.DoesNotContain("part from", RunHeadline.Of(findings).Whole, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0.1, true)]
    [InlineData(1.9, false)]
    public void The_successors_dot_does_not_cover_a_failovers_label(double seenAfter, bool isBehindDot)
    {
        var run = Run("--failovers=1").Run;
        var failover = run.Summary.Failovers!.Attempts[0];
        failover = failover with { TakeoverNs = failover.StartNs + (long)(seenAfter * Second) };
        run = run with { Summary = run.Summary with { Failovers = new FailoverMetrics(1, [failover]) } };

        var label = FailoverChart.Build(new RunAnalysis(run)).Last().Panels[0].Marks.OfType<TextMark>().Single();

        Assert.Equal(isBehindDot, label.X > seenAfter);
    }

    [Theory]
    [InlineData("one", 1)]
    [InlineData("two", 0)]
    public void Two_addresses_of_the_new_primary_are_no_rivals(string identityOfN2, int rejoined)
    {
        _host.Observes = node => Leader() == 1 && node > 0
            ? new RoleObservation(NodeRole.Primary) { Identity = node == 1 ? "one" : identityOfN2 } : null;

        var attempts = Run("--failovers=1").Summary.Failovers!.Attempts;

        Assert.Equal(rejoined, attempts.Count(each => each.RejoinedNs is not null));
    }

    [Fact]
    public void Two_servers_are_rivals_even_if_the_old_primary_had_two_addresses()
    {
        _host.Observes = node => node switch
        {
            0 => new RoleObservation(NodeRole.Primary) { Identity = "old" },
            2 => new RoleObservation(NodeRole.Primary) { Identity = Leader() == 1 ? "new" : "old" },
            _ => new RoleObservation(Leader() == 1 ? NodeRole.Primary : NodeRole.Replica) { Identity = "new" },
        };

        var failover = Assert.Single(Run("--failovers=1").Summary.Failovers!.Attempts);

        Assert.Equal(("n1", null), (failover.Successor, failover.RejoinedNs));
    }

    [Fact]
    public void A_paused_primary_is_replaced_and_resumed_without_a_restart()
    {
        var run = Run("--failovers=2", "--failover-by=pause");

        Assert.Equal((VerdictKind.Valid, 3), (run.Summary.Verdict, _host.Launches.Count));
        Assert.Equal(["pause n0", "pause n1"], run.Run.Faults.Select(row => $"{row.Kind} {row.Node}"));
        Assert.StartsWith("VALID  2 failovers by pause: writes ", run.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_primary_the_nodes_are_killed_in_turn()
    {
        (_store.HasLeader, _store.Serves) = (false, () => true);

        var run = Run("--failovers=2");

        Assert.Equal(VerdictKind.Valid, run.Summary.Verdict);
        Assert.Equal(
            [("n0", FailoverOutcome.NoPrimary), ("n1", FailoverOutcome.NoPrimary)],
            run.Summary.Failovers!.Attempts.Select(each => (each.Primary, each.Outcome)));
    }

    [Theory]
    [InlineData("kill:leader@2s for 4s", "0s", "Node n1 took over from n0.")]
    [InlineData("kill:leader@2s for 1s", "0s", "Nobody took over from the primary n0, which was restarted after 1.00 s")]
    [InlineData("kill:leader@2s for 1s", "9s", "Node n1 took over from n0.")]
    public void Any_kill_of_a_primary_says_in_the_headline_who_took_over(string fault, string wait, string sentence)
    {
        var run = Run("--duration=8s", "--fault=" + fault, "--failover-wait=" + wait);

        Assert.Contains(sentence, RunHeadline.Of(new RunAnalysis(run.Run)).Whole, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 6)]
    [InlineData(false, 4)]
    public void All_pieces_count_and_for_one_shard_so_do_the_gaps_until_it_has_a_successor(bool isPartial, int seconds)
    {
        Outage Piece(int from, int until) => new(from * Second, until * Second, 0, (until - from) * Second)
        {
            IsPartial = isPartial, Failed = 5,
        };

        Outage[] pieces = [Piece(7, 8), Piece(10, 12), Piece(20, 21)];

        Assert.Equal(seconds * Second, FailoverAnalysis.WritesDown(pieces, takeoverNs: 11 * Second));
    }

    [Fact]
    public void The_kill_of_a_follower_is_no_failover() =>
        Assert.Null(Run("--duration=8s", "--fault=kill:n2@2s for 1s").Summary.Failovers);

    private int? Leader()
    {
        if (_host.IsServing(_leader))
        {
            _lostAt = null;
            return _leader;
        }

        _lostAt ??= _time.GetTimestamp();
        if (_time.GetElapsedTime(_lostAt.Value) < _election)
        {
            return null;
        }

        (_leader, _lostAt) = ((_leader + 1) % 3, null);
        _elected();
        return _leader;
    }

    private FinishedRun Run(params string[] options)
    {
        var spec = RunSpec.Empty.With(Flags.Arrival, "constant").With(Flags.Strategy, _store);
        string[] defaults = ["--nodes=3", "--rate=50", "--warmup=1s"];
        foreach (var parts in defaults.Concat(options).Select(each => each.Split('=', 2)))
        {
            spec = spec.WithOption(parts[0], parts[0] == "--fault" ? parts[1].Split(';') : [parts[1]]);
        }

        var context = new RunContext(_results.FullPath, _results.FullPath, Seed: 7)
        {
            Time = _time, Shell = (command, _, _, stop) => _shell(command, stop),
        };
        var request = RunResolver.Resolve(spec, context).WithoutReport();
        var run = _time.Run(() => RunExecutor.MakeAsync(request, _view, _ => _host, CancellationToken.None));
        TestContext.Current.TestOutputHelper?.WriteLine(run.Text);
        return run;
    }

    private sealed class EventView : IRunView
    {
        public List<(double Seconds, string Text)> Events { get; } = [];

        public int Width => TableLayout.Unlimited;

        public void Phase(string name)
        {
        }

        public void Status(LiveStatus status)
        {
        }

        public void FaultEvent(double seconds, string text) => Events.Add((seconds, text));

        public void Note(string text)
        {
        }

        public void Done(string summary, string? path, string? line = null)
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
