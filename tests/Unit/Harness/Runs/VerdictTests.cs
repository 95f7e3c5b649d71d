using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Load;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Runs.Verdicts;
using Testbed.Harness.Series.Comparing;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.BuiltIn;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Verdict, exit code and phases of runs whose clusters do not answer.</summary>
public sealed class VerdictTests : IDisposable
{
    private const long Second = 1_000_000_000;
    private readonly ScratchDirectory _temporary = new();

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public void A_run_in_which_nothing_succeeded_proves_nothing_unless_an_outage_was_allowed()
    {
        var silent = Reads(ok: 0, failed: 5009, p99Us: null);
        var summary = Summarise(new TestRun(), silent);
        Assert.Equal((VerdictKind.Void, ExitCodes.Void), (summary.Verdict, summary.ExitCode));
        Wording.Hold(summary.VerdictReason);

        var allowed = Summarise(new TestRun { AllowOutage = true }, silent);
        Assert.Equal((VerdictKind.Valid, ExitCodes.Ok), (allowed.Verdict, allowed.ExitCode));
        Assert.Equal(new RunStatus("VALID, NO SUCCESS", Look.Open), RunStatus.Of(allowed));

        var one = Summarise(new TestRun(), Reads(ok: 1, failed: 5008, p99Us: 400));
        Assert.Equal(new RunStatus("VALID", Look.Good), RunStatus.Of(one));
    }

    [Fact]
    public void A_run_that_offered_nothing_says_so()
    {
        var summary = Summarise(new TestRun(), null);
        Assert.Equal(ExitCodes.Void, summary.ExitCode);
        Wording.Hold(summary.VerdictReason);
    }

    [Theory]
    [InlineData(50, 990, null)]
    [InlineData(51, 990, "the generator fell behind: schedule lag p99 51.0 ms, allowed 50 ms; lower --rate")]
    [InlineData(50, 989, "ECC did not keep up: so many operations were waiting for a response that only 98.9 % of those "
        + "offered were sent; lower --rate")]
    public void A_run_whose_load_did_not_come_as_offered_is_void(int lagMillis, int attempted, string? why)
    {
        var summary = Summarise(
            new TestRun { RatePerSecond = 100 }, Reads(attempted, 0, 100),
            change: f => f with { ScheduleLagP99Ns = lagMillis * 1_000_000L, Offered = 1000 });
        Assert.Equal(why is null ? VerdictKind.Valid : VerdictKind.Void, summary.Verdict);
        Assert.Equal(why ?? summary.VerdictReason, summary.VerdictReason);
    }

    [Theory]
    [InlineData(1.5, 0.3)]
    [InlineData(0.6, 1.1)]
    [InlineData(0.6, 0.3)]
    public void Who_had_the_CPUs_is_to_blame_for_a_late_load(double nodes, double generator)
    {
        var found = new RunFindings { FinalRead = Final, Cpus = new CpuUsage(2, nodes, generator) };
        var summary = Summarise(
            new TestRun(), Reads(1000, 0, 100), found, f => f with { ScheduleLagP99Ns = 60_000_000 });
        Wording.Hold(summary.VerdictReason);
    }

    [Theory]
    [InlineData(990, 10, 19_000.0, false)]
    [InlineData(990, 10, 21_000.0, true)]
    [InlineData(989, 11, null, true)]
    [InlineData(4, 584, null, true)]
    [InlineData(0, 1, null, true)]
    [InlineData(0, 0, null, true)]
    public void A_limit_on_latency_counts_every_operation_that_was_offered(
        long ok, long failed, double? p99Us, bool isMissed)
    {
        var limits = new Thresholds { MaxReadP99Nanos = 20_000_000 };
        var missed = Missed(limits, Reads(ok, failed, p99Us));
        Assert.Equal(isMissed, missed is not null);
        Wording.Hold(missed);
    }

    [Fact]
    public void The_option_for_writes_is_missed_by_unknown_ones_and_where_there_are_none()
    {
        var limits = new Thresholds { MaxWriteP99Nanos = 1000 };
        var updates = Reads(10, 0, 0.5) with { Operation = "update", Unknown = 3 };
        Wording.Hold(Missed(limits, Reads(10, 0, 0.5), updates with { OfferedP99Us = null }));
        Assert.NotNull(Missed(limits, Reads(10, 0, 0.5)));
    }

    [Fact]
    public void Summaries_of_earlier_releases_are_held_against_limits_with_the_metrics_they_have()
    {
        var old = Reads(995, 5, null) with { LatencyP99Us = 10, LatencyP999Us = 30_000 };
        Assert.NotNull(Missed(new Thresholds { MaxReadP99Nanos = 20_000_000 }, Loaded(old)));
        Assert.Null(Missed(new Thresholds { MaxReadP99Nanos = 20_000_000 }, Loaded(old with { Failed = 0 })));

        static OperationSummary Loaded(OperationSummary stored) =>
            ResultUpgrade.Of(Results.Sample.Summary("r", complete: true) with { Operations = [stored] }).Operations[0];
    }

    [Fact]
    public void A_missed_limit_is_in_exit_code_first_words_and_reason()
    {
        var options = new TestRun { Thresholds = new Thresholds { MinGoodput = 80 } };
        var summary = Summarise(options, Reads(100, 0, 100) with { GoodputPerSecond = 79.96 });
        Assert.Equal(ExitCodes.Missed, summary.ExitCode);
        Wording.Hold(summary.VerdictReason);
        Assert.Equal(new RunStatus("VALID, LIMIT MISSED", Look.Open), RunStatus.Of(summary));
    }

    [Theory]
    [InlineData(VerdictKind.Invalid, ExitCodes.Invalid)]
    [InlineData(VerdictKind.Unchecked, ExitCodes.Void)]
    public void A_comparison_of_a_run_that_was_cut_short_says_whether_its_answers_were_wrong(
        VerdictKind verdict, int expected)
    {
        var summary = Summarise(new TestRun(), Reads(100, 0, 100)) with
        {
            Verdict = verdict, Complete = false, ExitCode = ExitCodes.Interrupted,
        };
        Assert.Equal(expected, CompareExecutor.Held(summary, new Thresholds()).ExitCode);
    }

    [Fact]
    public void Files_that_could_not_be_written_make_the_run_void_and_its_metrics_are_kept()
    {
        var disk = new DiskGuard();
        disk.Try(() => throw new IOException("No space left on device"));
        disk.Try(() => throw new IOException("a second one"));
        var summary = Summarise(new TestRun(), Reads(100, 0, 100), disk: disk);
        Assert.Equal((VerdictKind.Void, ExitCodes.Void), (summary.Verdict, summary.ExitCode));
        Wording.Hold(summary.VerdictReason);
        Assert.Equal(100, summary.Operations[0].Ok);
        Assert.Equal(ExitCodes.Invalid,
            RunVerdict.NotKept(summary.WithCauses(new Cause(CauseKind.CorruptRead, "")), "full").ExitCode);
    }

    [Fact]
    public void Nodes_that_are_back_but_answer_nobody_have_not_recovered()
    {
        var (tracker, phases, fault) = Track();
        long ok = 10;
        var follow = tracker(() => ok);
        follow.Begin(5 * Second, 20 * Second);
        follow.Updated(fault(FaultState.Applied) with { AppliedNanos = 6 * Second });
        follow.Updated(fault(FaultState.Healed) with
        {
            AppliedNanos = 6 * Second, HealRequestedNanos = 9 * Second, HealedNanos = 10 * Second,
        });
        follow.Tick(11 * Second);
        follow.Tick(12 * Second);
        Assert.Equal(["steady 5", "fault 6", "degraded 7", "recovery 9"], phases);
        ok++;
        follow.Tick(13 * Second);
        follow.End(20 * Second);
        Assert.Equal(["steady 5", "fault 6", "degraded 7", "recovery 9", "recovered 12", "drain 20"], phases);
    }

    [Fact]
    public void The_measured_time_ends_when_it_was_to_end_whatever_happens_late()
    {
        var (tracker, phases, fault) = Track();
        var follow = tracker(() => 0);
        follow.Begin(5 * Second, 10 * Second);
        follow.Updated(fault(FaultState.Applied) with { AppliedNanos = 10 * Second + 1 });
        follow.End(10 * Second);
        follow.Updated(fault(FaultState.Healed) with { HealedNanos = 25 * Second });
        follow.Tick(26 * Second);
        Assert.Equal(["steady 5", "drain 10"], phases);
    }

    private static readonly LoadReport Final = new()
    {
        Offered = 5, Attempted = 5, Ok = 5, NotFound = 0, Unfinished = 0,
        StartNanos = 0, EndNanos = 1, Interrupted = false,
        ReadBytes = 1000, TinyReadBytes = 100,
    };

    [Theory]
    [InlineData("raft", "adaptive", 5)]
    [InlineData("ecc", "adaptive", (0.1 * 5) + (0.9 * 5 / 3))]
    [InlineData("ecc", "fixed", 5 / 3.0)]
    public void Logical_bytes_are_those_read_back_and_theory_follows_their_lengths(
        string strategy, string width, double theory)
    {
        var options = new TestRun
        {
            Strategy = strategy, Settings = SystemSettings.None.With(EccSystem.Width, width),
        };
        var bytes = Summarise(options, Reads(1, 0, 1)).Bytes;
        Assert.Equal(1000, bytes.LogicalBytes);
        Assert.Equal(theory, bytes.TheoryStoredPerLogical!.Value, 9);
    }

    private static OperationSummary Reads(long ok, long failed, double? p99Us) => new(
        "measured", "read", ok, 0, failed, 0, 0, 0, ok, p99Us, p99Us, p99Us, p99Us, p99Us, p99Us, p99Us, 0, p99Us);

    /// <summary>What a valid run with these metrics says of limits; null: it keeps them.</summary>
    private static string? Missed(Thresholds limits, params OperationSummary[] operations)
    {
        var judged = ThresholdCheck.Judge(
            Sample.Summary("r", complete: true) with { Operations = operations, VerdictReason = "" }, limits.All);
        return judged.ExitCode == ExitCodes.Missed ? judged.VerdictReason[", but ".Length..] : null;
    }

    private Summary Summarise(
        RunRequest options, OperationSummary? measured, RunFindings? found = null,
        Func<RunMetrics, RunMetrics>? change = null, DiskGuard? disk = null)
    {
        found ??= new RunFindings { FinalRead = Final, Replicas = new(ReplicaState.Equal) };
        var metrics = new RunMetrics
        {
            Phases = [], MeasuredNs = Second, Operations = measured is null ? [] : [measured],
            ScheduleLagP99Ns = null, Attempted = measured?.Offered ?? 0, Offered = measured?.Offered ?? 0,
            Corrupt = 0, Reasons = [], Clamped = 0, Problem = null,
        };
        found = found with { Check = HistoryCheck.Run([]), Metrics = change?.Invoke(metrics) ?? metrics };
        return options.Summarize(DirectoryPath(), found, disk);
    }

    private RunDirectory DirectoryPath() =>
        RunDirectory.Create(_temporary.FullPath, DateTimeOffset.UnixEpoch, "ecc", "a", "kill1");

    /// <summary>A tracker of one kill, what it says of phases, and records of the kill.</summary>
    private (Func<Func<long>, PhaseTracker> Tracker, List<string> Phases, Func<FaultState, FaultRecord> Fault)
        Track()
    {
        var plan = new TestRun { Faults = new FaultRequest { Kill = 1 } }.Resolve().CompileFaults();
        List<string> phases = [];
        return (
            successes => new PhaseTracker(plan, PlainView.Quiet(TextWriter.Null),
                (name, from) => phases.Add($"{name} {from / Second}"), DirectoryPath(), _ => { }, successes),
            phases,
            state => new FaultRecord { Fault = plan.Faults[0], Node = 1, State = state, RequestedNanos = 0 });
    }
}
