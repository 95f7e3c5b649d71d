using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Series.Hunting;
using Testbed.Harness.Stores;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Every exit of a node reaches the verdict.</summary>
public sealed partial class WholeRunTests
{
    [Theory]
    [InlineData("stop:n1@100ms for 100ms", 139, "", "INVALID, CRASHED")]
    [InlineData("restart:n1@100ms", 134, "", "INVALID, CRASHED")]
    [InlineData("restart:n1@100ms", 2, "panic: close of closed channel", "INVALID, CRASHED")]
    [InlineData("restart:n1@100ms", 101, "thread 'main' panicked at src/main.rs:3", "INVALID, CRASHED")]
    [InlineData("restart:n1@100ms", 2, "shutting down", "VALID")]
    public void A_crash_at_SIGTERM_is_invalid_and_another_exit_code_is_told(
        string fault, int code, string log, string word)
    {
        _host.CodeAtSigterm = code;
        _host.LastLogLine = log;

        var summary = RunBriefly(fault);

        Assert.Equal(word, RunStatus.Of(summary).Word);
        Assert.Contains(
            summary.Notes.Append(summary.VerdictReason), text => text.Contains($"exit code {code}", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(134, CauseKind.RefusedToStart)]
    [InlineData(1, CauseKind.RefusedToStart)]
    [InlineData(BuiltInNode.PortInUse, CauseKind.RefusedToStart)]
    [InlineData(NodeEnd.Killed, CauseKind.NodeKilled)]
    public void An_exit_during_a_start_counts_although_the_next_start_works(int code, CauseKind cause)
    {
        _host.Refuses = _ => _host.Launches.Count == 4 ? code : null;

        var summary = RunBriefly("kill:n1@100ms for 100ms");

        Assert.Equal(cause, Assert.Single(summary.Causes).Kind);
        Assert.All(summary.Nodes, node => Assert.True(node.CaughtUp));
    }

    [Theory]
    [InlineData(1, "VALID, REFUSED TO START")]
    [InlineData(139, "INVALID, REFUSED TO START")]
    public void Nodes_may_give_up_a_start_while_another_is_down_but_not_crash(int code, string word)
    {
        _store.ReplicaScript = (_, _) => null;
        After(PhaseNames.Fault, 1, () => _host.Refuses = node => node > 0 && !_host.IsServing(0) ? code : null);

        var summary = RunBriefly("kill:n0@100ms for 400ms", "kill:n1@200ms for 100ms", "kill:n2@200ms for 100ms");

        Assert.Equal(word, RunStatus.Of(summary).Word);
        Assert.Equal(["n1", "n2"], summary.Causes.Select(cause => cause.Node));
        Assert.Equal(ReplicaState.Equal, summary.Replicas?.State);
        Assert.Equal(summary.Verdict == VerdictKind.Invalid, Suspects.In(summary).Any());
    }

    [Fact]
    public void Exit_code_69_of_an_external_store_is_a_crash_like_any_other()
    {
        After(PhaseNames.Fault, 50, () => _host.Crash(2, BuiltInNode.PortInUse));

        Assert.Equal(CauseKind.Crashed, RunBriefly("kill:n1@100ms for 100ms").Causes[0].Kind);
    }

    private Summary RunBriefly(params string[] faults) => Run(Options with
    {
        Faults = new FaultRequest { Faults = faults }, Level = Durability.Os, AllowOutage = true,
        WarmupNanos = 0, DurationNanos = Second,
    }).Summary;
}
