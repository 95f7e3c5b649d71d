using MongoDB.Bson;
using Testbed.Operations;

namespace Testbed.Clients.Mongo;

/// <summary>A server's response to the command <c>hello</c>, which needs no privileges.</summary>
internal sealed class MongoHello(BsonDocument response)
{
    public const string NotInitiated =
        "was started with --replSet, but is not a member of a replica set; run rs.initiate() or rs.add()";

    public bool IsPrimary => response["isWritablePrimary"].ToBoolean();

    public string? SetName => Text("setName");

    /// <summary>The address of the replica set's primary, or null if this server knows none.</summary>
    public string? Primary => Text("primary");

    public bool IsStandalone => IsPrimary && SetName is null && !IsRouter;

    /// <summary>True if the server waits to become a member of a replica set.</summary>
    public bool IsUninitiated => response.Contains("isreplicaset");

    /// <summary>The reason why the server accepts no writes, or null if it does.</summary>
    public StoreFault? Refusal
    {
        get
        {
            if (IsPrimary)
            {
                return null;
            }

            var words = Primary is null ? null : $"a secondary reports {Primary} as the primary";
            return MongoFaults.NotPrimary with { Words = words };
        }
    }

    /// <summary>
    /// True if writes wait for a majority unless somebody has set a default. That is so since version 5.0, except where
    /// arbiters leave no data member to spare (MongoDB's manual, "Implicit Default Write Concern").
    /// </summary>
    public bool ImpliesMajority
    {
        get
        {
            const int wireVersionOfFive = 13;
            var arbiters = Count("arbiters");
            var others = Count("hosts") + Count("passives");
            var hasSpare = arbiters == 0 || others > ((others + arbiters) / 2) + 1;
            return hasSpare && !IsStandalone && response.GetValue("maxWireVersion", 0).ToInt32() >= wireVersionOfFive;
        }
    }

    private bool IsRouter => Text("msg") == "isdbgrid";

    private bool IsArbiter => response.GetValue("arbiterOnly", false).ToBoolean();

    private string? Process => response.GetValue("topologyVersion", null)?["processId"].ToString();

    private NodeRole Role => this switch
    {
        { IsRouter: true } => NodeRole.Router,
        { IsPrimary: true } => NodeRole.Primary,
        { IsArbiter: true } => NodeRole.Arbiter,
        _ => response.GetValue("secondary", false).ToBoolean() ? NodeRole.Replica : NodeRole.Starting,
    };

    private string? Pending => Role switch
    {
        NodeRole.Starting => IsUninitiated ? NotInitiated : "is still copying or recovering its data",
        NodeRole.Replica when Primary is null => "knows no primary",
        _ => null,
    };

    public ServerDescription Describe()
    {
        var self = Text("me");
        var members = ((string[])["hosts", "passives", "arbiters"]).SelectMany(Names).ToList();

        // The set's id needs privileges. Its name alone is often the same for unrelated sets.
        var cluster = SetName is null ? null : $"{SetName} {string.Join(',', members.Order(StringComparer.Ordinal))}";
        var term = (response.GetValue("lastWrite", null)?["opTime"] as BsonDocument)?.GetValue("t", null);
        return new ServerDescription
        {
            Cluster = cluster, Identity = self, Process = Process, Role = Role, Pending = Pending, KeepsLog = true,
            Term = term is null ? default(Fact<long>) : term.ToInt64(),
            Members = members.Where(member => member != self).ToArray(),
            Primaries = Primary is null ? [] : [new WritingServer(Primary, Primary)],
            IsCoordinator = response.Contains("configsvr"), Delay = DelayOf(response),
        };
    }

    /// <summary>Returns the replica set's visible members that hold data, or null if this server is in none.</summary>
    public Discovery? Discover() =>
        Text("me") is { } self ? new Discovery([.. Names("hosts"), .. Names("passives")], self) : null;

    /// <param name="members">The members in the replica set's configuration, or null if the user may not read it.</param>
    /// <param name="journalsMajority">The configuration's writeConcernMajorityJournalDefault.</param>
    public NodeSurvey Survey(MongoConcerns concerns, BsonArray? members, bool journalsMajority = true)
    {
        if (!IsPrimary)
        {
            return new NodeSurvey(null, []) { Primary = Primary, IsArbiter = IsArbiter };
        }

        journalsMajority &= !IsStandalone;
        var level = concerns.IsJournaled(journalsMajority) ? Durability.Fsync : Durability.Memory;
        if (IsRouter)
        {
            return new NodeSurvey("router", [.. concerns.Caveats(members: null)]) { Level = level };
        }

        if (IsStandalone)
        {
            var reads = new Caveat(
                Weakness.UnsafeReads, "a standalone MongoDB lets reads see writes that a crash can still undo");
            return new NodeSurvey(Process ?? "", [.. concerns.Caveats(members: 1, journalsMajority), reads])
            {
                Level = level, Members = 1,
            };
        }

        // The response omits hidden members, which may vote. A member without a vote may acknowledge a write in place
        // of a voter, so each raises the number that makes a majority by one.
        var size = members?.Sum(member => member["votes"].ToInt32() > 0 ? 1 : 2);
        List<Caveat> caveats = [.. concerns.Caveats(size, journalsMajority)];
        var waitsForMajority = !caveats.Exists(caveat => caveat.Weakness == Weakness.LosesWrites);
        return new NodeSurvey($"{SetName} {response["hosts"]}", caveats)
        {
            SuccessorNeedsDelayed = waitsForMajority && members is not null && NeedsDelayedAfterLoss(members),
            Level = level, Members = members?.Count ?? Count("hosts") + Count("passives") + Count("arbiters"),

            // An arbiter votes, but cannot acknowledge a write in place of a member that is down.
            Voters = Count("arbiters") > 0 ? null : members?.Count(member => member["votes"].ToInt32() > 0),
        };
    }

    /// <summary>Reads the delay of a member. It had another name before version 5.0.</summary>
    private static TimeSpan DelayOf(BsonDocument member) =>
        TimeSpan.FromSeconds(member.GetValue("secondaryDelaySecs", member.GetValue("slaveDelay", 0)).ToDouble());

    /// <summary>Returns true if, without the primary, the voters are a majority only with delayed ones.</summary>
    private static bool NeedsDelayedAfterLoss(BsonArray members)
    {
        var voters = members.Cast<BsonDocument>().Where(member => member["votes"].ToInt32() > 0).ToList();
        var holders = voters.FindAll(member => !member.GetValue("arbiterOnly", false).ToBoolean());
        var delayed = holders.Count(member => DelayOf(member) > TimeSpan.Zero);
        var majority = (voters.Count / 2) + 1;
        var remaining = holders.Count - 1;
        return remaining >= majority && remaining - delayed < majority;
    }

    private string? Text(string name) => response.GetValue(name, null)?.AsString;

    private IEnumerable<string> Names(string list) =>
        response.GetValue(list, new BsonArray()).AsBsonArray.Select(member => member.AsString);

    private int Count(string name) => response.GetValue(name, null)?.AsBsonArray.Count ?? 0;
}
