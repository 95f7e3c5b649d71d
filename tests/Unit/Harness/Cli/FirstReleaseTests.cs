using System.CommandLine;
using Testbed.Harness.Cli;

namespace Testbed.Tests.Unit.Cli;

/// <summary>
/// The command line of the first release, commit 2abd54a: what a script may hold stays, if only as an alias.
/// </summary>
public sealed class FirstReleaseTests
{
    private const string Cluster = "nodes code width durability reads rebuild-rate base-port node-program";

    private const string Run = Cluster
        + " cluster node-cpus node-memory node-disk node-access node-image workload property records value-size"
        + " rate arrival clients duration warmup timeout max-lag seed kill kill-role kill-at restart-at"
        + " no-restart pause pause-at resume-at fault allow-outage results label fail-fast no-report quiet"
        + " max-read-p99 max-write-p99 min-goodput";

    private const string Keys = "state nodes strategy data-elements timeout";

    [Theory]
    [InlineData("run", "strategy " + Run)]
    [InlineData("compare", "strategies repeat force " + Run)]
    [InlineData("report", "")]
    [InlineData("check", "model initial timeline json")]
    [InlineData("simulate", "strategy seeds seed jobs fault trace no-shrink keep-faults clients operations")]
    [InlineData("list", "results count")]
    [InlineData("cluster up", "strategy seed state " + Cluster)]
    [InlineData("cluster status", "state")]
    [InlineData("cluster down", "state")]
    [InlineData("cluster add", "state")]
    [InlineData("cluster remove", "state")]
    [InlineData("cluster replace", "state")]
    [InlineData("cluster transfer", "state")]
    [InlineData("cluster reset", "yes state nodes")]
    [InlineData("cluster image", "node-program tag")]
    [InlineData("cluster prune", "all images")]
    [InlineData("get", "raw " + Keys)]
    [InlineData("set", "file if-absent " + Keys)]
    [InlineData("cas", Keys)]
    [InlineData("delete", Keys)]
    [InlineData("scan", "limit keys-only " + Keys)]
    [InlineData("node start", "state")]
    [InlineData("node stop", "state")]
    [InlineData("node kill", "state")]
    [InlineData("node restart", "state")]
    [InlineData("workload dump", "workload count seed property")]
    [InlineData("doctor", "results")]
    [InlineData("completion", "")]
    public void Every_command_is_there_with_its_options(string subcommand, string options)
    {
        using var cli = new CliRun();
        Command command = CommandTree.Create(cli.Context());
        foreach (var word in subcommand.Split(' '))
        {
            command = command.Subcommands.Single(each => each.Name == word);
        }

        var known = command.Options.SelectMany(option => option.Aliases.Prepend(option.Name));
        Assert.Empty(options.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(name => "--" + name).Except(known));
    }

    [Theory]
    [InlineData("--strategy raft --nodes 3 --reads lease --durability os --base-port 9000 --node-program mine")]
    [InlineData("--strategy ecc --code 5,3 --width fixed --rebuild-rate 64MiB --durability fsync")]
    [InlineData("--cluster docker --node-cpus 0.5 --node-memory 256MiB --node-disk 128M --node-access direct")]
    [InlineData("--cluster docker --node-access published --node-image mine --fault throttle:any@5s")]
    [InlineData("--cluster attach --nodes a:1,b:2 --width adaptive --reads index")]
    [InlineData("--rate max --clients 256 --value-size 1.5K --records 5000 --warmup 0s --duration 1.5m")]
    public async Task Values_are_taken_as_they_were_written(string options)
    {
        using var cli = new CliRun();
        Assert.Equal((0, ""), (await cli.Run(["run", .. options.Split(' ')]), cli.Error));
    }
}
