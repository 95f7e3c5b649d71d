using MongoDB.Bson;
using Testbed.Clients;
using Testbed.Clients.Mongo;
using Testbed.Harness.Load.Replicas;
using Testbed.Results;

namespace Testbed.Tests.Unit.Attached;

/// <summary>Replicas that are configured to stay behind.</summary>
public sealed class DelayedMemberTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData("17\t1\tdb\t3600000")]
    [InlineData("17\t\t\t3600000")]
    public async Task PostgreSQL_shows_its_delay_to_any_user(string receiver) =>
        Assert.Equal(Hour, await DelayAsync(ClientKind.Postgres, new() { ["Self"] = "true\th\t5432\t1\t9", ["Receiver"] = receiver }));

    /// <param name="rest">The columns that follow the source's id, in MySQL 8.4 and MariaDB 10.11.</param>
    [Theory]
    [InlineData("uuid|mysql.slave_master_info|3600|12|Waiting|10|||", 3600)]
    [InlineData("uuid|mysql.slave_master_info|0||Waiting|10|||", 0)]
    [InlineData("||Slave_Pos|0-1-7|||optimistic|3600|12", 3600)]
    [InlineData("||No||||optimistic|0|", 0)]
    public async Task MySQL_and_MariaDB_show_their_delay_in_different_columns(string rest, int seconds)
    {
        var status = new string('\t', 39) + "1\t" + rest.Replace('|', '\t');

        var delay = await DelayAsync(
            ClientKind.MySql, new() { ["Self"] = "db\t3306\t2\t1", ["Variables"] = "Uptime\t9", ["Source"] = status });

        Assert.Equal(TimeSpan.FromSeconds(seconds), delay);
    }

    [Theory]
    [InlineData("secondaryDelaySecs")]
    [InlineData("slaveDelay")]
    public async Task MongoDB_shows_its_delay_under_either_name(string name) => Assert.Equal(Hour, await DelayAsync(
        ClientKind.MongoDb, new() { ["Hello"] = $"{{ isWritablePrimary: false, secondary: true, {name}: 3600 }}" }));

    /// <param name="members">A letter for each: p for prompt, d for delayed, n for delayed without a vote, a for arbiter.</param>
    [Theory]
    [InlineData("ppd", "majority", true)]
    [InlineData("ppd", "1", false)]
    [InlineData("ppp", "majority", false)]
    [InlineData("pppd", "majority", true)]
    [InlineData("pppn", "majority", false)]
    [InlineData("ppppd", "majority", false)]
    [InlineData("pppda", "majority", true)]
    [InlineData("ppa", "majority", false)]
    public void A_successor_needs_a_delayed_member_only_if_the_others_are_no_majority(
        string members, string concern, bool isNeeded)
    {
        var config = new BsonArray(members.Select(kind => new BsonDocument
        {
            { "votes", kind == 'n' ? 0 : 1 }, { "arbiterOnly", kind == 'a' }, { "secondaryDelaySecs", kind is 'd' or 'n' ? 60 : 0 },
        }));
        var hello = new MongoHello(BsonDocument.Parse("{ isWritablePrimary: true, setName: 'rs', hosts: [] }"));

        var survey = hello.Survey(new MongoConcerns(new Dictionary<string, string> { ["write_concern"] = concern }), config);

        Assert.Equal(isNeeded, survey.SuccessorNeedsDelayed);
    }

    [Theory]
    [InlineData(1, ReplicaState.Equal)]
    [InlineData(2, ReplicaState.Differ)]
    public void The_other_replicas_alone_decide_the_comparison(ulong second, ReplicaState state)
    {
        var tally = new ReplicaTally([null, null, ReplicaGapKind.Delayed]);
        Holding[] held = [new(HoldingKind.Value, 1), new(HoldingKind.Value, second), Holding.Unanswered];
        tally.Add([0], Array.ConvertAll(held, holding => new ReplicaAnswers([holding])));

        var result = tally.Result(_ => "key", 0, isSettled: true);

        Assert.Equal((state, true), (result.State, result.IsComplete));
    }

    private static async Task<TimeSpan> DelayAsync(ClientKind kind, Dictionary<string, string?> answers)
    {
        var container = new RecordedContainer("db", "", [], []) { Answers = answers };
        return (await container.DescribeAsync(kind.Server!, container.Login)).Delay;
    }
}
