using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Cli;

public sealed class FailoverOptionTests : IDisposable
{
    private readonly CliRun _cli = new();

    public void Dispose() => _cli.Dispose();

    [Fact]
    public async Task Failovers_bring_a_workload_that_counts_lost_writes_and_a_limit()
    {
        Assert.Equal(0, await _cli.Run("run", "--failovers", "3"));

        var run = _cli.Captured!;
        Assert.Equal("set", run.Data.WorkloadName);
        Assert.Equal(3, run.CompileFaults().Faults.Count);
        Assert.EndsWith(
            "at most 230s", FailoverPlan.Describe(run.Faults, run.Load, run.KnownStore!), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--failovers 2 --kill 1")]
    [InlineData("--failovers 2 --chaos mild")]
    [InlineData("--failovers 2 --workload c")]
    [InlineData("--failovers 2 --failover-wait 0s")]
    [InlineData("--failovers 0 --trigger true")]
    [InlineData("--failovers 2 --nodes postgres://app@localhost/app")]
    [InlineData("--system ecc --trigger true")]
    [InlineData("--failover-by pause")]
    [InlineData("--failovers 2 --failover-by stop")]
    [InlineData("--failover-by partition --trigger true")]
    [InlineData("--system raft --failovers 2 --failover-by partition --nodes 1")]
    [InlineData("--failovers 2 --failover-by partition --nodes postgres://app@localhost/app")]
    public async Task Failovers_that_cannot_be_measured_are_refused_in_one_line(string options)
    {
        Assert.Equal(ExitCodes.Usage, await _cli.Run(["run", .. options.Split(' ')]));
        Assert.Single(_cli.ErrorLines);
    }

    [Theory]
    [InlineData("kill", "kills the primary 2 times")]
    [InlineData("pause", "pauses the primary 2 times")]
    [InlineData("partition", "cuts the primary off 2 times from the other nodes")]
    public async Task The_schedule_and_the_plan_have_the_chosen_fault(string fault, string harm)
    {
        Assert.Equal(0, await _cli.Run("run", "--system", "raft", "--failovers", "2", "--failover-by", fault));

        var run = _cli.Captured!;
        Assert.Equal([fault, fault], run.CompileFaults().Faults.Select(each => each.Kind.Name));
        Assert.Equal(harm, FailoverPlan.Harm(run.Faults, run.KnownStore!));
    }

    [Fact]
    public async Task A_single_node_gets_a_command_that_measures_a_restart()
    {
        var exitCode = await _cli.Run("run", "--system", "raft", "--nodes", "1", "--failovers", "3");
        Assert.Equal(ExitCodes.Usage, exitCode);

        Assert.Equal(0, await _cli.Run(Assert.Single(_cli.ErrorLines).Split("run: harness ")[1].Split(' ')));
        Assert.Equal(1, _cli.Captured!.Faults.Request.Kill);
    }

    [Theory]
    [InlineData("--failover-wait 9s", "has no effect")]
    [InlineData("--failover-wait 9s --kill 1 --system ecc", "waits only for recoveries")]
    [InlineData("--failover-wait 9s --kill 1 --system raft", null)]
    public async Task A_wait_that_cannot_be_for_a_successor_says_so(string options, string? phrase)
    {
        await _cli.Run(["run", .. options.Split(' ')]);

        var note = SlowFailover.WhyNoWait(_cli.Captured!.Faults, _cli.Captured!.KnownStore!);
        Assert.True(phrase is null ? note is null : note!.Contains(phrase, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("rerun latest", false)]
    [InlineData("rerun latest --yes", true)]
    [InlineData("rerun latest --trigger mine", true)]
    public async Task A_stored_trigger_is_shown_and_runs_only_with_consent(string line, bool runs)
    {
        var stored = RunDirectory.Create(
            Path.Combine(_cli.DirectoryPath, "results", "runs"), DateTimeOffset.UnixEpoch, "raft", "set", "failovers1");
        stored.Write(Sample.Manifest(stored.RunId) with
        {
            Spec = new Dictionary<string, IReadOnlyList<string>> { ["strategy"] = ["raft"], ["trigger"] = ["touch theirs"] },
        });
        stored.Write(Sample.Summary(stored.RunId, complete: true));

        await _cli.Run(line.Split(' '));

        Assert.Equal(runs, _cli.Captured is not null);
        Assert.Equal(!runs, _cli.Error.Contains("touch theirs", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--trigger", "curl -H 'X-Any: k7Qp2mZ9' db/switchover")]
    [InlineData("--trigger=./switch k7Qp2mZ9")]
    [InlineData("--trigger:./switch k7Qp2mZ9")]
    public async Task A_trigger_is_run_as_typed_and_never_saved(params string[] option)
    {
        Assert.Equal(0, await _cli.Run(["run", "--system", "raft", .. option]));

        var run = _cli.Captured!;
        Assert.Contains("k7Qp2mZ9", run.Faults.Trigger, StringComparison.Ordinal);
        Assert.All(
            [run.Output.Argv[^1], run.Spec.Arguments.Last()],
            saved => Assert.Matches("^(--trigger[=:])?{env:TESTBED_TRIGGER}$", saved));
        Assert.True(Fingerprint.Is(ResolvedSetup.Of(run)["--trigger"]));
    }

    [Theory]
    [InlineData(true, "rerun latest --yes", "./switch k7Qp2mZ9")]
    [InlineData(false, "rerun latest --yes", null)]
    [InlineData(false, "rerun latest --trigger mine", "mine")]
    public async Task A_rerun_finds_the_trigger_only_for_the_owner(bool isOwner, string line, string? command)
    {
        await _cli.Run("run", "--system", "raft", "--trigger", "./switch k7Qp2mZ9");
        var first = _cli.Captured!;
        var stored = RunDirectory.Create(
            Path.Combine(_cli.DirectoryPath, "results", "runs"), DateTimeOffset.UnixEpoch, "raft", "set", "failovers1");
        stored.Write(RunManifest.Build(first.Plan(), stored.RunId, DateTimeOffset.UnixEpoch, ""));
        stored.Write(Sample.Summary(stored.RunId, complete: true));
        var files = new PrivateFiles(isOwner ? stored.RunId : stored.RunId + "-elsewhere");
        files.Save(first);

        var exitCode = await _cli.Run(line.Split(' '));
        Directory.Delete(files.DirectoryPath, recursive: true);

        Assert.Equal(command, exitCode == 0 ? _cli.Captured!.Faults.Trigger : null);
        Assert.Equal(command is null, _cli.Error.Contains("give it with --trigger", StringComparison.Ordinal));
    }
}
