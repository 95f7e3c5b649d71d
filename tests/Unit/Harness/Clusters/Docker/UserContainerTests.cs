using Docker.DotNet.Models;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Docker.Attached;
using Testbed.Harness.Stores.External;

namespace Testbed.Tests.Unit.Clusters;

public sealed class UserContainerTests
{
    private static readonly FoundNode Node = new("id", "db", 5432, null);

    [Theory]
    [InlineData("a:1 b:1 c:2", false, "a, b")]
    [InlineData("a", false, "a")]
    [InlineData("a b", true, "a, b")]
    public void Nodes_are_the_server_behind_the_proxy_and_its_group(string servers, bool areChosen, string nodes) =>
        Assert.Equal(nodes, Membership.Names(MembersOf(servers, areChosen)));

    [Theory]
    [InlineData("a b", false)]
    [InlineData("a:1 b", false)]
    [InlineData("a:1 c:2", true)]
    [InlineData("b:1", false)]
    [InlineData("b:1", true)]
    public void A_doubt_about_the_nodes_names_the_option_that_settles_it(string servers, bool areChosen) =>
        Assert.Contains(
            "--containers", Assert.Throws<UsageException>(() => MembersOf(servers, areChosen)).Message,
            StringComparison.Ordinal);

    [Theory]
    [InlineData("/usr/local/bin/redis-server *:6380", true, 6380)]
    [InlineData("postgres -c port=5433", true, 5433)]
    [InlineData("postgres", true, null)]
    [InlineData("redis-server *:26379 [sentinel]", false, null)]
    [InlineData("node app.js --database postgres --port 80", false, null)]
    public void Only_a_server_process_makes_a_container_a_candidate(string command, bool isServer, int? port)
    {
        var named = new NamedContainer("id", "db", [command]) { Door = null! };
        string[] programs = ["postgres", "redis-server"];
        Assert.Equal((isServer, port), (named.Runs(programs), named.ConfiguredPort(programs)));
    }

    [Fact]
    public void A_container_is_not_ended_if_it_would_not_come_back_as_it_was()
    {
        var plain = Container(new());
        foreach (var kind in new[] { FaultKinds.Kill, FaultKinds.Stop, FaultKinds.Restart, FaultKinds.Pause })
        {
            string?[] refusals =
            [
                HarmRules.WhyNot(kind, Container(new() { AutoRemove = true }), Node, null, []),
                HarmRules.WhyNot(kind, plain, Node, "app", []),
                HarmRules.WhyNot(kind, plain, Node, null, ["/rundata"]),
                HarmRules.WhyNot(kind, plain, Node, null, ["/tmp"]),
                HarmRules.WhyNot(kind, plain, Node with { DataDirectory = "/tmp/data" }, null, ["/tmp"]),
                HarmRules.WhyNot(kind, plain, Node with { DataDirectory = "/data" }, null, ["/data/wal"]),
                HarmRules.WhyNot(kind, AtRandomPort(32768), Node with { Address = "localhost:32768" }, null, []),
            ];
            Assert.All(refusals, why => Assert.Equal(kind == FaultKinds.Pause, why is null));
            Assert.Null(HarmRules.WhyNot(kind, plain, Node, null, ["/var/run", "/run/postgresql"]));
            Assert.Null(HarmRules.WhyNot(kind, plain, Node with { DataDirectory = "/tmpdata" }, null, ["/tmp"]));
            Assert.Null(HarmRules.WhyNot(kind, AtRandomPort(32768), Node with { Address = "db:5432" }, null, []));
        }
    }

    [Fact]
    public void The_routes_of_the_host_are_never_changed() =>
        Assert.NotNull(HarmRules.WhyNot(FaultKinds.Partition, Container(new() { NetworkMode = "host" }), Node, null, []));

    private static UserContainer Container(HostConfig host) => new(new ContainerInspectResponse { HostConfig = host });

    private static UserContainer AtRandomPort(int port) => new(new ContainerInspectResponse
    {
        HostConfig = new(),
        NetworkSettings = new()
        {
            Ports = new Dictionary<string, IList<PortBinding>> { ["5432/tcp"] = [new() { HostPort = $"{port}" }] },
        },
    });

    /// <summary>Each server is NAME or NAME:GROUP. The client's address leads to the server "a".</summary>
    private static List<Candidate> MembersOf(string servers, bool areChosen) => Membership.Of(
        [.. servers.Split(' ').Select(server => server.Split(':')).Select(parts =>
            new Candidate(Node with { Name = parts[0] }, new(parts[0], parts.ElementAtOrDefault(1)), Leads: false))],
        new Dictionary<string, ServerIdentity> { ["proxy:1"] = new("a", "1") }, areChosen);
}
