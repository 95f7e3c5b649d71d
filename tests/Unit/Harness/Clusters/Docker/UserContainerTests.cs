using Docker.DotNet.Models;
using Testbed.Clients;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Docker.Attached;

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
    [InlineData("postgres -c primary_conninfo=host=a port=5433", true, null)]
    [InlineData("/usr/bin/qemu-x86_64 -L /x86 /usr/bin/redis-server --port 6380", true, 6380)]
    [InlineData("/usr/libexec/qemu-binfmt/x86_64-binfmt-P /usr/bin/redis-server redis-server *:6380", true, 6380)]
    [InlineData("/run/rosetta/rosetta /usr/lib/postgresql/17/bin/postgres postgres", true, null)]
    [InlineData("/run/rosetta/rosetta /usr/bin/node node postgres", false, null)]
    public void Only_a_server_process_makes_a_container_a_candidate(string command, bool isServer, int? port)
    {
        var named = new NamedContainer("id", "db", [command]) { Door = null! };
        var server = (command.Contains("redis", StringComparison.Ordinal) ? ClientKind.Resp : ClientKind.Postgres).Server!;
        Assert.Equal((isServer, port), (named.Runs(server.Programs), named.ConfiguredPort(server)));
    }

    [Theory]
    [InlineData("postgres", "PGPORT=5433", 5433)]
    [InlineData("postgres", "DB_SOURCE=host=localhost port=23463 user=postgres", null)]
    [InlineData("postgres", "MYSQL_TCP_PORT=3307", null)]
    [InlineData("mysqld", "APP_FLAGS=--verbose --port 8080", null)]
    [InlineData("etcd", "ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:12379", 12379)]
    public void Only_a_variable_of_the_server_itself_sets_its_port(string program, string variable, int? port)
    {
        var named = new NamedContainer("id", "db", [program]) { Door = null!, Variables = [variable] };
        Assert.Equal(port, named.ConfiguredPort(KnownServer.All.Single(each => each.Programs.Contains(program))));
    }

    [Theory]
    [InlineData("UID|PID|PPID|C|STIME|TTY|TIME|CMD", "999|1|0|0|09:00|?|00:00:01|redis-server *:6379")]
    [InlineData("UID  PID  PPID  C STIME TTY   TIME CMD", "999    1     0  0 09:00 ?   00:00:01 redis-server *:6379")]
    public void A_process_is_read_whether_or_not_the_engine_splits_its_columns(string titles, string row) =>
        Assert.Equal("redis-server *:6379", CommandLines.In(titles.Split('|'), row.Split('|')));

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

    [Theory]
    [InlineData("", true)]
    [InlineData("32768", false)]
    public void Only_a_port_that_Docker_chose_needs_the_tunnel_after_a_restart(string asked, bool isRandom)
    {
        var container = AtRandomPort(32768);
        container.Host.PortBindings = new Dictionary<string, IList<PortBinding>> { ["5432/tcp"] = [new() { HostPort = asked }] };

        Assert.Equal(isRandom, container.IsPublishedAtRandom(5432));
        Assert.False(container.IsPublishedAtRandom(6379));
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
            new Candidate(
                Node with { Name = parts[0] }, new() { Process = parts[0], Cluster = parts.ElementAtOrDefault(1) },
                Leads: false))],
        new Dictionary<string, ServerDescription> { ["proxy:1"] = new() { Process = "a", Cluster = "1" } }, areChosen);
}
