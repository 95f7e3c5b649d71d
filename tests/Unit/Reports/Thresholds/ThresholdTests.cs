using Testbed.Evaluation;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Limits as expressions: how they are read, and what keeps or misses them.</summary>
public sealed class ThresholdTests
{
    private const long Second = 1_000_000_000;

    private static readonly OperationSummary Reads = new(
        "measured", "read", 990, 0, 10, 0, 0, 0, 99, 400, 800, 1800, 2500, 2600, 400, 1700, 0,
        OfferedP99Us: 2600, OfferedP50Us: 405, OfferedP90Us: 810, OfferedP999Us: null);

    private static readonly OperationSummary Updates = new(
        "measured", "update", 200, 0, 0, 0, 0, 0, 20, 500, 900, 5000, 6000, 7000, 500, 900, 0,
        OfferedP99Us: 5000, OfferedP50Us: 500, OfferedP90Us: 900, OfferedP999Us: 6000, OfferedP95Us: 950);

    private static readonly Summary Run = ResultUpgrade.Of(Sample.Summary("r", complete: true) with
    {
        Limits = [],
        Phases =
        [
            new PhaseSpan("steady", 0, 5 * Second), new PhaseSpan("degraded", 5 * Second, 10 * Second),
        ],
        Operations =
        [
            Updates with { Phase = "steady", OfferedP99Us = 4000, GoodputPerSecond = 21 },
            Updates with { Phase = "degraded", OfferedP99Us = 9000, GoodputPerSecond = 19 },
            Reads, Updates,
        ],
        Downtime = [new DowntimeMetrics("measured", 0, 350_000_000, 350_000_000)],
        Nodes = [new NodeTotals("n0", 1.5, 100, 1, 2, null, 0, true, "up"),
            new NodeTotals("n1", 2.5, 300, 1, 2, null, 0, true, "up")],
    });

    [Theory]
    [InlineData("read.p99 < 20ms", "read.p99", "<", 20_000, "measured")]
    [InlineData("read.p(95) < 20ms", "read.p95", "<", 20_000, "measured")]
    [InlineData("write.p99<50ms in degraded", "writes.p99", "<", 50_000, "degraded")]
    [InlineData("  Writes.P999 \t≥ 1.5 s  IN  Recovery ", "writes.p99.9", ">=", 1_500_000, "recovery")]
    [InlineData("write.p99 in degraded <= 50ms", "writes.p99", "<=", 50_000, "degraded")]
    [InlineData("read-modify-write.max < 1m", "read-modify-write.max", "<", 60_000_000, "measured")]
    [InlineData("downtime < 2s", "downtime", "<", 2e9, "measured")]
    [InlineData("time-to-recover < 2s", "time_to_recover", "<", 2e9, "measured")]
    [InlineData("recovery < 2s", "time_to_recover", "<", 2e9, "measured")]
    [InlineData("goodput > 1,900", "goodput", ">", 1900, "measured")]
    [InlineData("goodput >= 1.9k ops/s in steady", "goodput", ">=", 1900, "steady")]
    [InlineData("node_cpu_us_per_op < 700", "node_cpu_us_per_op", "<", 700, "measured")]
    [InlineData("node_cpu_us_per_op < 0.7ms", "node_cpu_us_per_op", "<", 700, "measured")]
    [InlineData("failed <= 0.1 %", "failed", "<=", 0.001, "measured")]
    [InlineData("stored_per_byte < 1.8x", "stored_per_byte", "<", 1.8, "measured")]
    [InlineData("max_rss_bytes < 200MB", "max_rss_bytes", "<", 200e6, "measured")]
    public void A_limit_is_read_as_people_write_it(
        string text, string metric, string comparison, double bound, string phase)
    {
        var threshold = Parse(text);
        Assert.Equal((metric, comparison, phase, false),
            (threshold.Metric.Name, threshold.Comparison, threshold.Phase, threshold.IsRelative));
        Assert.Equal(bound, threshold.Bound, 9);
    }

    [Theory]
    [InlineData("read.p99 < 20")]
    [InlineData("downtime < 2")]
    [InlineData("failed < 1")]
    [InlineData("failed < 0.001")]
    [InlineData("read.p99 < fast")]
    [InlineData("goodput > 1,5")]
    [InlineData("goodptu > 5")]
    [InlineData("raed.p99 < 1ms")]
    [InlineData("scan.p97 < 1ms")]
    [InlineData("xyzzy < 1ms")]
    [InlineData("read.p99 < 1ms in degarded")]
    [InlineData("read.p99 < 1ms in load")]
    [InlineData("stored_per_byte < 2 in steady")]
    [InlineData("write.p99 in steady < 1ms in degraded")]
    [InlineData("write.p99 < 3×")]
    [InlineData("write.p99 < 3x")]
    [InlineData("read.p99 = 20ms")]
    public void What_is_no_limit_is_refused_with_what_to_write(string text)
    {
        Assert.False(ThresholdText.TryParse(text, Testbed.Harness.Machine.Usage.Suggestions.Hint, out _, out var said));
        Wording.Hold(said);
    }

    [Theory]
    [InlineData("read.p50 < 0.4ms", false, "0.405 ms", 405.0)]
    [InlineData("update.p95 < 1ms", true, "0.95 ms", 950.0)]
    [InlineData("read.p95 < 1ms", false, "1.80 ms", 1800.0)]
    [InlineData("reads.p99 <= 2600us", true, "2.60 ms", 2600.0)]
    [InlineData("reads.p99 < 2600us", false, "2.60 ms", 2600.0)]
    [InlineData("read.p99.9 < 1h", false, "10 of 1,000 reads failed", null)]
    [InlineData("read.max < 1h", false, "10 of 1,000 reads failed", null)]
    [InlineData("update.max < 7.1ms", true, "7.00 ms", 7000.0)]
    [InlineData("write.p99 < 8ms in degraded", false, "9.00 ms", 9000.0)]
    [InlineData("write.p99 < 3x in degraded", true, "9.00 ms (threshold: 3x the steady-phase value of 4.00 ms)", 9000.0)]
    [InlineData("write.p99 < 2x in degraded", false, "9.00 ms (threshold: 2x the steady-phase value of 4.00 ms)", 9000.0)]
    [InlineData("write.p99 < 1s in recovery", false, "there was no write in recovery", null)]
    [InlineData("scan.p99 > 1ms", false, "there was no scan", null)]
    [InlineData("goodput > 118.9", true, "119/s", 119.0)]
    [InlineData("goodput > 0.95x in degraded", false, "19/s (threshold: 0.95x the steady-phase value of 21/s)", 19.0)]
    [InlineData("goodput < 5 in recovered", false, "there was no operation in recovered", null)]
    [InlineData("downtime < 300ms", false, "0.35 s", 350e6)]
    [InlineData("reads.downtime <= 0ms", true, "0 s", 0.0)]
    [InlineData("failed < 0.5%", false, "0.8333 %", 10 / 1200.0)]
    [InlineData("unknown <= 0%", true, "0 %", 0.0)]
    [InlineData("max_rss_bytes < 300", false, "300 B", 300.0)]
    [InlineData("cpu_seconds <= 4", true, "4 s", 4.0)]
    [InlineData("disk_write_bytes < 1GB", false, "there was no metric disk_write_bytes", null)]
    [InlineData("node_cpu_us_per_op < 700", false, "there was no metric node_cpu_us_per_op", null)]
    public void A_limit_is_held_against_every_operation_offered_and_missed_where_there_is_no_metric(
        string text, bool isMet, string found, double? value)
    {
        using var comma = new CommaCulture();
        var held = Parse(text).Hold(Run);
        Assert.Equal((text, isMet, found), (held.Finding.Limit, held.Finding.IsMet, held.Finding.Found));
        Assert.Equal(value, held.Finding.Value);
        Wording.Hold(held.Missed);
    }

    [Fact]
    public void Every_metric_can_be_written_as_the_manual_says_and_is_missed_by_a_run_that_has_none()
    {
        var nothing = FakeRun.Nothing().Summary;
        nothing = nothing with { Check = nothing.Check with { AcknowledgedWrites = 0 } };
        foreach (var metric in ThresholdMetrics.All)
        {
            foreach (var name in metric.Also.Prepend(metric.Name))
            {
                var threshold = Parse($"{name} > {metric.Unit.Example}");
                Assert.Same(metric, threshold.Metric);
                Assert.NotNull(threshold.Hold(nothing).Missed);
            }
        }
    }

    [Fact]
    public void Limits_of_a_run_that_is_not_valid_are_not_judged()
    {
        Threshold[] thresholds = [Parse("read.p99 < 1ms"), Parse("update.p99 < 1s")];
        var valid = ThresholdCheck.Judge(Run, thresholds);
        Assert.Equal([false, true], valid.Limits.Select(threshold => threshold.IsMet!.Value));
        Assert.Equal((1, "Every read is explained., but read p99 2.60 ms is above 1.00 ms"),
            (valid.ExitCode, valid.VerdictReason));

        var isVoid = ThresholdCheck.Judge(
            ResultUpgrade.Of(Run with { Verdict = VerdictKind.Void, ExitCode = 4 }), thresholds);
        Assert.Equal([null, null], isVoid.Limits.Select(threshold => threshold.IsMet));
        Assert.Equal((4, "Every read is explained."), (isVoid.ExitCode, isVoid.VerdictReason));
    }

    [Fact]
    public void Limits_stand_in_text_page_and_test_report_and_stay_text()
    {
        var run = new FakeRun().Build();
        const string odd = "read.p99 < 20ms<script>";
        run = run with
        {
            Summary = run.Summary with
            {
                Limits = [new ThresholdFinding(odd, false, "21.00 ms", 21_000, "us"),
                    new ThresholdFinding("goodput > 5", true, "9/s", 9, "per_s"),
                    new ThresholdFinding("goodput > 6", null, "9/s", 9, "per_s")],
            },
        };

        var text = SummaryForms.Render(run);
        Assert.Matches(@"\nread\.p99 < 20ms<script> +MISSED +21\.00 ms\n", text);
        Assert.Matches(@"\ngoodput > 5 +met +9/s\n", text);
        var page = HtmlWriter.Write(RunDocument.Of(run));
        Assert.Contains("read.p99 &lt; 20ms&lt;script&gt;</td><td><span class=\"mark bad\">MISSED</span></td>"
            + "<td>21.00 ms", page, StringComparison.Ordinal);
        Assert.Contains(@"| read.p99 \< 20ms\<script\> | MISSED | 21.00 ms |",
            SummaryForms.Render(run, SummaryForm.Markdown), StringComparison.Ordinal);
        Assert.Equal(
            [
                ("ecc b", "history is linearizable", null, null),
                ("ecc b", odd, "missed: 21.00 ms", null),
                ("ecc b", "goodput > 5", null, null),
                ("ecc b", "goodput > 6", "not judged: 9/s", null),
            ],
            SummaryForms.Cases(run).Select(c => (c.Suite, c.Name, c.Failure, c.Skipped)));
    }

    [Theory]
    [InlineData(9, "update.p99 < 1ms", null, 4)]
    [InlineData(9, "update.p99 < 1ms in steady", false, 1)]
    [InlineData(9, "update.p99 < 1s", true, 0)]
    [InlineData(1, "update.p99 < 1s", null, 4)]
    [InlineData(1, "update.p99 < 1ms", false, 1)]
    [InlineData(4, "update.p99 < 1s", true, 0)]
    public void A_threshold_is_not_judged_if_a_fault_of_the_wrong_length_may_have_decided_it(
        int seconds, string limit, bool? isMet, int exitCode)
    {
        var fault = new FaultMetrics(1, "pause", "n1", Second, null, null, null, null, null, null, null, 0)
        {
            Deviation = PlanDeviation.Find(0, 4 * Second, Second, (1 + seconds) * Second),
        };

        var judged = ThresholdCheck.Judge((Run with { Faults = [fault], Causes = [] }).WithCauses(), [Parse(limit)]);

        Assert.Equal(isMet, Assert.Single(judged.Limits).IsMet);
        Assert.Equal(exitCode, judged.ExitCode);
    }

    [Theory]
    [InlineData("outage < 30s", null, 3)]
    [InlineData("downtime < 30s", null, 3)]
    [InlineData("writes.downtime < 30s", null, 3)]
    [InlineData("downtime < 30s in degraded", null, 3)]
    [InlineData("downtime < 100ms", false, 1)]
    [InlineData("reads.downtime < 30s", true, 0)]
    [InlineData("downtime < 30s in steady", true, 0)]
    public void An_outage_that_never_ended_meets_no_limit_that_covers_it(string limit, bool? isMet, int exitCode)
    {
        var run = Run with
        {
            Causes = [],
            Outages = [new Outage(9 * Second, 10 * Second, ReadNs: 0, WriteNs: Second) { HasEnded = false }],
            Downtime =
            [
                new("measured", 0, Second, Second), new("steady", 0, 0, 0), new("degraded", 0, Second, Second),
            ],
        };

        var judged = ThresholdCheck.Judge(run.WithCauses(), [Parse(limit)]);

        Assert.Equal((isMet, exitCode), (Assert.Single(judged.Limits).IsMet, judged.ExitCode));
        Assert.True(judged.HasUsableMetrics());
    }

    [Theory]
    [InlineData(3, "goodput > 5", "FOUND, WRITES LOST", 1)]
    [InlineData(3, "lost < 50%", "FOUND", 0)]
    [InlineData(3, "lost <= 0%", "FOUND, LIMIT MISSED", 1)]
    [InlineData(0, "goodput > 5", "FOUND", 0)]
    public void A_test_of_failovers_fails_on_lost_writes_unless_a_limit_allows_them(
        int failovers, string limit, string word, int exitCode)
    {
        var run = Run with
        {
            Causes = [], Reactions = null, Failovers = new FailoverMetrics(failovers, []),
            Check = Run.Check with { AcknowledgedWrites = 100, LostWrites = 2, SuspectWrites = 0 },
        };
        run = run.WithCauses(new Cause(CauseKind.AllowedAnomaly, "2 writes were lost"));
        Threshold[] limits = [Parse(limit)];

        var judged = ThresholdCheck.Judge(ThresholdCheck.JudgeLosses(run, limits), limits);

        Assert.Equal((word, exitCode), (RunStatus.Of(judged).Word, judged.ExitCode));
    }

    [Fact]
    public void A_JUnit_case_fails_exactly_if_the_exit_code_is_not_zero() =>
        Assert.All(Enum.GetValues<CauseKind>(), kind =>
        {
            var run = new FakeRun().Build();
            var summary = run.Summary with { Causes = [], Limits = [] };
            summary = summary.WithCauses(new Cause(kind, "a cause"));

            var cases = SummaryForms.Cases(run with { Summary = summary });

            Assert.Equal(summary.ExitCode != 0, cases.Any(each => each.Failure is not null));
        });

    [Theory]
    [InlineData(CauseKind.NotShown, "FOUND, PARTLY JUDGED", 3)]
    [InlineData(CauseKind.NoSinglePrimary, "FOUND, NO SINGLE PRIMARY", 1)]
    [InlineData(CauseKind.AppNotRecovered, "FOUND, NOT RECOVERED", 1)]
    public void Anomalies_that_break_no_promise_hide_no_other_failure(CauseKind kind, string word, int exitCode)
    {
        var run = Run with { Causes = [], Reactions = null };

        run = run.WithCauses(new Cause(CauseKind.AllowedAnomaly, "a stale read"), new Cause(kind, "a cause"));

        Assert.Equal((word, exitCode), (RunStatus.Of(run).Word, run.ExitCode));
    }

    private static Threshold Parse(string text)
    {
        Assert.True(ThresholdText.TryParse(text, (_, _) => "", out var threshold, out var why), why);
        return threshold;
    }
}
