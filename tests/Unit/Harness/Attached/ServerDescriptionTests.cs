using Testbed.Clients;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Attached;

public sealed class ServerDescriptionTests
{
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData("standby", "postgres")]
    [InlineData("galera-haproxy", "mysql")]
    [InlineData("group-replication", "mysql")]
    [InlineData("mongodb-arbiter", "mongodb")]
    [InlineData("mongodb-sharded", "mongodb")]
    [InlineData("sentinel-haproxy", "redis")]
    [InlineData("etcd", "etcd")]
    public async Task Each_server_reports_its_role_its_term_and_its_members(string shape, string scheme)
    {
        var known = KnownServer.All.Single(each => each.Scheme.Name == scheme);
        List<string?> processes = [];
        foreach (var container in RecordedContainer.Of(shape).Where(each => each.Port is not null))
        {
            var server = await container.DescribeAsync(known, container.Login);
            processes.Add(server.Process.Value);
            var term = server.Term.Why?.Gap.ToString() ?? FormattableString.Invariant($"{server.Term.Value}");
            Wording.Hold(FormattableString.Invariant(
                $"{container.Name}: {server.Role.Value}, term {term}, {server.Members.Value?.Length} members, {server.Writers}"));
        }

        Assert.DoesNotContain(null, processes);
        Assert.Distinct(processes);
    }

    [Theory]
    [InlineData("postgres", "false\tdb\t5432\t1\t9", "", null, NodeRole.Primary)]
    [InlineData("postgres", "fenced\tdb\t5432\t1\t9", "", null, NodeRole.Fenced)]
    [InlineData("postgres", "true\tdb\t5432\t1\t9", "", null, NodeRole.Replica)]
    [InlineData("mysql", "db\t3306\t1\t0", "Slaves_running\t0", null, NodeRole.Primary)]
    [InlineData("mysql", "db\t3306\t1\t1", "Slaves_running\t0", null, NodeRole.Fenced)]
    [InlineData("mysql", "db\t3306\t1\t1", "Slaves_running\t1", null, NodeRole.Replica)]
    [InlineData("mysql", "db\t3306\t1\t1", "innodb_read_only\tOFF", "", NodeRole.Fenced)]
    [InlineData("mysql", "db\t3306\t1\t1", "innodb_read_only\tOFF", null, NodeRole.Replica)]
    [InlineData("mysql", "db\t3306\t1\t1", "innodb_read_only\tON", "", NodeRole.Replica)]
    public async Task A_server_is_fenced_only_if_it_is_known_to_be_read_only_and_to_follow_nobody(
        string scheme, string self, string variables, string? source, NodeRole role)
    {
        var container = new RecordedContainer("db", "", [], [])
        {
            Answers = new() { ["Self"] = self, ["Timeline"] = "1", ["Variables"] = variables, ["Source"] = source },
        };
        var known = KnownServer.All.Single(each => each.Scheme.Name == scheme);

        var server = await container.DescribeAsync(known, container.Login, Detail.Role);

        Assert.Equal(role, server.Observation.Role);
    }

    [Theory]
    [InlineData("old\t3306\t1\t0", 2, "/var/lib/mysql/", nameof(Succession.None))]
    [InlineData("new\t3306\t1\t0", 2, "/var/lib/mysql/", nameof(Succession.None))]
    [InlineData("new\t3306\t1\t0", 900, "/var/lib/mysql/", nameof(Succession.Certain))]
    [InlineData("new\t3306\t2\t0", 900, "/var/lib/mysql/", nameof(Succession.Certain))]
    [InlineData("new\t3306\t2\t0", 2, "/var/lib/mysql/", nameof(Succession.Possible))]
    [InlineData("new\t3306\t1\t0", 2, "/rdsdbdata/db/", nameof(Succession.Possible))]
    public async Task A_recreated_MySQL_is_not_its_own_successor(
        string self, int uptime, string directory, string evidence)
    {
        var former = await PrimaryAsync(ClientKind.MySql, "old\t3306\t1\t0", "Variables", $"datadir\t{directory}\nUptime\t900");
        var present = await PrimaryAsync(
            ClientKind.MySql, self, "Variables", FormattableString.Invariant($"datadir\t{directory}\nUptime\t{uptime}"));

        Assert.Equal(evidence, present.After(former, Age).ToString());
    }

    [Theory]
    [InlineData("10.0.0.1\t5432\t2000\t2", "00000009", nameof(Succession.None))]
    [InlineData("10.0.0.1\t5432\t2000\t2", "0000000A", nameof(Succession.Certain))]
    [InlineData("10.0.0.1\t5432\t2000\t2", null, nameof(Succession.None))]
    [InlineData("10.0.0.1\t5432\t1001\t900", null, nameof(Succession.Certain))]
    [InlineData("10.0.0.2\t5432\t2000\t2", "00000009", nameof(Succession.Possible))]
    [InlineData("10.0.0.2\t5432\t2000\t2", "0000000A", nameof(Succession.Certain))]
    public async Task A_new_timeline_proves_a_promotion_even_at_the_same_address(
        string self, string? timeline, string evidence)
    {
        var former = await PrimaryAsync(ClientKind.Postgres, "false\t10.0.0.1\t5432\t1000\t900", "Timeline", "00000009");
        var present = await PrimaryAsync(ClientKind.Postgres, "false\t" + self, "Timeline", timeline);

        Assert.Equal(evidence, present.After(former, Age).ToString());
    }

    [Theory]
    [InlineData("master_link_status:down\nmaster_link_down_since_seconds:-1", true, true)]
    [InlineData("master_link_status:down\nmaster_link_down_since_seconds:4", false, true)]
    [InlineData("master_link_status:up", false, false)]
    public async Task A_Redis_replica_has_no_cluster_before_its_first_copy(string link, bool isStarting, bool isPending)
    {
        var container = Answering(new() { ["Info"] = $"run_id:abcdef01\nrole:slave\n{link}\nmaster_replid:own" });

        var server = await container.DescribeAsync(ClientKind.Resp.Server!, container.Login);

        Assert.Equal(isStarting, server.Role.Is(NodeRole.Starting));
        Assert.Equal(isStarting, !server.Cluster.IsKnown);
        Assert.Equal(isPending, server.Pending is not null);
    }

    [Fact]
    public async Task The_shards_of_a_Redis_Cluster_are_one_cluster_whose_primaries_own_slots()
    {
        const string nodes = """
            bb 10.0.0.2:6379@16379 myself,master - 0 0 2 connected 8192-16383
            aa 10.0.0.1:6379@16379 master,fail - 0 0 1 disconnected
            cc 10.0.0.3:6379@16379 master - 0 0 3 connected 0-8191
            dd 10.0.0.4:6379@16379 slave bb 0 0 2 connected
            """;
        var container = Answering(new() { ["Info"] = "run_id:abcdef01\nrole:master\ncluster_enabled:1", ["Nodes"] = nodes });

        var server = await container.DescribeAsync(ClientKind.Resp.Server!, container.Login);

        Assert.Equal(("aa", "bb", 2L, WriterLayout.Sharded), (server.Cluster.Value, server.Identity.Value, server.Term.Value, server.Writers));
        Assert.Equal(["bb", "cc"], server.Primaries.Select(primary => primary.Id));
    }

    private static RecordedContainer Answering(Dictionary<string, string?> answers) => new("db", "", [], []) { Answers = answers };

    private static async Task<WritingServer> PrimaryAsync(ClientKind kind, string self, string question, string? answer)
    {
        var container = Answering(new() { ["Self"] = self, [question] = answer });
        return (await container.DescribeAsync(kind.Server!, container.Login, Detail.Role)).Primaries.Single();
    }
}
