using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.BuiltIn;
using Testbed.Operations;
using Testbed.Tests.Unit.Runs;

namespace Testbed.Tests.Unit.Cli;

public sealed class RunOptionTests
{
    private const long Second = 1_000_000_000;

    [Fact]
    public async Task Without_options_a_run_has_the_documented_defaults()
    {
        var o = await Parse("run");
        Assert.Equal(
            ("ecc", "b", 5, 3, "memory"), (o.System.Name, o.Data.WorkloadName, o.Store.Nodes, o.Store.DataElements, o.Store.Level.Word()));
        Assert.Equal((2000.0, "poisson", 64), (o.RatePerSecond, o.Load.Arrival, o.Load.Clients));
        Assert.Equal(
            (30 * Second, 5 * Second, Second), (o.Load.DurationNanos, o.Load.WarmupNanos, o.Load.TimeoutNanos));
        Assert.Equal((4711ul, false), (o.Seed, o.SeedGiven));
        Assert.True(o.Faults.Request.IsEmpty);
        Assert.True(o.Thresholds.IsEmpty);
        Assert.True(o.Output.Report);
        Assert.Null(o.Data.Records);
        Assert.Null(o.Data.ValueBytes);
        Assert.Empty(o.Place.LyingNodes);
        Assert.EndsWith(Path.Combine("results", "runs"), o.Output.ResultsRoot, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_option_arrives_in_base_units()
    {
        var o = await Parse(
            "run", "--strategy", "ecc", "--workload", "a", "-p", "requestdistribution=uniform", "--property",
            "readproportion=0.4",
            "--code", "7,4", "--durability", "fsync", "--rate", "1500.5", "--arrival", "constant",
            "--clients", "9",
            "--duration", "12s", "--warmup", "0s", "--records", "500", "--value-size", "2KiB",
            "--timeout", "250ms",
            "--seed", "99", "--label", "first try", "--label", "night", "--no-report", "--max-lag", "20ms", "--quiet",
            "--base-port", "9000",
            "--max-read-p99", "5ms", "--max-write-p99", "1s", "--min-goodput", "1000",
            "--test-lying-node", "n2");
        Assert.Equal(
            ("ecc", "a", 7, 4, "fsync"), (o.System.Name, o.Data.WorkloadName, o.Store.Nodes, o.Store.DataElements, o.Store.Level.Word()));
        Assert.Equal("uniform", o.Data.Properties["requestdistribution"]);
        Assert.Equal("0.4", o.Data.Properties["readproportion"]);
        Assert.Equal((1500.5, "constant", 9), (o.RatePerSecond, o.Load.Arrival, o.Load.Clients));
        Assert.Equal((12 * Second, 0, Second / 4), (o.Load.DurationNanos, o.Load.WarmupNanos, o.Load.TimeoutNanos));
        Assert.Equal((500, 2048), (o.Data.Records, o.Data.ValueBytes));
        Assert.Equal((99ul, true), (o.Seed, o.SeedGiven));
        Assert.Equal(("first try, night", false, 20_000_000L, true, 9000),
            (string.Join(", ", o.Output.Labels), o.Output.Report, o.Load.MaxLagNanos, o.Output.Quiet, o.Place.BasePort));
        Assert.Equal((5_000_000, Second), (o.Thresholds.MaxReadP99Nanos, o.Thresholds.MaxWriteP99Nanos));
        Assert.Equal(1000, o.Thresholds.MinGoodput);
        Assert.Equal([2], o.Place.LyingNodes);
        Assert.Equal(3, o.Store.Tolerance);
    }

    [Theory]
    [InlineData("memory")]
    [InlineData("os")]
    [InlineData("fsync")]
    public async Task Every_durability_level_can_be_asked_for(string level) =>
        Assert.Equal(level, (await Parse("run", "--durability", level)).Store.Level.Word());

    [Fact]
    public async Task Fault_options_become_a_plan()
    {
        var o = await Parse(
            "run", "--strategy", "raft", "--kill", "1", "--kill-role", "leader", "--kill-at", "4s",
            "--restart-at", "8s",
            "--pause", "1", "--pause-at", "10s", "--resume-at", "11s", "--fault", "stop:n3@20s for 2s",
            "--fault", "kill:any@24s for 2s", "--allow-outage");
        var plan = o.CompileFaults();
        Assert.Equal([4 * Second, 10 * Second, 20 * Second, 24 * Second], plan.Faults.Select(f => f.AtNanos));
        Assert.True(o.Faults.AllowOutage);
        var down = await Parse("run", "--kill", "1", "--no-restart");
        Assert.Null(down.CompileFaults().Faults[0].HealAtNanos);
    }

    [Theory]
    [InlineData("raft", 5, 3, 2)]
    [InlineData("raft", 4, 3, 1)]
    [InlineData("ecc", 5, 3, 2)]
    [InlineData("ecc", 5, 4, 1)]
    [InlineData("ecc", 5, 1, 2)]
    [InlineData("ecc", 3, 3, 0)]
    public void Tolerance_is_what_the_protocols_give(
        string strategy, int nodes, int elements, int tolerance) => Assert.Equal(
        tolerance, new TestRun { Strategy = strategy, Nodes = nodes,
            DataElements = elements }.Resolve().Store.Tolerance);

    [Theory]
    [InlineData("run", "/set/node")]
    [InlineData("run --node-program /given/node", "/given/node")]
    [InlineData("run --cluster attach --nodes a:1", null)]
    public async Task The_environment_names_the_node_program_where_no_option_does(string line, string? expected)
    {
        using var cli = new CliRun { NodeProgram = "/set/node" };
        Assert.Equal(0, await cli.Run(line.Split(' ')));
        Assert.Equal(
            expected is null ? null : Path.GetFullPath(expected, cli.DirectoryPath), cli.Captured!.Place.NodeProgram);
    }

    [Fact]
    public async Task Nodes_alone_choose_a_code_that_tolerates_as_much_as_raft()
    {
        foreach (var nodes in Enumerable.Range(2, 8))
        {
            var o = await Parse(
                "run", "--nodes", nodes.ToString(System.Globalization.CultureInfo.InvariantCulture));
            Assert.Equal((nodes - 1) / 2, o.Store.Tolerance);
            Assert.InRange(o.Store.DataElements, 1, nodes - 1);
        }
    }

    [Fact]
    public async Task The_rate_of_rebuilding_reaches_the_nodes_of_an_ecc_cluster()
    {
        Assert.Equal(SystemSettings.None, (await Parse("run")).Store.Settings);
        var settings = (await Parse("run", "--rebuild-rate", "2MiB")).Store.Settings;
        var cluster = new ClusterOptions
        {
            Strategy = "ecc", LogDirectory = "logs", DataDirectory = "data", Seed = 1, Settings = settings,
        };
        var words = NodeLaunch.Of(cluster, 0, new("", ["127.0.0.1:1", "127.0.0.1:2"], "data/n0"), new(), joins: false)
                .Arguments.ToList();
        Assert.Equal("2097152", words[words.IndexOf("--rebuild-rate") + 1]);
        Assert.DoesNotContain("--rebuild-rate", NodeLaunch.Of(cluster with { Settings = SystemSettings.None }, 0, new("", ["127.0.0.1:1"], "data/n0"), new(), joins: false)
                .Arguments);
    }

    [Fact]
    public async Task Rate_max_is_the_closed_loop() =>
    Assert.Null((await Parse("run", "--rate", "max")).RatePerSecond);

    [Theory]
    [InlineData("raft", "FollowerRead")]
    [InlineData("ecc", "MixedElementDecode")]
    public async Task A_bug_may_be_planted_and_there_is_none_by_default(string strategy, string bug)
    {
        Assert.Equal(bug, (await Parse("run", "--strategy", strategy, "--plant", bug)).Place.Plant);
        Assert.Null((await Parse("run", "--strategy", strategy)).Place.Plant);
    }

    [Fact]
    public async Task All_nodes_may_lie() =>
    Assert.Equal([0, 1, 2, 3, 4], (await Parse("run", "--test-lying-node", "all")).Place.LyingNodes);

    [Theory]
    [InlineData("1KiB", 1024)]
    [InlineData("16K", 16384)]
    [InlineData("1000", 1000)]
    [InlineData("1kB", 1000)]
    [InlineData("1.5MiB", 1572864)]
    public async Task Sizes_are_read(string text, int bytes) =>
    Assert.Equal(bytes, (await Parse("run", "--value-size", text)).Data.ValueBytes);

    private static string AnySystem =>
        string.Join(", ", Forms.StoreNames) + ", or a store description file"
        + " ('harness systems show etcd' prints one)";

    public static TheoryData<string, string> Errors => new()
    {
        { "--strategy paxos", "--strategy: 'paxos' is not a known store; expected " + AnySystem },
        { "--system rafft", "--system: 'rafft' is not a known store; expected " + AnySystem + "; did you mean raft?" },
        { "--system etcd --durability memory", "--durability memory: etcd supports only fsync and os" },
        { "--system etcd --reads lease", "--reads applies only to raft; etcd has no such option" },
        {
            "--system etcd --fault remove:n1@5s",
            "--fault \"remove:n1@5s\": remove is supported only for the built-in stores; "
            + "run 'harness doctor --system' to list a store's faults"
        },
        { "--nodes 0", "--nodes: '0' is not a whole number from 1 to 32" },
        { "--nodes 2.5", "--nodes: '2.5' is not a whole number from 1 to 32" },
        { "--nodes many", "--nodes takes addresses only with --cluster attach; otherwise it takes the number of nodes to start" },
        { "--code 3,5", "--code: '3,5' is not valid; expected n,k with 1 <= k < n <= 32, such as 5,3" },
        { "--nodes 1", "ecc needs at least two nodes; for a single node, use --system raft" },
        { "--code 1,1", "ecc needs at least two nodes; for a single node, use --system raft" },
        { "--code 5,5", "ecc needs fewer data elements than nodes; use --code 5,4" },
        { "--nodes 5 --code 7,4", "--nodes 5 and --code 7,4 contradict each other" },
        { "--strategy raft --code 5,3",
            "--code is for --system ecc; raft keeps a full copy on every node" },
        { "--durability disk", "--durability: 'disk' is not valid; expected memory, os or fsync" },
        { "--rate fast",
            "--rate: 'fast' is not a valid rate; expected 0.1 to 10000000 operations per second, 'max', or a ramp such as 1000..8000" },
        { "--rate 0", "--rate: '0' is not a valid rate; expected 0.1 to 10000000 operations per second, 'max', or a ramp such as 1000..8000" },
        { "--rate max --arrival constant", "--arrival requires a fixed rate and cannot be combined with --rate max" },
        { "--arrival steady", "--arrival: 'steady' is not valid; expected poisson or constant" },
        { "--clients 0", "--clients: '0' is not a whole number from 1 to 65536" },
        { "--duration 0s", "--duration: '0s' is not a duration such as 500ms, 30s or 2m" },
        { "--warmup soon", "--warmup: 'soon' is not a duration such as 500ms, 30s or 2m" },
        { "--timeout 1,5s", "--timeout: '1,5s' is not a duration such as 500ms, 30s or 2m" },
        { "--records 0", "--records: '0' is not a whole number from 1 to 1000000000" },
        { "--value-size 1KB2",
            "--value-size: '1KB2' is not a valid size; expected 1 to 16777216 bytes, such as 1KiB, 16K or 1000" },
        { "--value-size 17MiB",
            "--value-size: '17MiB' is not a valid size; expected 1 to 16777216 bytes, such as 1KiB, 16K or 1000" },
        { "--rebuild-rate fast",
            "--rebuild-rate: 'fast' is not a valid size; expected 1 to 1099511627776 bytes, such as 1KiB, 16K or 1000" },
        { "--strategy raft --rebuild-rate 1MiB",
            "--rebuild-rate is for --system ecc; raft sends snapshots" },
        {
            "--cluster attach --nodes a:1,a:2 --rebuild-rate 1MiB",
            "--rebuild-rate applies only to nodes that the harness starts; omit it with --cluster attach"
        },
        { "--seed -1", "--seed: '-1' is not a whole number from 0 to 2^64-1" },
        { "--kill -1", "--kill: '-1' is not a whole number from 0 to 32" },
        { "--kill 6", "--kill 6: the cluster has only 5 nodes" },
        {
            "--kill 3",
            "--kill 3: 3 of 5 nodes would be down at once, but ecc (5,3) tolerates at most 2; "
            + "use --allow-outage to run it anyway"
        },
        {
            "--strategy raft --kill 3",
            "--kill 3: 3 of 5 nodes would be down at once, but raft (5 nodes) tolerates "
            + "at most 2; use --allow-outage to run it anyway"
        },
        { "--kill-role boss", "--kill-role: 'boss' is not valid; expected any, primary or replica" },
        { "--kill-at 5s", "--kill-at needs --kill N" },
        { "--kill 1 --kill-at 31s", "--kill-at 31s is not within the 30s measurement phase" },
        { "--fault kill@5s",
            "--fault \"kill@5s\": expected KIND:TARGET@AT [for DURATION], such as \"pause:primary@10s for 5s\"" },
        { "--workload z",
            "--workload: 'z' is neither a bundled workload (a, b, c, d, e, f, cas, set, append, cache) nor a readable file" },
        { "-p recordcont=5", "-p recordcont=5: unknown property 'recordcont'; did you mean 'recordcount'?" },
        { "-p records", "--property: 'records' is not valid; expected name=value, such as recordcount=5000" },
        { "--records 5 -p recordcount=6", "--records 5 and -p recordcount=6 contradict each other" },
        { "--max-read-p99 5", "--max-read-p99: '5' has no unit; write 5ms or 5s" },
        { "--min-goodput -5", "--min-goodput: '-5' is not a positive number" },
        { "--base-port 80", "--base-port: '80' is not a whole number from 1024 to 65000" },
        { "--test-lying-node 9", "--test-lying-node must be a node number or 'all'; got '9'" },
        {
            "--nodes 127.0.0.1:1,127.0.0.1:2",
            "--nodes takes addresses only with --cluster attach; otherwise it takes the number of nodes to start"
        },
        { "--cluster attach",
            "--cluster attach needs the addresses of all nodes: --nodes host:port,host:port,..." },
        { "--cluster attach --nodes 5",
            "--cluster attach needs the addresses of all nodes: --nodes host:port,host:port,..." },
        {
            "--cluster attach --nodes a:1,a:x",
            "--nodes: 'a:1,a:x' is not a whole number from 1 to 32 or a comma-separated list of distinct host:port addresses"
        },
        {
            "--cluster attach --nodes a:1,a:1",
            "--nodes: 'a:1,a:1' is not a whole number from 1 to 32 or a comma-separated list of distinct host:port addresses"
        },
        {
            "--cluster attach --nodes a:1,a:2,a:3 --kill 1",
            "--kill 1: faults cannot be injected into an attached cluster; leave faults out"
        },
        {
            "--cluster attach --nodes a:1 --base-port 9000",
            "--base-port applies only to nodes that the harness starts; omit it with --cluster attach"
        },
        {
            "--cluster attach --nodes a:1 --node-cpus 1",
            "--node-cpus applies only to containers; add --cluster docker"
        },
        { "--cluster attach --nodes a:1 --code 5,3", "--nodes 1 and --code 5,3 contradict each other" },
        { "--strategy raft --width fixed",
            "--width is for --system ecc; raft keeps a full copy on every node" },
        { "--width fix", "--width: 'fix' is not valid; expected adaptive or fixed; did you mean fixed?" },
        {
            "--width fixed --kill 1",
            "--kill 1: 1 of 5 nodes would be down at once, but ecc (5,3) of fixed width tolerates at most 0; "
            + "use --allow-outage to run it anyway"
        },
        { "--kil 2", "harness run has no option --kil; did you mean --kill?" },
        { "--wrkload=b", "harness run has no option --wrkload; did you mean --workload?" },
        { "--frobnicate", "harness run has no option --frobnicate" },
        { "now", "harness run: unexpected argument 'now'" },
        { "--kill", "--kill needs a value" },
        { "--kill 1 --kill 2", "--kill was given more than once" },
    };

    [Theory]
    [MemberData(nameof(Errors))]
    public async Task Wrong_usage_is_one_line_and_exit_code_64(string args, string line)
    {
        using var cli = new CliRun();
        Assert.Equal(64, await cli.Run(["run", .. args.Split(' ')]));
        Assert.Equal(line, cli.ErrorLines[0]);
        Assert.True(cli.ErrorLines.Length == 1 || cli.ErrorLines is [_, "try 'harness run --help'"]);
        Assert.Equal("", cli.Out);
        Assert.Null(cli.Captured);
    }

    [Fact]
    public async Task Addresses_and_what_was_said_of_a_running_cluster_are_kept_apart_from_defaults()
    {
        var bare = await Parse("run", "--cluster", "attach", "--nodes", "h0:1, 10.0.0.2:2,[::1]:3");
        Assert.Equal((ClusterKind.Attach, 3), (bare.Place.Kind, bare.Store.Nodes));
        Assert.Equal(["h0:1", "10.0.0.2:2", "[::1]:3"], bare.Store.AttachTo);
        Assert.Equal([Flags.Cluster, Flags.Nodes], bare.Spec.Said.Values.Select(value => value.Flag));
        var said = await Parse(
            "run", "--cluster", "attach", "--nodes", "a:1,a:2,a:3", "--strategy", "ecc", "--code", "3,2",
            "--durability", "fsync", "--width", "fixed");
        Assert.Equal((true, (3, 2), DurabilityLevel.Fsync),
            (said.Spec.Has(Flags.Strategy), said.Spec.Find(Flags.Code), said.Spec.Durability));
        Assert.Equal("fixed", said.Store.Settings.Said(EccSystem.Width));
    }

    [Theory]
    [InlineData("5,3", "adaptive", 2)]
    [InlineData("5,3", "fixed", 0)]
    [InlineData("5,2", "fixed", 1)]
    [InlineData("3,2", "fixed", 0)]
    public async Task Puts_of_fixed_width_bear_only_the_nodes_beyond_f_and_k(string code, string width, int tolerance)
    {
        var options = await Parse("run", "--code", code, "--width", width);
        Assert.Equal((width, tolerance), (options.Store.Settings[EccSystem.Width], options.Store.Tolerance));
    }

    [Fact]
    public async Task Sides_of_a_comparison_never_load_a_running_store_at_the_same_time()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run(
            "compare", "--strategies", "raft,raft", "--cluster", "attach", "--nodes", "a:1"));
        Assert.Contains("running store", cli.Comparison!.Rounds[0].WhyWhole, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_property_file_is_read_from_the_current_directory()
    {
        using var cli = new CliRun();
        await File.WriteAllTextAsync(
            Path.Combine(cli.DirectoryPath, "mine"), "recordcount=5\noperationcount=5\nreadproportion=1\n",
            TestContext.Current.CancellationToken);
        Assert.Equal(0, await cli.Run("run", "--workload", "mine"));
        await File.WriteAllTextAsync(
            Path.Combine(cli.DirectoryPath, "bad"), "recordcount=few\n", TestContext.Current.CancellationToken);
        Assert.Equal(64, await cli.Run("run", "--workload", "bad"));
        Assert.StartsWith("bad:1: ", cli.ErrorLines[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("operationcount=1000", "--rate 500", 1000, 2.3)]
    [InlineData("operationcount=1000", "--rate max", 1000, 30)]
    [InlineData("operationcount=1000000", "--rate 500", 1000000, 30)]
    [InlineData("maxexecutiontime=7", "", null, 7)]
    [InlineData("maxexecutiontime=7", "--duration 9s", null, 9)]
    [InlineData("maxexecutiontime=7", "-p operationcount=500 --rate 500", 500, 1.2)]
    [InlineData("operationcount=1000", "-p operationcount=0", null, 30)]
    [InlineData("operationcount=1000", "--duration 9s", null, 9)]
    [InlineData("operationcount=1000", "--duration 9s -p operationcount=500 --rate 500", 500, 1.2)]
    public async Task A_run_ends_after_its_operations_or_its_time(
        string line, string arguments, int? operations, double seconds)
    {
        using var cli = new CliRun();
        await File.WriteAllTextAsync(Path.Combine(cli.DirectoryPath, "mine"), $"recordcount=5\n{line}\n",
            TestContext.Current.CancellationToken);
        string[] words = ["run", "--workload", "mine",
            .. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
        Assert.Equal((0, ""), (await cli.Run(words), cli.Error));
        Assert.Equal(operations, cli.Captured!.Load.OperationCount);
        Assert.Equal(seconds, cli.Captured.Load.DurationNanos / 1e9, 0.1);
        var isWorthANote = operations is not null || seconds == 9;
        Assert.Equal(isWorthANote ? 1 : 0, cli.Captured.Spec.Notes.Count);
    }

    [Fact]
    public async Task The_tiny_operation_count_of_a_shipped_workload_does_not_end_a_run()
    {
        var options = await Parse("run", "--workload", "a");
        Assert.Equal((null, 30_000_000_000), (options.Load.OperationCount, options.Load.DurationNanos));
        Assert.Equal(900, (await Parse("run", "-p", "operationcount=900")).Load.OperationCount);
    }

    [Fact]
    public async Task A_results_directory_that_cannot_be_written_is_refused_before_the_run()
    {
        using var cli = new CliRun();
        var file = Path.Combine(cli.DirectoryPath, "file");
        await File.WriteAllTextAsync(file, "", TestContext.Current.CancellationToken);
        Assert.Equal(64, await cli.Run("run", "--results", file));
        Wording.Hold(Assert.Single(cli.ErrorLines));
        Assert.Null(cli.Captured);
    }

    private static async Task<RunRequest> Parse(params string[] args)
    {
        using var cli = new CliRun();
        Assert.Equal((0, ""), (await cli.Run(args), cli.Error));
        return cli.Captured!;
    }
}
