using Testbed.Faults;
using Testbed.Harness.Planning;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Cli;

/// <summary>Faults that nobody writes: drawn, made again, left out and simulated.</summary>
public sealed class ChaosTests
{
    private const long Second = 1_000_000_000;

    [Theory]
    [InlineData("raft", "process", "remove", "oom")]
    [InlineData("ecc", "process", "isolate", "remove")]
    [InlineData("ecc", "docker", "throttle", "remove")]
    public async Task Only_faults_are_drawn_that_could_be_written(
        string strategy, string cluster, string drawn, string never)
    {
        var options = await RunAsync(
            "run", "--strategy", strategy, "--cluster", cluster, "--chaos", "brutal", "--duration", "30m");
        var kinds = options.CompileFaults().Faults.Select(fault => fault.Kind.Name).ToHashSet();
        Assert.Contains(drawn, kinds);
        Assert.DoesNotContain(never, kinds);
        Assert.Contains(options.Spec.Notes, note => note.StartsWith("--chaos brutal: ", StringComparison.Ordinal));
        Assert.Equal(kinds.Contains("disk-full"), options.Place.NodeDiskBytes is not null);
    }

    [Theory]
    [InlineData("os", false)]
    [InlineData("fsync", true)]
    public async Task Power_fails_only_where_the_level_promises_to_survive_it(string level, bool comes)
    {
        var options = await RunAsync("run", "--durability", level, "--chaos", "brutal", "--duration", "30m");
        Assert.Equal(comes, options.CompileFaults().Faults.Any(fault => fault.Kind == FaultKinds.PowerOff));
    }

    [Fact]
    public async Task The_seed_decides_which_faults_come()
    {
        var one = await RunAsync("run", "--chaos", "rough", "--seed", "3");
        var other = await RunAsync("run", "--chaos", "rough", "--seed", "4");
        Assert.Equal(one.Faults.Request.Faults, (await RunAsync("run", "--chaos", "ROUGH", "--seed", "3")).Faults.Request.Faults);
        Assert.NotEqual(one.Faults.Request.Faults, other.Faults.Request.Faults);
        Assert.True((await RunAsync("run", "--chaos", "none")).Faults.Request.IsEmpty);
    }

    [Theory]
    [InlineData("run --chaos rough --kill 1")]
    [InlineData("run --chaos wild")]
    [InlineData("run --chaos mild --duration 1ms")]
    [InlineData("compare --strategies raft,ecc --chaos mild")]
    [InlineData("simulate --chaos mild --fault kill:1@1s")]
    [InlineData("shrink latest")]
    public async Task What_makes_no_sense_is_refused_in_one_line(string line)
    {
        using var cli = new CliRun();
        Assert.Equal(64, await cli.Run(line.Split(' ')));
        Wording.Hold(cli.ErrorLines[0]);
    }

    [Theory]
    [InlineData("", "kill:n2@7s for 2s if possible")]
    [InlineData("--rate 500", "kill:n2@7s for 2s if possible")]
    [InlineData("--fault stop:n1@1s", "stop:n1@1s")]
    [InlineData("--kill 0 --chaos none", "")]
    public async Task A_run_is_made_again_with_the_faults_that_were_drawn_then(string given, string faults)
    {
        using var cli = new CliRun();
        _ = Write(cli, VerdictKind.Valid);
        Assert.Equal(0, await cli.Run(
            ["rerun", "latest", .. given.Split(' ', StringSplitOptions.RemoveEmptyEntries)]));
        Assert.Equal(faults, string.Join('|', cli.Captured!.Faults.Request.Faults));
    }

    [Fact]
    public async Task Faults_are_drawn_anew_for_another_seed()
    {
        using var cli = new CliRun();
        _ = Write(cli, VerdictKind.Valid);
        Assert.Equal(0, await cli.Run("rerun", "latest", "--seed", "8"));
        Assert.True(cli.Captured!.Faults.Request.Faults.Count > 1);
        Wording.Hold(cli.Captured.Spec.Notes[0].Split(';')[0]);
    }

    [Fact]
    public async Task A_run_that_showed_something_is_made_again_with_fewer_faults()
    {
        using var cli = new CliRun();
        var run = Write(cli, VerdictKind.Invalid);
        Assert.Equal(0, await cli.Run("shrink", "latest", "--tries", "7", "--rate", "50"));
        var options = cli.Shrunk!;
        Assert.Equal((run.RunId, 7, 3600 * Second), (options.RunId, options.Tries, options.BudgetNanos));
        Assert.Equal("wrong answers", options.Symptom.Text);
        Assert.Equal(
            "run --seed 4711 --fault kill:n2@7s for 2s if possible --rate 50",
            string.Join(' ', options.Run.Output.Arguments));

        _ = Write(cli, VerdictKind.Valid);
        Assert.Equal(64, await cli.Run("shrink", "latest"));
        Wording.Hold(cli.ErrorLines[^1]);
    }

    [Fact]
    public async Task The_faults_of_a_run_come_in_the_simulator_too()
    {
        using var cli = new CliRun();
        _ = Write(cli, VerdictKind.Valid);
        Assert.Equal(0, await cli.Run("simulate", "--strategy", "ecc", "--seed", "3", "--plan", "latest"));
        Assert.Contains(" 1 faults, ", cli.Out, StringComparison.Ordinal);
    }

    [Slow]
    [Theory]
    [InlineData("kill:1@595s", 0)]
    [InlineData("kill:1@10m", 64)]
    public async Task A_fault_may_begin_anywhere_in_the_ten_minutes_of_a_simulation(string fault, int exitCode)
    {
        using var cli = new CliRun();
        Assert.Equal(exitCode, await cli.Run("simulate", "--strategy", "raft", "--seed", "3", "--fault", fault));
    }

    [Fact]
    public async Task Faults_of_a_leader_are_refused_for_a_simulated_cluster_without_one()
    {
        using var cli = new CliRun();
        _ = Write(cli, VerdictKind.Valid, FaultTarget.Leader);
        Assert.Equal(64, await cli.Run("simulate", "--strategy", "ecc", "--seed", "3", "--plan", "latest"));
        Wording.Hold(cli.ErrorLines[0]);
    }

    private static async Task<RunRequest> RunAsync(params string[] words)
    {
        using var cli = new CliRun();
        var exitCode = await cli.Run(words);
        Assert.True(exitCode == 0, cli.Error);
        return cli.Captured!;
    }

    /// <summary>A run whose faults were drawn, and had been others in the version that drew them.</summary>
    private static RunDirectory Write(CliRun cli, VerdictKind verdict, FaultTarget? target = null)
    {
        var directory = RunDirectory.Create(
            Path.Combine(cli.DirectoryPath, "results", "runs"), DateTimeOffset.UtcNow, "ecc", "a", "faults1");
        var fault = new PlannedFault
        {
            Id = 1, Kind = FaultKinds.Kill, Target = target ?? FaultTarget.Node(2), AtNanos = 7 * Second,
            HealAtNanos = 9 * Second, IfPossible = true,
        };
        directory.Write(Sample.Manifest(directory.RunId) with
        {
            Argv = ["run", "--chaos", "rough"], Seed = 4711, Options = new Dictionary<string, string>(),
            FaultPlan = new FaultPlan { Seed = 4711, Faults = [fault] }.ToJson(),
        });
        directory.Write(Sample.Summary(directory.RunId, complete: true) with { Verdict = verdict });
        return directory;
    }
}
