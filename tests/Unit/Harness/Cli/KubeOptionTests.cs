namespace Testbed.Tests.Unit.Cli;

/// <summary>Options of runs on Kubernetes.</summary>
public sealed class KubeOptionTests
{
    [Theory]
    [InlineData("run --cluster kubernetes", true)]
    [InlineData("run --cluster kubernetes --tls", true)]
    [InlineData("run --cluster kubernetes --tls=false", false)]
    [InlineData("run --cluster kubernetes --system etcd --node-image registry.example/etcd:3", false)]
    [InlineData("run", false)]
    public async Task Nodes_of_Testbed_speak_TLS_on_a_cluster_that_others_may_use_unless_told_otherwise(
        string args, bool isEncrypted)
    {
        using var cli = new CliRun();
        Assert.Equal((0, ""), (await cli.Run(args.Split(' ')), cli.Error));
        Assert.Equal(isEncrypted, cli.Captured!.Place.Tls);
    }

    [Fact]
    public async Task A_run_knows_where_and_from_which_image()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run(
            "run", "--cluster", "kubernetes", "--context", "bench", "--namespace", "me", "--harness-image", "r/t:1",
            "--generators", "3", "--node-cpus", "2", "--machine-wait", "10m", "--node-selector", "a=b"));
        var options = cli.Captured!;
        Assert.Equal(("bench", "me", "r/t:1"), (options.Place.Kube.Context, options.Place.Kube.Namespace, options.Place.Kube.Image));
        Assert.Equal((3, 2.0), (options.Load.Generators, options.Place.NodeCpus));
        Assert.Equal(TimeSpan.FromMinutes(10), options.Place.Kube.MachineWait);
        Assert.Equal("a=b", options.Place.Kube.NodeSelector);
    }

    [Theory]
    [InlineData("--node-access published", 200)]
    [InlineData("--node-access published --rate 3000", 3000)]
    [InlineData("--node-access published --generators 2", 2000)]
    [InlineData("--node-access direct", 2000)]
    public async Task Through_the_API_server_less_is_offered_unless_a_rate_is_given(string args, double rate)
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run(["run", "--cluster", "kubernetes", .. args.Split(' ')]));
        Assert.Equal(rate, cli.Captured!.RatePerSecond);
    }

    [Theory]
    [InlineData("--failovers 3", "delete", 50)]
    [InlineData("--failovers 3 --failover-by kill --rate 300", "kill", 300)]
    [InlineData("--namespace shop", "kill", 200)]
    public async Task Behind_a_Service_the_default_is_to_delete_the_primary_under_a_light_load(
        string args, string fault, double rate)
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run(["run", "--service", "shop", "--nodes", "postgres://shop", "--yes", .. args.Split(' ')]));
        Assert.Equal((fault, rate), (cli.Captured!.Faults.FailoverBy.Name, cli.Captured.RatePerSecond));
    }

    [Fact]
    public async Task A_run_to_which_a_variable_denied_TLS_is_made_again_without()
    {
        using var cli = new CliRun();
        cli.Variables["TESTBED_TLS"] = "no";
        Assert.Equal(0, await cli.Run("run", "--cluster", "kubernetes"));
        Assert.False(cli.Captured!.Place.Tls);
        Assert.Contains("--tls=false", cli.Captured.Output.Arguments);
    }

    [Theory]
    [InlineData("run --namespace me")]
    [InlineData("run --cluster kubernetes --node-selector amd64")]
    [InlineData("run --cluster kubernetes --node-selector a!=b")]
    [InlineData("run --cluster kubernetes --node-selector a=b,a=c")]
    [InlineData("run --cluster kubernetes --node-program x")]
    [InlineData("run --cluster kubernetes --fault throttle:any@5s")]
    [InlineData("run --cluster kubernetes --fault lossy-link:any@5s")]
    [InlineData("run --cluster kubernetes --strategy raft --fault remove:any@5s")]
    [InlineData("run --relay-image busybox")]
    [InlineData("run --service shop:5432")]
    [InlineData("run --service shop --compose shop")]
    [InlineData("run --service shop --cluster kubernetes")]
    [InlineData("run --service shop --nodes postgres://shop --generators 2")]
    [InlineData("run --service shop --nodes postgres://shop --kill 1")]
    [InlineData("run --service shop --nodes postgres://shop --fault throttle:any@5s")]
    [InlineData("run --system raft --failovers 1 --failover-by delete")]
    [InlineData("run --generators 3 --fail-fast")]
    [InlineData("run --generators 3 --records 2")]
    public async Task What_cannot_be_is_one_line_before_anything_starts(string args)
    {
        using var cli = new CliRun();
        Assert.Equal(64, await cli.Run(args.Split(' ')));
        Wording.Hold(cli.ErrorLines[0]);
    }
}
