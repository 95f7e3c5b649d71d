using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Systems;

/// <summary>What real stores need is said without shell: roles, steps, lists of peers, sizes.</summary>
public sealed class RoleTests
{
    private const string Roles = """
        "arguments": "--as {role}", "environment": { "A": "all", "B": "all" }, "prepare": ["format", "{data}"],
        "roles": {
          "seed": { "count": 1, "arguments": "--found", "prepare": [["init"], "init --again"] },
          "witness": { "count": 1, "min_nodes": 4, "after": "seed" },
          "replica": { "after": "witness", "arguments": "--follow {first_reach}", "environment": { "B": "{name}" } }
        }
        """;

    [Theory]
    [InlineData(1, "seed:0")]
    [InlineData(3, "seed:0 replica:2 replica:2")]
    [InlineData(4, "seed:0 witness:1 replica:2 replica:2")]
    public void Roles_are_given_out_in_order_and_start_after_those_they_name(int nodes, string expected)
    {
        var system = Read(Roles);
        Assert.Equal(expected, string.Join(' ', Enumerable.Range(0, nodes).Select(
            node => $"{system.Launcher.Arguments(Start(node, nodes)).ElementAt(1)}:{system.Launcher.StageOf(node, nodes)}")));
    }

    [Fact]
    public void A_role_adds_to_what_is_said_of_all_nodes()
    {
        var system = Read(Roles);
        Assert.Equal(["--as", "replica", "--follow", "h:7000"], system.Launcher.Arguments(Start(2, 3)));
        Assert.Equal(["A=all", "B=n2"], system.Launcher.RecipeOf(Start(2, 3)).Environment.Select(v => $"{v.Key}={v.Value}").Order());
        Assert.Equal(
            ["format /d/n0", "init", "init --again"],
            system.Launcher.RecipeOf(Start(0, 3)).Prepare
                .Select(words => string.Join(' ', [Path.GetFileName(words[0]), .. words.Skip(1)])));
    }

    [Theory]
    [InlineData("{peers}", "0=h:7000;me;2=h:7002")]
    [InlineData("{others}", "0=h:7000;2=h:7002")]
    [InlineData("--join={others...}", "--join=0=h:7000|--join=2=h:7002")]
    [InlineData("{nodes...}", "h:7000|h:7001|h:7002")]
    [InlineData("{nodes} {{nodes...}}", "h:7000,h:7001,h:7002|{nodes...}")]
    public void Lists_of_peers_are_written_as_the_store_wants_them(string arguments, string expected) => Assert.Equal(
        expected.Split('|'),
        Read($$"""
            "arguments": "{{arguments}}", "peers": { "each": "{id}={reach}", "self": "me", "separator": ";" }
            """).Launcher.Arguments(Start(1, 3)));

    [Theory]
    [InlineData("null", "0 0 1 2")]
    [InlineData("0", "0 0 0 0")]
    [InlineData("2", "0 1 2 2")]
    [InlineData("\"All but one\"", null)]
    [InlineData("\"all-but-one\"", "0 1 2 5")]
    [InlineData("""{ "failures": 1, "min_nodes": 6 }""", "0 0 0 1")]
    [InlineData("""["minority", { "failures": 1, "min_nodes": 6 }]""", "0 0 1 1")]
    public void A_description_says_how_many_failures_are_tolerated(string json, string? ofOneTwoThreeSix)
    {
        string Tolerated() => string.Join(' ', ((int[])[1, 2, 3, 6]).Select(
            nodes => Read("", $"\"tolerates\": {json},").Tolerates(new(nodes, 1, SystemSettings.None))));
        Assert.Equal(ofOneTwoThreeSix, Record.Exception(Tolerated) is UsageException ? null : Tolerated());
    }

    [Theory]
    [InlineData("1", 1, 1, 1)]
    [InlineData("""{ "min": 6 }""", 6, 6, 32)]
    [InlineData("""{ "min": 3, "default": 6, "max": 9 }""", 3, 6, 9)]
    public void A_description_says_which_sizes_a_cluster_can_have(string json, int min, int usual, int max)
    {
        var system = Read("", $"\"nodes\": {json},");
        Assert.Equal((min, usual, max), (system.MinNodes, system.DefaultNodes, system.MaxNodes));
    }

    [Theory]
    [InlineData("""{ "nodes": "Others" }""", 3, "1 2")]
    [InlineData("""{ "nodes": "witness" }""", 3, "")]
    [InlineData("""{ "nodes": "replica" }""", 4, "2 3")]
    [InlineData("""{ "max_nodes": 5 }""", 5, "0")]
    [InlineData("""{ "min_nodes": 6, "nodes": "all" }""", 5, "")]
    public void A_setup_step_is_for_some_nodes_of_some_clusters(string step, int nodes, string expected)
    {
        var start = Read($"{Roles}, \"setup\": {step}").File.Start;
        Assert.Equal(expected, string.Join(' ', start.Setup[0].NodesOf(start, nodes)));
    }

    [Theory]
    [InlineData(""" "roles": { "a": { "after": "b" }, "b": {} } """)]
    [InlineData(""" "roles": { "a": { "count": 0 } } """)]
    [InlineData(""" "setup": [{ "nodes": "replica" }] """)]
    [InlineData(""" "prepare": [[]] """)]
    [InlineData(""" "roles": { "a": { "files": { "../x": "" } } } """)]
    public void What_is_wrong_is_one_line_with_its_place(string start) =>
        Wording.Hold(Assert.Throws<UsageException>(() => Read(start)).Message);

    [Theory]
    [InlineData(""" "arguments": "--cluster {nodes}" """, false)]
    [InlineData(""" "arguments": "--join={others...}" """, true)]
    [InlineData(""" "setup": { "send": "follow {first_reach}" } """, true)]
    public void Containers_can_be_parted_only_where_they_are_told_of_the_proxy_and_clients_always(string start, bool isTold)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the proxy knows a node by its processes");
        Assert.Equal(isTold, FaultSupport.WhyNot(FaultKinds.Partition, Read(start), ClusterKind.Docker) is null);
        Assert.Null(FaultSupport.WhyNot(FaultKinds.Isolate, Read(start), ClusterKind.Docker));
        Assert.Null(FaultSupport.WhyNot(FaultKinds.Partition, Read(start), ClusterKind.Process));
    }

    [Fact]
    public void The_newest_version_is_found_and_its_tools_come_from_beside_it()
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("programs of Windows have other names");
            return;
        }

        using var directory = new ScratchDirectory();
        foreach (var path in (string[])["9.6/bin/testbed-server", "16/bin/testbed-server", "16/bin/sh", "9.6/bin/sh"])
        {
            Directory.CreateDirectory(Path.GetDirectoryName(directory.In(path))!);
            File.WriteAllText(directory.In(path), "");
            File.SetUnixFileMode(directory.In(path), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        var file = Read($$""" "path": ["{{directory.In("*/bin")}}"], "prepare": "sh" """).File;
        var (newest, old) = (new ExternalSystem(file), new ExternalSystem(file, directory.In("9.6/bin/testbed-server")));
        Assert.Equal(directory.In("16/bin/testbed-server"), newest.Launcher.Program);
        Assert.Equal([directory.In("16/bin/sh")], newest.Launcher.RecipeOf(Start(0, 1)).Prepare[0]);
        Assert.Equal([directory.In("9.6/bin/sh")], old.Launcher.RecipeOf(Start(0, 1)).Prepare[0]);
    }

    private static ExternalSystem Read(string start, string more = "") => new(SystemFile.Read("mine", $$"""
        { "promises": "nothing", "client": "resp", {{more}} "start": { "program": "testbed-server", {{start}} } }
        """));

    private static NodeStart Start(int node, int nodes) => SystemFileTests.Start(node, Durability.Memory.Word()) with
    {
        Places = NodePlace.Of(Enumerable.Range(7000, nodes).Select(port => $"h:{port}")),
    };
}
