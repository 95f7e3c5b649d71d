using CsCheck;
using Testbed.Clients;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Attached;

/// <summary>The roles of MySQL and MariaDB servers, whose replicas may be writable, and may form a circle.</summary>
public sealed class WritableReplicaTests
{
    /// <summary>
    /// The first servers form a circle, or the first one has no source. Each of the others replicates an earlier one.
    /// </summary>
    private static readonly Gen<Server[]> Groups =
        from circle in Gen.Int[1, 3]
        from servers in Gen.Select(Gen.Bool, Gen.Int[0, 9]).Array[circle, circle + 3]
        select servers.Select((each, i) => new Server(each.Item1, SourceOf(i, circle, each.Item2), i < circle))
            .ToArray();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Discovery_and_polls_find_the_writable_servers_at_the_top_of_any_group(bool isMariaDb) =>
        Groups.SampleAsync(
            async group =>
            {
                var expected = group.Select(each => each is { IsWritable: true, IsAtTop: true });

                Assert.Equal(expected, await PrimariesAsync(group, isMariaDb, Detail.Role, maySeeSource: true));
                Assert.Equal(expected, await PrimariesAsync(group, isMariaDb, Detail.Full, maySeeSource: true));
            },
            iter: 200, threads: 1);

    [Fact]
    public Task MariaDB_needs_no_privilege_unless_a_writable_replica_hangs_on_a_circle() =>
        Groups.Where(group => group[0].Source is null || group.All(each => each.IsAtTop || !each.IsWritable))
            .SampleAsync(
                async group => Assert.Equal(
                    group.Select(each => each is { IsWritable: true, IsAtTop: true }),
                    await PrimariesAsync(group, isMariaDb: true, Detail.Role, maySeeSource: false)),
                iter: 200, threads: 1);

    [Fact]
    public void A_writable_replica_has_no_role_until_its_source_has_answered()
    {
        var replica = new RoleObservation(NodeRole.Replica) { Link = new SourceLink("2", "1", IsWritable: true) };

        Assert.Equal(NodeRole.Unknown, replica.Among([null, replica]).Role);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_primary_with_a_source_outside_the_group_is_still_its_only_primary(bool isMariaDb)
    {
        Server[] group = [new(true, 99, true), new(true, 0, false), new(true, 1, false), new(false, 0, false)];

        var primaries = await PrimariesAsync(group, isMariaDb, Detail.Role, maySeeSource: true);

        Assert.Equal(group.Select(each => each.IsAtTop), primaries);
    }

    private static int? SourceOf(int server, int circle, int draw)
    {
        if (server >= circle)
        {
            return draw % server;
        }

        return circle == 1 ? null : (server + 1) % circle;
    }

    private static async Task<IEnumerable<bool>> PrimariesAsync(
        Server[] group, bool isMariaDb, Detail detail, bool maySeeSource)
    {
        List<RoleObservation> answers = [];
        foreach (var (i, server) in group.Index())
        {
            var status = new string[54];
            status[1] = FormattableString.Invariant($"db{server.Source}");
            status[11] = "Yes";
            status[39] = FormattableString.Invariant($"{server.Source + 1}");
            var source = server.Source is null ? "" : string.Join('\t', status);
            var threads = server.Source is null ? "\nSlaves_running\t0" : "\nSlaves_running\t1";
            var container = new RecordedContainer("db", "", [], [])
            {
                Answers = new()
                {
                    ["Self"] = FormattableString.Invariant($"db{i}\t3306\t{i + 1}\t{(server.IsWritable ? 0 : 1)}"),
                    ["Variables"] = "Uptime\t9" + (isMariaDb ? threads : ""),
                    ["Source"] = maySeeSource ? source : null,
                },
            };
            answers.Add((await container.DescribeAsync(ClientKind.MySql.Server!, container.Login, detail)).Observation);
        }

        return answers.Select(answer => answer.Among(answers).Role == NodeRole.Primary);
    }

    private sealed record Server(bool IsWritable, int? Source, bool IsAtTop);
}
