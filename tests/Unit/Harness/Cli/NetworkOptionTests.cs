using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;

namespace Testbed.Tests.Unit.Cli;

public sealed class NetworkOptionTests
{
    private const string Sites = "n0,n1,clients|n2,n3|n4";

    [Theory]
    [InlineData("should survive the loss of any one site", "--sites", Sites)]
    [InlineData("its clients reach 2 of 5 nodes", "--sites", Sites)]
    [InlineData("cannot survive the loss of site1,", "--sites", "n0,n1,n2|n3,n4")]
    [InlineData("cannot survive the loss of site1 or site2,", "--sites", "n0,n1|n2,n3|n4", "--code", "5,4")]
    [InlineData("ecc (3,2)", "--sites", "n0|n1|n2")]
    [InlineData("every link, round trip 150ms", "--round-trip", "150ms")]
    [InlineData("timeout 2s", "--round-trip", "150ms")]
    [InlineData("leaves the clients' links alone", "--fault", "slow-link:n0,n1|n2,n3@0s delay 20ms")]
    [InlineData("as in partition:site1", "--sites", Sites, "--fault", "partition:n0,n1|n2,n3,n4@1s")]
    public async Task The_plan_says_what_the_network_means_for_the_store(string phrase, params string[] options)
    {
        using var cli = new CliRun();

        await cli.Run(["run", "--system", "ecc", "--dry-run", .. options]);

        Assert.Contains(phrase, cli.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("n0,clients|n1|n2", "should survive the loss of site2 or site3, but not of site1", true)]
    [InlineData("n0,n1,clients|n2", "should survive the loss of site2, but not of site1", false)]
    [InlineData("n1,clients|n0|n2", "should survive the loss of site1 or site3, but not of site2", true)]
    [InlineData("n0,clients|n1,n2", "cannot survive the loss of site1 or site2,", true)]
    public async Task PostgreSQL_needs_its_primary_and_any_one_standby(string sites, string phrase, bool needsOthers)
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("run", "--system", "postgres", "--sites", sites));
        var request = cli.Captured!;

        string[] lines = [.. NetworkRules.Survival(request.Network!.Sites, request.Plan().Store)];

        Assert.Contains(phrase, lines[0], StringComparison.Ordinal);
        Assert.Equal(needsOthers ? 2 : 1, lines.Length);
    }

    [Theory]
    [InlineData("kill:site2@1s", true)]
    [InlineData("pause:n1@1s", true)]
    [InlineData("partition:site2@1s", false)]
    [InlineData("partition:site2|site3@1s", false)]
    public async Task The_plan_warns_if_the_sidecars_of_a_lost_site_keep_running(string fault, bool warns)
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("run", "--system", "redis", "--sites", "n0|n1|n2", "--fault", fault));
        var request = cli.Captured!;

        var warnings = NetworkRules.Warnings(request.Network, request.System, request.CompileFaults());

        Assert.Equal(warns, warnings.Any());
    }

    [Fact]
    public async Task Every_round_of_a_comparison_has_the_network_and_none_is_sliced()
    {
        using var cli = new CliRun();

        Assert.Equal(0, await cli.Run(
            "compare", "--systems", "raft,ecc", "--sites", "n0|n1|n2", "--round-trip", "60ms", "--kill", "1"));

        var rounds = cli.Comparison!.Rounds[0];
        Assert.NotNull(rounds.WhyWhole);
        Assert.All(
            rounds.Kinds.SelectMany(kind => rounds.Sides.Select(side => rounds.Shape(side, kind, 0))),
            run => Assert.Equal([0, 60, 60], run.Network!.RoundTripsFrom(3).Select(time => time.TotalMilliseconds)));
    }

    [Theory]
    [InlineData("names only one site", "--sites", "n0,n1,n2")]
    [InlineData("lacks n1", "--sites", "n0|n2")]
    [InlineData("names n0 twice", "--sites", "n0|n0,n1")]
    [InlineData("names the clients twice", "--sites", "n0,clients|n1,clients")]
    [InlineData("has 'leader'", "--sites", "n0|leader")]
    [InlineData("but the cluster has 3", "--sites", Sites, "--nodes", "3")]
    [InlineData("such as 60ms", "--round-trip", "60")]
    [InlineData("400us to 2s", "--round-trip", "100us")]
    [InlineData("add --sites", "--round-trip", "site1-site2=20ms")]
    [InlineData("lacks site1-site3 and site2-site3", "--sites", Sites, "--round-trip", "site1-site2=20ms")]
    [InlineData("--sites has only 3", "--sites", Sites, "--round-trip", "9ms,site1-site4=20ms")]
    [InlineData("in bits or bytes", "--bandwidth", "200Mb")]
    [InlineData("add --sites", "--fault", "kill:site2@1s")]
    [InlineData("nodes that the harness starts", "--round-trip", "9ms", "--cluster", "attach", "--nodes", "localhost:1")]
    [InlineData("has no --sites", "--limit", "cross_site_bytes_per_op < 1KB")]
    public async Task A_mistake_is_refused_in_one_line(string phrase, params string[] options)
    {
        using var cli = new CliRun();

        Assert.Equal(ExitCodes.Usage, await cli.Run(["run", .. options]));
        Assert.Contains(phrase, Assert.Single(cli.ErrorLines), StringComparison.Ordinal);
    }
}
