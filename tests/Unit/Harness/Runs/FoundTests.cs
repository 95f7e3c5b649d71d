using Testbed.Checker;
using Testbed.Faults;
using Testbed.Harness.Load;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Verdicts;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>What a store never promised to keep away is what a run found; it is not invalid.</summary>
public sealed class FoundTests
{
    private static readonly HistoryOperation[] LostWrite =
    [
        Op(0, HistoryKind.Write, 1, 0), Op(0, HistoryKind.Write, 2, 20), Op(1, HistoryKind.Read, 1, 40),
        Op(1, HistoryKind.Read, 1, 60),
    ];

    private static readonly HistoryOperation[] StaleRead = [.. LostWrite, Op(2, HistoryKind.Read, 2, 80)];

    [Fact]
    public void A_lost_write_is_found_where_nothing_was_promised_and_invalid_where_it_was()
    {
        var judged = new[]
        {
            Judge("nothing", LostWrite), Judge("linearizable", LostWrite), Judge("nothing", StaleRead),
            Judge("nothing", LostWrite[..2]),
        };
        Assert.Equal(
            [
                (VerdictKind.Found, ExitCodes.Ok), (VerdictKind.Invalid, ExitCodes.Invalid),
                (VerdictKind.Found, ExitCodes.Ok), (VerdictKind.Valid, ExitCodes.Ok),
            ],
            judged.Select(each => (each.Verdict, each.ExitCode)));
        Wording.Hold(judged.Select(each => each.Reason));
    }

    [Fact]
    public void A_history_without_the_final_read_does_not_pass()
    {
        var valid = Judge("nothing", LostWrite[..2], new RunFindings());
        var found = Judge("nothing", LostWrite, new RunFindings());

        Assert.Equal((VerdictKind.Valid, ExitCodes.Undecided), (valid.Verdict, valid.ExitCode));
        Assert.Equal((VerdictKind.Found, ExitCodes.Undecided), (found.Verdict, found.ExitCode));
    }

    [Theory]
    [InlineData("staleness <= 30ns, no-lost-writes, read-your-writes, monotonic-reads", VerdictKind.Found, 0)]
    [InlineData("staleness <= 29ns", VerdictKind.Invalid, 2)]
    [InlineData("converges", VerdictKind.Unknown, 3)]
    public void Stale_reads_are_held_against_the_promises(string promises, VerdictKind verdict, int exitCode)
    {
        var judged = Judge(promises, StaleRead);
        Assert.Equal((verdict, exitCode), (judged.Verdict, judged.ExitCode));
    }

    [Fact]
    public void A_write_is_lost_for_a_promise_only_once_every_key_was_read_back()
    {
        Assert.Equal(VerdictKind.Invalid, Judge("no-lost-writes", LostWrite).Verdict);
        Assert.Equal(VerdictKind.Unknown, Judge("no-lost-writes", LostWrite, new RunFindings()).Verdict);
    }

    [Theory]
    [InlineData("linearizable", ReplicaState.Differ, VerdictKind.Found)]
    [InlineData("linearizable, converges", ReplicaState.Differ, VerdictKind.Invalid)]
    [InlineData("linearizable, converges", ReplicaState.Unsettled, VerdictKind.Valid)]
    [InlineData("converges", ReplicaState.Equal, VerdictKind.Valid)]
    public void Replicas_that_differ_break_only_the_promise_to_converge(
        string promises, ReplicaState state, VerdictKind verdict) =>
        Assert.Equal(verdict, Judge(promises, LostWrite[..2], Findings() with { Replicas = new(state) }).Verdict);

    [Fact]
    public void A_finding_does_not_hide_that_a_kind_of_operation_never_succeeded()
    {
        var (verdict, _, exitCode) = Judge("nothing", StaleRead, failedUpdates: 9);
        Assert.Equal((VerdictKind.Void, ExitCodes.Void), (verdict, exitCode));
    }

    [Theory]
    [InlineData("os", false, VerdictKind.Found)]
    [InlineData("os", true, VerdictKind.Invalid)]
    [InlineData("fsync", false, VerdictKind.Invalid)]
    public void What_a_loss_of_power_took_is_held_against_the_level_of_durability(
        string level, bool wrongBefore, VerdictKind verdict)
    {
        var options = new TestRun
        {
            Level = DurabilityWords.Parse(level), Faults = new FaultRequest { Faults = ["power-off:1@1s"] },
        };
        var plan = options.Resolve().CompileFaults();
        var found = Findings() with
        {
            Faults =
            [
                new() { Fault = plan.Faults[0], Node = 1, State = FaultState.Healed, RequestedNanos = 0 },
            ],
            WrongBeforeLoss = wrongBefore,
        };
        var judged = Judge(options, LostWrite, found);
        Assert.Equal(verdict, judged.Verdict);
        Wording.Hold(judged.Reason);
    }

    [Fact]
    public void A_fault_without_effect_and_corrupt_values_count_as_ever()
    {
        var found = Findings().With(CauseKind.FaultHadNoEffect, "the fault had no effect");
        Assert.Equal(ExitCodes.Void, Judge("nothing", LostWrite, found).ExitCode);
        Assert.Equal(ExitCodes.Invalid, Judge("nothing", LostWrite, corrupt: 1).ExitCode);
    }

    [Fact]
    public void Beside_corrupt_values_no_write_is_said_to_be_kept()
    {
        var judged = Findings().Judge(new TestRun(), HistoryCheck.Run(LostWrite[..2], corruptReads: 1));

        Assert.Null(judged.Findings.Single(finding => finding.Promise == Promise.NoLostWrites).Held);
    }

    [Fact]
    public void It_stands_first_and_is_neither_good_nor_bad()
    {
        var summary = Results.Sample.Summary("r", complete: true) with { Verdict = VerdictKind.Found,
        ExitCode = 0 };
        Assert.Equal(new RunStatus("FOUND", Look.Open), RunStatus.Of(summary));
        Assert.Equal(
            new RunStatus("FOUND, LIMIT MISSED", Look.Open), RunStatus.Of(summary with { ExitCode = 1 }));
    }

    private static (VerdictKind Verdict, string Reason, int ExitCode) Judge(
        string promises, HistoryOperation[] history, RunFindings? found = null, long corrupt = 0,
        long failedUpdates = 0)
    {
        var file = SystemFile.Read("mystore", $$"""
            { "title": "Redis-like", "promises": "{{promises}}", "start": { "program": "x" }, "client": "etcd" }
            """);
        return Judge(
            new TestRun { Described = new ExternalSystem(file) }, history,
            found ?? Findings(), corrupt, failedUpdates);
    }

    private static (VerdictKind Verdict, string Reason, int ExitCode) Judge(
        RunRequest options, HistoryOperation[] history, RunFindings found, long corrupt = 0, long failedUpdates = 0)
    {
        OperationSummary reads = new("measured", "read", 4, 0, 0, 0, 0, 0, 4, 1, 1, 1, 1, 1, 1, 1, 0, 1);
        var metrics = new RunMetrics
        {
            Phases = [], MeasuredNs = 1, ScheduleLagP99Ns = null, Attempted = 4, Offered = 4,
            Corrupt = corrupt, Reasons = [], Clamped = 0, Problem = null,
            Operations = [reads, reads with { Operation = "update", Ok = 0, Failed = failedUpdates }],
        };
        var judged = RunVerdict.Of(
            options.Store, options.Load, options.Faults, found, metrics, HistoryCheck.Run(history, corrupt), null);
        return (judged.Verdict, judged.Reason, judged.ExitCode);
    }

    private static RunFindings Findings() => new()
    {
        FinalRead = new LoadReport
        {
            Offered = 1, Attempted = 1, Ok = 1, NotFound = 0, Unfinished = 0,
            StartNanos = 0, EndNanos = 1, Interrupted = false, ReadBytes = 1,
            TinyReadBytes = 0,
        },
    };

    private static HistoryOperation Op(int process, HistoryKind kind, ulong value, long at) =>
        new(process, kind, 1, value, at, at + 10, Outcome.Ok);
}
