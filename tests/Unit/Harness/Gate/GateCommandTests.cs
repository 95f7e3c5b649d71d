using Testbed.Tests.Unit.Architecture;
using Testbed.Tests.Unit.Cli;

namespace Testbed.Tests.Unit.Gates;

/// <summary>How a gate is asked for.</summary>
public sealed class GateCommandTests
{
    [Fact]
    public async Task A_gate_has_short_runs_with_one_kill_unless_told_otherwise()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("gate", "--baseline", "old/testbed-node", "--strategy", "raft"));
        var gate = cli.Gate!;
        Assert.Equal(("old/testbed-node", null, 600_000_000_000, 0.1),
            (gate.Baseline, gate.Candidate, gate.BudgetNanos, gate.Allowed));
        Assert.Equal(("a", 1000, 1000L, 6_000_000_000, 1, "replica"),
            (gate.Run.Data.WorkloadName, gate.Run.RatePerSecond, gate.Run.Data.Records, gate.Run.Load.DurationNanos,
                gate.Run.Faults.Request.Kill, gate.Run.Faults.Request.KillRole));
        Assert.Equal((200_000_000, false), (gate.Run.Context.QuietNanos, gate.AsksForRuns));

        Assert.Equal(0, await cli.Run(
            "gate", "--baseline=git:main", "--candidate=git:HEAD", "--budget=3m", "--allow=runs=20%",
            "--allow", "messages=5", "--rate", "300", "--kill", "0", "--strategy", "raft", "--test-slow", "30",
            "--test-chatter"));
        gate = cli.Gate!;
        Assert.Equal(("git:main", "git:HEAD", 180_000_000_000, 0.2, 0.05),
            (gate.Baseline, gate.Candidate, gate.BudgetNanos, gate.Allowed, gate.AllowedCosts["messages"]));
        Assert.Equal((300, 0, "any"),
            (gate.Run.RatePerSecond, gate.Run.Faults.Request.Kill, gate.Run.Faults.Request.KillRole));
        Assert.Equal(["--test-slow=30", "--test-chatter"], gate.TestCandidate);
        Assert.True(gate.AsksForRuns);
    }

    [Theory]
    [InlineData("soak-catch-up")]
    [InlineData("recovery")]
    public async Task The_time_to_catch_up_after_a_soak_has_its_plain_name_and_its_released_one(string name)
    {
        using var cli = new CliRun();

        Assert.Equal(0, await cli.Run("gate", "--baseline=git:main", "--candidate=git:HEAD", $"--allow={name}=off"));
        Assert.Equal(0, await cli.Run("compare", "--systems=raft,ecc", $"--fail-on={name}>+25%"));

        Assert.Equal(double.PositiveInfinity, cli.Gate!.AllowedCosts["recovery"]);
        Assert.Equal("recovery", Assert.Single(cli.Comparison!.FailOn).Metric);
    }

    [Fact]
    public async Task A_gate_takes_limits_that_its_runs_can_have()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run(
            "gate", "--baseline", "git:main", "--limit", "write.p99 < 3x in degraded", "--max-read-p99", "20ms"));
        Assert.Equal(["reads.p99 <= 20ms", "write.p99 < 3x in degraded"],
            cli.Gate!.Run.Thresholds.All.Select(limit => limit.Text));
        Assert.True(cli.Gate.AsksForRuns);
        Assert.Equal(64, await cli.Run("gate", "--baseline", "git:main", "--limit", "scan.p99 < 1s"));
        Wording.Hold(cli.ErrorLines[0]);
    }

    [Fact]
    public async Task The_options_that_init_writes_are_read()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("gate", "init"));
        Assert.Equal(0, await cli.Run("gate", "--options", "testbed.gate.json", "--strategy", "raft"));
        Assert.Equal(("git:HEAD^1", "raft"), (cli.Gate!.Baseline, cli.Gate.Run.System.Name));
    }

    [Theory]
    [InlineData("gate")]
    [InlineData("gate --baseline a --allow x=1%")]
    [InlineData("gate --baseline a --allow runs")]
    [InlineData("gate --baseline a --allow runs=0.1")]
    [InlineData("gate --baseline a --allow lost-writes=5%")]
    [InlineData("gate --baseline a --allow wrong-answers=5%")]
    public async Task What_no_gate_can_be_made_of_is_one_line(string args)
    {
        using var cli = new CliRun();
        Assert.Equal(64, await cli.Run(args.Split(' ')));
        Wording.Hold(cli.ErrorLines[0]);
    }

    [Fact]
    public async Task The_projects_own_gate_is_the_one_that_init_writes_and_nothing_is_replaced_unasked()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("gate", "init"));
        foreach (var file in new[] { "testbed.gate.json", ".github/workflows/gate.yml" })
        {
            Assert.Equal(File.ReadAllText(Path.Combine(ProjectReferenceTests.Root, file)),
                File.ReadAllText(Path.Combine(cli.DirectoryPath, file)));
        }

        Assert.Equal(64, await cli.Run("gate", "init"));
        Wording.Hold(cli.ErrorLines[0]);
        Wording.HoldLine(cli.Out, "./harness.sh,");
        using var clone = new CliRun();
        File.WriteAllText(Path.Combine(clone.DirectoryPath, "harness.sh"), "");
        Assert.Equal(0, await clone.Run("gate", "init"));
        Assert.Equal(["written: testbed.gate.json", "written: .github/workflows/gate.yml"],
            clone.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(0, await cli.Run("gate", "init", "--force"));
    }
}
