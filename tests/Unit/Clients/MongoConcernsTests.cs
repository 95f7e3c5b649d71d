using MongoDB.Bson;
using Testbed.Clients;
using Testbed.Clients.Mongo;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Clients;

public sealed class MongoConcernsTests
{
    [Theory]
    [InlineData("write_concern=majority journal=false", 3, "", false)]
    [InlineData("write_concern=1", 1, "", false)]
    [InlineData("write_concern=1", 3, "LosesWrites", false)]
    [InlineData("write_concern=2", 3, "", false)]
    [InlineData("write_concern=2", 4, "LosesWrites", false)]
    [InlineData("write_concern=2", null, "LosesWrites", false)]
    [InlineData("write_concern=3 journal=false", 3, "LosesWrites", true)]
    [InlineData("read_concern=majority", 3, "UnsafeReads", false)]
    public void Only_concerns_that_permit_an_anomaly_weaken_the_promises(
        string settings, int? members, string weaknesses, bool skipsDisk)
    {
        var caveats = Concerns(settings).Caveats(members).ToList();

        Assert.Equal(weaknesses, string.Join(' ', caveats.Select(caveat => caveat.Weakness)));
        Assert.Equal(skipsDisk, caveats.Exists(caveat => caveat.SkipsDisk));
    }

    [Theory]
    [InlineData("write_concern=3", """{ "w" : 3, "j" : true, "wtimeout" : 1000 }""")]
    [InlineData("journal=false write_timeout_ms=5", """{ "w" : "majority", "j" : false, "wtimeout" : 5 }""")]
    public void A_write_waits_for_the_journal_and_times_out_by_default(string settings, string sent) =>
        Assert.Equal(sent, Concerns(settings).Write(1000)?.ToString());

    [Theory]
    [InlineData("journal=false", false, true, Durability.Memory)]
    [InlineData("journal=true", false, true, Durability.Fsync)]
    [InlineData("journal=false", true, true, Durability.Fsync)]
    [InlineData("journal=false", true, false, Durability.Memory)]
    [InlineData("journal=true", true, false, Durability.Fsync)]
    public void A_majority_implies_the_journal_only_in_a_replica_set_that_says_so(
        string settings, bool isReplicaSet, bool journalsMajority, Durability level)
    {
        var set = isReplicaSet ? "setName: 's', hosts: ['a']" : "";
        var hello = new MongoHello(BsonDocument.Parse($"{{ isWritablePrimary: true, {set} }}"));

        var survey = hello.Survey(Concerns(settings), members: null, journalsMajority);

        Assert.Equal(level, survey.Level);
        Assert.Equal(level == Durability.Memory, survey.Caveats.Any(caveat => caveat.Weakness == Weakness.LosesWrites));
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("write_concern=1", """{ "w" : 1, "wtimeout" : 1000 }""")]
    [InlineData("journal=true", """{ "j" : true, "wtimeout" : 1000 }""")]
    public void An_attached_server_is_sent_only_the_concerns_that_the_user_chose(string settings, string? sent) =>
        Assert.Equal(sent, Concerns(settings, isAttached: true).Write(1000)?.ToString());

    [Theory]
    [InlineData("hosts: [1, 2, 3], maxWireVersion: 13", "{}", "majority", false)]
    [InlineData("hosts: [1, 2, 3], maxWireVersion: 9", "{}", "1", true)]
    [InlineData("hosts: [1, 2], arbiters: [3], maxWireVersion: 13", "{}", "1", true)]
    [InlineData("hosts: [1, 2, 3, 4], arbiters: [5], maxWireVersion: 13", "{}", "majority", false)]
    [InlineData("hosts: [1, 2], arbiters: [3]", "{ defaultWriteConcern: { w: 'majority' } }", "majority", false)]
    [InlineData("hosts: [1, 2, 3], maxWireVersion: 13", "{ defaultWriteConcern: { w: 'east', j: true } }", "east", true)]
    public void The_promises_of_an_attached_set_follow_from_its_defaults(
        string set, string defaults, string nodes, bool mayLose)
    {
        var hello = new MongoHello(BsonDocument.Parse($"{{ isWritablePrimary: true, setName: 's', {set} }}"));
        var open = Concerns("", isAttached: true);

        var effective = open.On(BsonDocument.Parse(defaults), hello.ImpliesMajority);

        var caveats = hello.Survey(effective, members: null).Caveats;
        Assert.StartsWith($"write_concern={nodes},", open.DescribeOpen(effective, isJournaled: true), StringComparison.Ordinal);
        Assert.Equal(mayLose, caveats.Any(caveat => caveat.Weakness == Weakness.LosesWrites));
        Assert.Contains(caveats, caveat => caveat.Weakness == Weakness.UnsafeReads);
    }

    private static MongoConcerns Concerns(string settings, bool isAttached = false) => new(
        settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('='))
            .ToDictionary(pair => pair[0], pair => pair[1]),
        isAttached);

    [Theory]
    [InlineData("1 1 1", false)]
    [InlineData("1 1 1 1 1", true)]
    [InlineData("1 1 1 0", true)]
    [InlineData(null, true)]
    public void Two_acknowledgements_are_a_majority_only_if_the_hidden_members_are_known_and_few(string? votes, bool mayLose)
    {
        var hello = new MongoHello(BsonDocument.Parse("{ isWritablePrimary: true, setName: 's', hosts: ['a', 'b', 'c'] }"));
        var members = votes is null ? null
            : new BsonArray(votes.Split(' ').Select(each => BsonDocument.Parse($"{{ votes: {each} }}")));

        var survey = hello.Survey(new MongoConcerns(new Dictionary<string, string> { ["write_concern"] = "2" }), members);

        Assert.Equal(mayLose, survey.Caveats.Any());
        Assert.Equal(members?.Count ?? 3, survey.Members);
    }
}
